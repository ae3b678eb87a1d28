/**
 * Every record that crosses between a door and a shard, word by word (int32; word 0 is the ring's own length). Each door has a lane to each
 * shard: one ring for requests and one for replies. docs/internals/queues.md explains batches, parts and runs.
 *
 * Request: one shard's part of a batch
 *   1  PartState
 *   2  Trait bits
 *   3  the batch's number in its door, given back in the reply
 *   4  float64: the batch's place in the sequence
 *   6  number of runs
 *   7  offset of the argument bytes from the record's start
 *   8  offset of the first run from the record's start, in words
 *   9  multi-shard batches: the coordinator, whose part has all runs;  10  where its record is
 *  11  in that record, how many shards have come to the batch
 *  12  number of shards: all of a multi-shard batch, else those that write in a marked one
 *  13  unused
 *  14… the shards in ascending order; the runs; the argument bytes
 *
 * Run: consecutive commands of one client
 *   0  the client's position
 *   1  database | RESP version << 16 | restrictedContext | importContext | RequestFlag bits << 20
 *   2  number of commands
 *   3  offset of its bytes among the argument bytes
 *   4  its number. A door numbers all runs in the order in which it has read them
 *   5  its length in words
 *   6  number of shards if it is one command over several, else 0
 *   7… those shards, its own first; then for each command: id | argc << 16, slot of the first key, argc pairs of offset and length
 *
 * Reply
 *   1  ReplyKind
 *   2  replies: the batch's number; else the client's position, or -1
 *   3  replies: ReplyFlag bits; else the number of the run that has caused the record
 *   4  float64: place in the sequence
 *   6  position in the shard's effect log that has to be saved before this leaves
 *   7  payload bytes
 *   8  number of runs whose replies end in the payload
 *   9  ticket,  10  float64: rank (sequence.ts). Of replies only a last record has them, if its part has messages or a listener
 *  12  microseconds that the part took to execute. Only a last record of replies has them
 *  13  1 if a worker has written the record
 *  14… the payload; then, from a whole word on, for each of those runs: where it ends << 3 | RunEnd bits
 */

export const PartState = {
  queued: 0,
  /** The shard has begun with the part. */
  taken: 1,
  /** The door is marking runs as rejected. The shard waits for that. */
  editing: 2,
} as const;

export const Trait = {
  /** Some command may be slow, so the batch is its client's alone. */
  slow: 1,
  /** The time of some command depends on the size of a value. */
  weighed: 2,
  /** Some command may write. */
  writes: 4,
  /** The batch has a command over several shards. One part has the runs; the others only keep their shards locked. */
  multiShard: 8,
  /** The batch counts only as a whole in the AOF. */
  marked: 16,
  /** The part has no runs. The next message on the port is a control message (shard/shard-orders.ts). */
  order: 32,
  /** The part is one command that the worker executes in steps, while the shard serves others (shard/long-runs.ts). */
  long: 64,
  /** The part waits for all long commands before it, or for those that write. */
  behindLong: 128,
  behindLongWrites: 256,
  /** The batch has a client's commands on several shards, so replicas get its runs in the order of their numbers. */
  crossed: 512,
  /** The part's one run stands for its share of a primary's stream (shard/routed-parts.ts). */
  routed: 1024,
  /** The part has the first run of a client that gets push messages. */
  listener: 2048,
} as const;

/** The bits in the number of that run: which of two indexes it is, and whether that is the next message on the port, a BigRequest. */
export const RoutedRun = { routing: 1, isPosted: 2 } as const;

export const RequestFlag = {
  /** The command is not in the ring: it is the next message on the port, a BigRequest. */
  big: 1,
  /** The commands are executed and answered with an empty payload, as CLIENT REPLY OFF and SKIP ask for. */
  silent: 2,
  /** Reads leave the access clock alone, as CLIENT NO-TOUCH asks for. */
  noTouch: 4,
  /** The commands were logged by another node: nothing expires in them, and hidden slots are seen. */
  replay: 8,
  /** The door has answered the commands with BUSY, and they are not executed. */
  rejected: 16,
  /** The commands are the node's own, and do not count as use of their slots. */
  internal: 32,
  /** The keys that are read are told behind the reply (news.ts). */
  tracked: 64,
  /** The command, which is alone in its run, may block its client. */
  mayWait: 128,
  /** The commands are the stream of the node's primary. */
  stream: 256,
  /** The commands are not executed. Their values are read from disk instead (door/prefetch.ts). */
  fetch: 512,
  /** The command may take long, and can be executed in steps. */
  long: 1024,
  /** The values that the commands name have been read from disk, so the system has them in memory even if it cannot tell. */
  prefetched: 2048,
} as const;

export const ReplyKind = {
  /** The replies to runs of a part, or a piece of them. */
  replies: 1,
  /** The reply to a blocked client that has been served. */
  served: 2,
  /** A blocked client could be served by whoever holds the shards of all its keys. */
  call: 3,
  /** The payload is news (news.ts). */
  news: 4,
  /** The payload is the beginning of the next record's. */
  piece: 5,
  /** Something that a door does at its rank among messages. No shard writes it. */
  step: 6,
} as const;

export const ReplyFlag = {
  /** The shard has done with the part. */
  last: 1,
  /** The part has messages, which come before its last record. */
  beforeNews: 2,
} as const;

export const RunEnd = {
  /** The run has left effects. */
  wrote: 1,
  /** The replies end in the middle of one. */
  cut: 2,
  /** The client is blocked. The reply is an integer: for how many milliseconds at most, or 0. */
  blocked: 4,
} as const;
export const runEndBits = 3;

export const requestWord = {
  state: 1,
  traits: 2,
  batch: 3,
  place: 4,
  runs: 6,
  bytesOffset: 7,
  firstRun: 8,
  coordinator: 9,
  coordinatorRecord: 10,
  arrivals: 11,
  shardCount: 12,
  shards: 14,
} as const;

export const runWord = {
  connection: 0,
  context: 1,
  commands: 2,
  base: 3,
  number: 4,
  words: 5,
  shardCount: 6,
  shards: 7,
} as const;

export const replyWord = {
  kind: 1,
  batch: 2,
  connection: 2,
  flags: 3,
  run: 3,
  place: 4,
  effectPosition: 6,
  payloadBytes: 7,
  ends: 8,
  ticket: 9,
  rank: 10,
  executedUs: 12,
  isFromWorker: 13,
  body: 14,
} as const;

/** What accompanies a run with flag `big`. Both arrays lie in shared memory. `index`: id, slot, argc, bytes, pairs. */
export interface BigRequest {
  readonly index: Int32Array;
  readonly bytes: Uint8Array;
  /** The state of a script that a door has begun (shard/script-handover.ts). */
  readonly suspended?: unknown;
}

/** This bit of a context says that the client's user may not do everything. It changes no command's way. */
export const restrictedContext: number = 1 << 18;
/** This bit says that the client is an import, whose writes are guarded (import-guards.ts). */
export const importContext: number = 1 << 19;

export function packContext(db: number, resp: 2 | 3, flags: number): number {
  return db | (resp << 16) | (flags << 20);
}

export const contextDb = (context: number): number => context & 0xffff;
export const contextResp = (context: number): 2 | 3 => ((context >> 16) & 3) as 2 | 3;
export const contextFlags = (context: number): number => context >>> 20;

export const commandId = (head: number): number => head & 0xffff;
export const commandArgc = (head: number): number => head >>> 16;

/** This bit of a command's slot word says that its last argument is no argument, but its lines for MONITOR. */
export const carriesLines = 1 << 24;
/** Returns the number of such arguments. */
export const linesArgc = (slot: number): number => slot >>> 24;

/** Returns the index of the first command of the run at `run`. */
export const firstCommandOf = (i32: Int32Array, run: number): number => run + runWord.shards + i32[run + runWord.shardCount]!;

/** A command with more arguments does not go through the ring, nor one with more than `maxRingCommandBytes`. */
export const maxRingArguments = 0x7fff;
