/** Recognises the files that Bun can import. */

/** True if the path has a TypeScript or JavaScript extension. */
export function isScriptPath(path: string): boolean {
  return /\.[cm]?[jt]sx?$/u.test(path);
}
