/** Kernel constants that several modules use. They are the same on x86-64 and arm64. */

export const ESRCH = 3;
export const EINTR = 4;
export const EBADF = 9;
export const EAGAIN = 11;
export const EFAULT = 14;
export const EINVAL = 22;
export const EPIPE = 32;
export const ENOSYS = 38;
export const ETIMEDOUT = 110;

export const SIGTRAP = 5;
export const SIGKILL = 9;
export const SIGUSR1 = 10;
export const SIGSEGV = 11;
export const SIGALRM = 14;
export const SIGCHLD = 17;
export const SIGCONT = 18;
export const SIGURG = 23;
export const SIGWINCH = 28;

export const POLLIN = 0x1;
export const POLLPRI = 0x2;
export const POLLOUT = 0x4;

export const WNOHANG = 1;
export const LOCK_NB = 4;

/** The size of struct sigevent (`bytes`) and the offsets of its fields. */
export const SIGEVENT = { bytes: 64, value: 0, signal: 8, notify: 12, tid: 16 } as const;
export const SIGEV_NONE = 1;
export const SIGEV_THREAD_ID = 4;

/** The size of struct pollfd (`bytes`) and the offsets of its fields. */
export const POLLFD = { bytes: 8, fd: 0, events: 4, revents: 6 } as const;

/** Size of struct timespec and of struct timeval: seconds, then the fraction, 64 bits each. */
export const TIME_BYTES = 16;

export const WORD_BYTES = 8;
/** The smallest page size. Larger ones are multiples of it. */
export const PAGE_BYTES = 4096;
