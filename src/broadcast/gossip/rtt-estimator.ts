/** Estimates the round-trip time and a retransmission timeout from samples, as TCP does (RFC 6298). */
export class RttEstimator {
  sampleCount = 0;
  /** Moving average of the samples (SRTT). */
  smoothedMs: number;
  /** Moving average of their deviation from it (RTTVAR). */
  #deviationMs: number;

  /** The deviation starts out as large as the guess, since early samples may be fast by chance. */
  constructor(initialMs: number) {
    this.smoothedMs = initialMs;
    this.#deviationMs = initialMs;
  }

  addSample(sampleMs: number): void {
    this.sampleCount++;
    if (this.sampleCount === 1) {
      this.smoothedMs = sampleMs;
      this.#deviationMs = Math.max(this.#deviationMs, sampleMs / 2);
      return;
    }
    const errorMs = sampleMs - this.smoothedMs;
    this.smoothedMs += errorMs / 8;
    this.#deviationMs += (Math.abs(errorMs) - this.#deviationMs) / 4;
  }

  /** The retransmission timeout (RTO). It keeps a margin of 25% even if all samples are equal. */
  get timeoutMs(): number {
    return this.smoothedMs + Math.max(4 * this.#deviationMs, this.smoothedMs / 4);
  }
}
