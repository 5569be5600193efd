/** The fuzzer's logic. It does no IO: src/cli/fuzz runs what it generates. */

export { decodeOutcome, encodeOutcome, type EncodedOutcome } from "./outcome-codec.ts";
