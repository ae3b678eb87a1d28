/** Why a command is not executed directly. door/route.ts says what follows from each, and INFO counts them. */

export const Reason = {
  /** The command has been executed. */
  none: 0,
  /** Its client is monitored or the node's own, or its transaction has the door to itself. */
  client: 1,
  /** It runs in steps, has a part for the main thread, or is for a slot that moves. */
  command: 2,
  /** It begins a pipeline with writes for the AOF, in a turn that has many such (door/pipelines.ts). */
  pipeline: 3,
  /** It would overtake commands that are queued, or in an open batch. */
  earlierCommands: 4,
  /** Its work has no small bound (shard/work-bound.ts), or it needs a value from disk. */
  longWork: 5,
  /** It is a script that has begun directly and turned out long. */
  longScript: 6,
  /** A worker has one of its shards for slow commands, or a preempted thread has the lock. */
  slowShard: 7,
  /** Other doors have come between in all its attempts. */
  contention: 8,
  /** A log, a lane or the margin of a memory limit lacks room, or the door has yet to hear of a snapshot. */
  room: 9,
} as const;
export type Reason = (typeof Reason)[keyof typeof Reason];

export const reasonCount = Object.keys(Reason).length;

/** A command tries its locks again, or waits at a shard, so often in all. Then it is queued, where nothing overtakes it. */
export const retriesMax = 6;
