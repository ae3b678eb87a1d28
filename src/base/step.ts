/** One hold of a shard's lock for background work (shard/background.ts). The work does a small piece, and then asks. */
export interface Step {
  /** Whether the time is up, or another thread waits for the lock. */
  readonly isOver: boolean;
}

/** For work that has to be done at once. */
export const endlessStep: Step = { isOver: false };
