/**
 * One step of Marsaglia's xorshift32. Returns an unsigned 32-bit integer. `state` must not be 0.
 */
export function xorshift32(state: number): number {
  let next = state;
  next ^= next << 13;
  next ^= next >>> 17;
  next ^= next << 5;
  return next >>> 0;
}
