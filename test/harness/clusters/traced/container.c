// `container PROFILE COMMAND...` runs a command under a seccomp filter that imitates a container.
//
//   docker       Docker's default profile, reduced to the denied calls that affect the tracer
//   ptrace-cap   like docker, but with --cap-add SYS_PTRACE, which allows pidfd_getfd
//   no-ptrace    like docker, but also denies ptrace itself

#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <string.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define NO_SYSCALL 0xffff
#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define DENY_IF(value) \
  BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM)

int main(int argc, char **argv) {
  int has_capability = strcmp(argv[1], "ptrace-cap") == 0;
  int has_ptrace = strcmp(argv[1], "no-ptrace") != 0;
  struct sock_filter filter[] = {
      LOAD(nr),
      DENY_IF(has_ptrace ? NO_SYSCALL : SYS_ptrace),
      DENY_IF(has_capability ? NO_SYSCALL : SYS_pidfd_getfd),
      DENY_IF(has_capability ? NO_SYSCALL : SYS_kcmp),
      DENY_IF(SYS_io_uring_setup),
      DENY_IF(SYS_unshare),
      DENY_IF(SYS_perf_event_open),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_personality, 0, 3),
      LOAD(args[0]),
      DENY_IF(ADDR_NO_RANDOMIZE),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog program = {sizeof filter / sizeof *filter, filter};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return 125;
  if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0) return 125;
  execvp(argv[2], argv + 2);
  return 127;
}
