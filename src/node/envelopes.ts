/**
 * An envelope is the serialised start of a message, such as `{"src":"n1","dest":"n2","body":`.
 * Envelopes are cached, because formatting one for every reply took 11% of the samples in a CPU
 * profile of a burst of broadcasts.
 */

/** The cache is bounded because clients come and go and can have any name. */
const MAX_CACHED_ENVELOPES = 256;
const MAX_CACHED_NAME_LENGTH = 64;

/** A bounded cache of one node's envelopes, by destination. */
export class EnvelopeCache {
  readonly #src: string;
  readonly #envelopes = new Map<string, string>();

  constructor(src: string) {
    this.#src = src;
  }

  get(dest: string): string {
    const cached = this.#envelopes.get(dest);
    if (cached !== undefined) return cached;
    const envelope = formatEnvelope(this.#src, dest);
    if (this.#envelopes.size === MAX_CACHED_ENVELOPES) this.#envelopes.clear();
    if (dest.length <= MAX_CACHED_NAME_LENGTH) this.#envelopes.set(dest, envelope);
    return envelope;
  }
}

export function formatEnvelope(src: string, dest: string): string {
  // `join` builds a flat string. A template literal would build a rope (a tree of substrings). The
  // engine would then have to traverse the rope for every message that is sent with this envelope.
  return ['{"src":', JSON.stringify(src), ',"dest":', JSON.stringify(dest), ',"body":'].join("");
}
