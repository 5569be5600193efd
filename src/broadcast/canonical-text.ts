/**
 * Matches JSON text that contains an object, a string escape or a UTF-16 surrogate. A value with
 * any of these may have more than one spelling. All other JSON text is already canonical.
 */
const MAY_HAVE_VARIANTS = /[{\\\ud800-\udfff]/;

/**
 * Normalises key order and string escapes, so that equal JSON values have equal text. Numbers keep
 * their source text, so 1 and 1.0 stay distinct and large integers are not rounded.
 *
 * `text` must be valid JSON without whitespace, and shallow enough to parse recursively.
 */
export function canonicalText(text: string): string {
  if (!MAY_HAVE_VARIANTS.test(text)) return text;
  const normalised: unknown = JSON.parse(text, (_key, value, context) => {
    if (typeof value === "number") return JSON.rawJSON(context.source);
    if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
    return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
  });
  return JSON.stringify(normalised);
}
