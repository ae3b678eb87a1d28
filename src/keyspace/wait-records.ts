/** The records of waits.ts: their Int32 words in the arena, and what a new wait is made from. */

export const LineWord = {
  /** The next line of the chain. */
  next: 0,
  hash: 1,
  db: 2,
  first: 3,
  last: 4,
  /** The number of the line's waits that have `anyChange`. */
  anyChange: 5,
  /** The next line of the queue, or `queueEnd`; 0 for a line that is not in the queue. */
  nextReady: 6,
  keyBytes: 7,
  /** Tells which of two lines in the queues of different shards has become ready first. */
  readyNumber: 8,
  /** The wait that was added last, unless it has been removed. */
  newest: 9,
  key: 10,
} as const;

export const WaitWord = {
  line: 0,
  previous: 1,
  next: 2,
  nextOfClient: 3,
  /** The client's position among the door's sessions. */
  client: 4,
  /** The value of the client's claim while it waits for this (channel/control.ts). */
  claim: 5,
  /** The run that is to be answered, and its context (channel/records.ts). */
  run: 6,
  context: 7,
  /** The type that the key has to be of. */
  type: 8,
  /** The slot of another key that the command writes to; -1 for none. */
  target: 9,
  /** 1 if the client has to know of any change to the key, be it that it has gone. */
  anyChange: 10,
  /** 1 once the door has been asked for the shard of `target`. */
  called: 11,
  /** The command's row in the table, and its number of arguments. */
  id: 12,
  argc: 13,
  /** The place of the key among those that the command waits for. */
  rank: 14,
  /** 1 if some of those are in other shards. */
  spans: 15,
  /** The record of its kind; 0 without one. */
  kind: 16,
  args: 17,
} as const;

/** A wait to be added. */
export interface NewWait {
  readonly client: number;
  readonly claim: number;
  readonly run: number;
  readonly context: number;
  readonly type: number;
  readonly target: number;
  readonly anyChange: boolean;
  readonly rank: number;
  readonly spans: boolean;
  readonly id: number;
  /** The command's arguments, by their places among those of `from`, or as bytes. */
  readonly words: readonly (number | Uint8Array)[];
  readonly from: WordSource;
  readonly kind: NewKind | undefined;
}

/** Two waits of a line are of one kind if their hashes and names are equal. */
export interface NewKind extends Name {
  readonly hash: number;
  /** Whether the wait must not pass any of other kinds to join its own. */
  readonly keepsOrder: boolean;
}

export interface Name {
  readonly bytes: Uint8Array;
  readonly offset: number;
  readonly length: number;
}

/** The arguments of a command where they lie. */
export interface WordSource {
  readonly bytes: Uint8Array;
  offset(i: number): number;
  length(i: number): number;
}
