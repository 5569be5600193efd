/** EDN, the format of Jepsen's histories and results: types, parser, printers, JSON conversion. */

export * from "./edn/types.ts";
export { GrowingList, isIntegerArray, makeListReader, SharedVector } from "./edn/long-lists.ts";
export { EdnError, MAX_DEPTH, readAllEdn, readEdn } from "./edn/read.ts";
export { displayEdn, prettyEdn, writeEdn } from "./edn/write.ts";
export {
  fromBody,
  fromJson,
  toJsonString,
  toJson,
  toJsonObject,
  toRoundedJson,
  type Json,
} from "./edn/json.ts";
