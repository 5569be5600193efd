/** Represents broadcast values and extracts them from message bodies. */

/**
 * A broadcast value. A safe integer is stored as a number, and any other value as its JSON text.
 * Integers get this special case because most values are integers, and numbers compare faster than
 * strings.
 */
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

/**
 * Looks up a broadcast value in a run by the value's JSON text. Returns undefined if the run has no
 * such value.
 */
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
 * Returns the broadcast values in a message body. Reads the keys in `VALUE_KEYS` and `LIST_KEYS`,
 * and also the `runs` key of eddy's own gossip protocol. Each entry of `runs` is an array whose
 * last item is a list of values. A string in that list is the JSON text of a value.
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
  // Return a copy, because `push` over-allocates and the waste adds up across many messages.
  return found.length === 0 ? NO_VALUES : found.slice();
}

const NO_VALUES: readonly Value[] = [];
