/** Jepsen's three-valued `:valid?`: true, false or unknown. */

import { Keyword, type Edn } from "../history/edn.ts";

export type Validity = boolean | "unknown";

/** The result is false if any part is false. Otherwise it is unknown if any part is unknown. */
export function mergeValidity(parts: readonly Validity[]): Validity {
  if (parts.includes(false)) return false;
  return parts.includes("unknown") ? "unknown" : true;
}

export function validityToEdn(validity: Validity): Edn {
  return validity === "unknown" ? Keyword.of("unknown") : validity;
}

export function validityFromEdn(value: Edn | undefined): Validity | undefined {
  if (value === Keyword.of("unknown")) return "unknown";
  return typeof value === "boolean" ? value : undefined;
}
