/** An allowance of so many uses a second. Who has been quiet may catch up on one second at once. */
export class Allowance {
  /** The moment until which all uses so far would have lasted at an even pace. */
  untilMs = -Infinity;

  /** Returns how long the next use has to wait. With 0 for `perSecond` there is no limit. */
  waitMs(perSecond: number, nowMs: number): number {
    const waitMs = perSecond === 0 ? 0 : this.#after(perSecond, nowMs) - nowMs;
    return waitMs < roundingMs ? 0 : waitMs;
  }

  use(perSecond: number, nowMs: number): void {
    if (perSecond > 0) this.untilMs = this.#after(perSecond, nowMs);
  }

  /** Whether the allowance is as if nothing had ever been used. */
  isFull(nowMs: number): boolean {
    return this.untilMs <= nowMs - periodMs;
  }

  #after(perSecond: number, nowMs: number): number {
    return Math.max(this.untilMs, nowMs - periodMs) + periodMs / perSecond;
  }
}

export const periodMs = 1000;
/** The most by which sums of fractions are off, as they are not exact. */
const roundingMs = 1e-6;
