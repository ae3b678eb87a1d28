/**
 * The events of a recording, which inside.c stores. Each is two words of 32 bits:
 *
 *   [0] the time in nanoseconds, which wraps around   [1] (shard or file) << 8 | inWorker | kind
 */
export const EventKind = {
  /** The door has found readable clients. */
  turn: 0,
  exchange: 1,
  writeBegin: 2,
  writeEnd: 3,
  lockExclusive: 4,
  lockShared: 5,
  unlock: 6,
  /** Accesses to the node's counter of places. */
  placeRead: 7,
  placeBegin: 8,
  placeEnd: 9,
  /** Follows another event at once, and so tells how long it takes to record one. */
  calibration: 10,
} as const;

/** Marks the events of all threads but the door. */
export const inWorker = 128;
