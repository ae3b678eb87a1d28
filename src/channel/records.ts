/**
 * Every record that crosses between the door and a shard, word by word (int32; word 0 is the
 * ring's own length). The contract between threads is this file, `control.ts` and `effect-log.ts`.
 *
 * Request (door -> shard)
 *   1  kind
 *   2  connection index, given back in the reply
 *   3  run sequence of that connection, given back in the reply
 *   4  database | RESP version << 16 | flags << 20
 *   5  number of commands (kind run: 1 or more; leased: 1; park: 0)
 *   6  byte offset of the argument bytes from the record's start
 *   leased and park only (park has words 2 and 4 too):
 *   7  lease number, low 32 bits
 *   8  lease number, high bits
 *   9  of a narrow lease its number among those, which is never 0; else 0
 *  10  number of participants (leased), then their shard indexes
 *   .. per command (from word 7 on for kind run): command id | argc << 16, slot of the first key, then argc pairs (offset, length)
 *      into the argument bytes; when argc does not fit 16 bits the command travels as `big`
 *   .. the argument bytes, as they came from the client
 *
 * With flag `big` the commands and bytes are absent: index and bytes are the next message on the shard's port,
 * { index: Int32Array, bytes: Uint8Array } over a SharedArrayBuffer of their own.
 *
 * Reply (shard -> door)
 *   1  kind: end (the run is answered), part (more of the same run follows), cut (it ends in the middle of a reply), wait (the
 *      client waits for keys, at most so many milliseconds as the payload says; the run is answered later), call (it could be
 *      served by whoever holds the shards of all its keys), news or newsPart (no reply: word 2 is the client whose commands it
 *      comes from, or -1; words 3 and 8 say nothing)
 *   2  connection index
 *   3  run sequence
 *   4  position in the shard's effect log that must be kept before this leaves (reply-gate.ts)
 *   5  payload bytes (RESP)
 *   6  number of (shard, position) pairs that must be kept too (leased commands; of a part: ignore)
 *   7  1 if the run has left effects so far, else 0
 *   8  number of commands of the run (kind end)
 *   .. the pairs, then the payload
 */
export const RequestKind = {
  /** Commands of one connection for this shard alone. */
  run: 1,
  /** The shard takes part in a lease, whose coordinator borrows it (shard/held-shards.ts). */
  park: 2,
  /** One command over the memories of all participants, which its shard holds meanwhile. */
  leased: 3,
  /** The next message on the port is an order (shard-orders.ts), answered on the port. */
  order: 4,
  /** A run behind a script that takes long: the door may refuse it as long as the shard has not come to it (shard/held-runs.ts). */
  held: 5,
  /** The door has refused the run. */
  refused: 6,
  /** The door has begun the run on a borrowed shard, and leaves the rest to the shard's thread (shard/begun-run.ts). */
  begun: 7,
} as const;

export const RequestFlag = {
  big: 1,
  /** The commands are executed and answered with an empty payload, as CLIENT REPLY OFF and SKIP ask for. */
  silent: 2,
  /** Reads leave the access clock alone, as CLIENT NO-TOUCH asks for. */
  noTouch: 4,
  /** The commands were logged by another node: nothing expires in them, and hidden slots are seen. */
  replay: 8,
  /** The time of some command goes with the value that it reads. */
  weighed: 16,
  /** The commands are the node's own, and do not count as use of their slots. */
  internal: 32,
  /** The keys that are read are told behind the reply (news.ts). */
  tracked: 64,
  /** The command, which is alone in its run, may have its client wait for keys. */
  mayWait: 128,
  /** The commands are the stream of the node's primary. */
  stream: 256,
  /** The commands are not executed: the run is answered with nothing once the values of their keys are at hand (shard/cold-runs.ts). */
  fetch: 512,
  /** The command, which is alone in its run, may take long. Others are served meanwhile (shard/long-runs.ts). */
  long: 1024,
} as const;

export const ReplyKind = {
  end: 1,
  part: 2,
  cut: 3,
  /** The client waits for keys, and the run is answered later. */
  wait: 4,
  /** The client, which waits, could be served by whoever holds the shards of all its keys. */
  call: 5,
  /** The record is no reply: its payload is news (news.ts). */
  news: 6,
  /** The record has news that are continued in the next one. */
  newsPart: 7,
} as const;

export const requestWord = {
  kind: 1,
  connection: 2,
  run: 3,
  context: 4,
  commands: 5,
  bytesOffset: 6,
  lease: 7,
  leaseHigh: 8,
  narrow: 9,
  participants: 10,
  runBody: 7,
} as const;

/** The numbers of a lease, as its records have them. */
export interface LeaseNumbers {
  readonly lease: number;
  readonly narrow: number;
}

export const replyWord = {
  kind: 1,
  connection: 2,
  run: 3,
  effectPosition: 4,
  payloadBytes: 5,
  waits: 6,
  wrote: 7,
  commands: 8,
  body: 9,
} as const;

/** What accompanies a request with flag `big`. Both arrays lie in shared memory. `index`: id, slot, argc, pairs. */
export interface BigRequest {
  readonly index: Int32Array;
  readonly bytes: Uint8Array;
}

export function packContext(db: number, resp: 2 | 3, flags: number): number {
  return db | (resp << 16) | (flags << 20);
}

export const contextDb = (context: number): number => context & 0xffff;
export const contextResp = (context: number): 2 | 3 => ((context >> 16) & 15) as 2 | 3;
export const contextFlags = (context: number): number => context >> 20;

export const commandId = (head: number): number => head & 0xffff;
export const commandArgc = (head: number): number => head >>> 16;

/**
 * A command with more arguments or bytes than these does not go through the ring in place: from about 256 KB on it is cheaper
 * to hand its memory over than to copy it. With the words that say where its arguments lie, and a run of small commands before
 * it, the largest takes less than a quarter of a request ring: in one half of it there is room for that wherever the ring
 * begins anew.
 */
export const maxRingArguments = 0x7fff;
export const maxRingCommandBytes = 256 * 1024;
/** A run is closed when it has reached this size, so that shard and door overlap. */
export const maxRunBytes = 32 * 1024;
