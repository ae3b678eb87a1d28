/** Whether replies or a message may leave, as reply-gate.ts decides. */
export const Verdict = {
  leaves: 0,
  /** It waits for the files, and so does everything behind it. */
  waits: 1,
  /** It waits for shards. What is behind it may go first. */
  later: 2,
  /** The effects cannot be saved, so that no reply to a write would be true. */
  unsaved: 3,
  /** It waits for replicas. What is behind it may go first. */
  uncommitted: 4,
  /** It may be lost with a change of primary, so that no reply would be true. */
  void: 5,
} as const;
export type Verdict = (typeof Verdict)[keyof typeof Verdict];
