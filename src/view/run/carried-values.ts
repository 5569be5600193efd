/** Represents broadcast values and extracts them from message bodies. */

/** A safe integer, or the JSON text of any other value. Most values are integers, which compare faster than strings. */
export type Value = number | string;

/** A parsed message body. */
export type Body = { readonly [key: string]: unknown };

/** Converts JSON text to a `Value`. */
export function parseValue(text: string): Value {
  const integer = Number(text);
  return Number.isSafeInteger(integer) && `${integer}` === text ? integer : text;
}

/** Converts the result of `JSON.parse` to a `Value`. */
export function valueFromJson(json: unknown): Value {
  return Number.isSafeInteger(json) ? Number(json) : JSON.stringify(json);
}

/** Looks up a value by its JSON text. Returns undefined if it does not occur in the run. */
export function findValue(
  { values }: { readonly values: ReadonlyMap<Value, unknown> },
  text: string,
): Value | undefined {
  const value = parseValue(text);
  return values.has(value) ? value : undefined;
}

/** Body keys that hold a single value in the broadcast and g-set workloads. */
const VALUE_KEYS = ["message", "element"] as const;

/** Body keys that node implementations commonly use for a list of values. */
const LIST_KEYS = ["messages", "values", "value"] as const;

/**
 * Extracts the values in a message body, from the keys above and from the `runs` of eddy's gossip protocol. Each
 * entry of `runs` ends with a list of values, in which strings contain JSON text.
 */
export function extractValues(body: Body): readonly Value[] {
  const found: Value[] = [];
  for (const key of VALUE_KEYS) if (key in body) found.push(valueFromJson(body[key]));
  for (const key of LIST_KEYS) {
    const list = body[key];
    if (Array.isArray(list)) for (const value of list) found.push(valueFromJson(value));
  }
  const { runs } = body;
  if (Array.isArray(runs)) {
    for (const run of runs) {
      const list: unknown = Array.isArray(run) ? run.at(-1) : undefined;
      if (!Array.isArray(list)) continue;
      for (const value of list) {
        found.push(typeof value === "string" ? parseValue(value) : valueFromJson(value));
      }
    }
  }
  // The copy drops the spare capacity that `push` allocates, which adds up over a long run.
  return found.length === 0 ? NO_VALUES : found.slice();
}

const NO_VALUES: readonly Value[] = [];
