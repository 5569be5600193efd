/**
 * Estimates the round-trip time and a retransmission timeout from samples, as TCP does (RFC 6298).
 */
export class RttEstimator {
  sampleCount = 0;
  /** Moving average of the samples (SRTT). */
  smoothedMs: number;
  /** Moving average of the samples' deviation from `smoothedMs` (RTTVAR). */
  #deviationMs: number;

  /**
   * `initialMs` is the round-trip time to assume until the first sample. The deviation starts at
   * the same value, which keeps the timeout generous in case the first samples are short by chance.
   */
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
    // The gains of 1/8 and 1/4 are those of RFC 6298.
    this.smoothedMs += errorMs / 8;
    this.#deviationMs += (Math.abs(errorMs) - this.#deviationMs) / 4;
  }

  /**
   * The retransmission timeout (RTO). It is at least 25% above `smoothedMs`, even if all samples
   * are equal and the deviation has therefore decayed to zero.
   */
  get timeoutMs(): number {
    return this.smoothedMs + Math.max(4 * this.#deviationMs, this.smoothedMs / 4);
  }
}
