/**
 * Finds the other replies that a proof of non-linearizability needs. Without them, a reader can
 * find an order that explains the failing reply, and takes the failure for a false alarm.
 */

/** Bounds the number of checks, and the operations in all of them together. */
const MAX_CHECKS = 64;
const MAX_CHECKED_OPERATIONS = 200_000;

/**
 * Returns a minimal subset of `candidates` whose replies keep a history invalid, preferring those
 * that come first. Returns nothing unless a check has confirmed that very subset.
 *
 * `isInvalid` checks the history, which has `size` operations, but ignores the replies of all the
 * other candidates. It returns undefined if it cannot tell.
 */
export function findDecisive<Operation>(
  candidates: readonly Operation[],
  size: number,
  isInvalid: (kept: ReadonlySet<Operation>) => boolean | undefined,
): Operation[] {
  let checksLeft = Math.min(MAX_CHECKS, MAX_CHECKED_OPERATIONS / size);
  const decisive: Operation[] = [];
  const suffices = (count: number): boolean | undefined =>
    checksLeft-- > 0 ? isInvalid(new Set([...decisive, ...candidates.slice(0, count)])) : undefined;
  // If any subset suffices, so do `decisive` and the first `enough` candidates together.
  for (let enough = candidates.length; ; enough--) {
    const isComplete = suffices(0);
    if (isComplete) return decisive;
    if (isComplete === undefined || enough === 0) return [];
    for (let tooFew = 0; enough - tooFew > 1;) {
      // Gallop, because a decisive reply is usually among the first.
      const count = Math.min(2 * tooFew + 1, (tooFew + enough) >> 1);
      const result = suffices(count);
      if (result === undefined) return [];
      if (result) enough = count;
      else tooFew = count;
    }
    decisive.push(...candidates.slice(enough - 1, enough));
  }
}
