/**
 * Prepares all records that go to the shards (channel/records.ts); ShardLinks completes them. Consecutive commands of one
 * client for one shard are collected into one: the raw bytes are copied once, as a whole, and each command adds a few words
 * that say where its arguments lie. One run is open at a time.
 */
import { assert } from '../../base/assert.ts';
import { copyBytes } from '../../base/copy-bytes.ts';
import { uint32Range } from '../../base/uint32-range.ts';
import { type BigRequest, type LeaseNumbers, maxRunBytes, RequestFlag, RequestKind, requestWord } from '../../channel/records.ts';
import type { Ring } from '../../channel/ring.ts';
import { extentOf, quickArgcOf } from '../../commands/table/table.ts';
import type { Request } from '../../protocol/request.ts';
import { takeSharedMemory } from '../../socket/input-memory.ts';

const initialWords = 64 * 1024;

/** The client whose commands a record holds, and how they are to be answered. */
export interface Sender {
  /** The client's position among the door's sessions. */
  connection: number;
  run: number;
  /** Database, protocol and flags (records.ts). */
  context: number;
}

export class RunBuilder {
  #words = new Int32Array(initialWords);
  #count = 0;
  #commands = 0;
  #source: Uint8Array = new Uint8Array(0);
  #start = 0;
  #end = 0;
  /** The shard of the open run, or -1. */
  shard = -1;

  /** Whether each command of the open run is quick, or may turn out to be. */
  isQuick = true;
  /** The flags that the run's commands make necessary. */
  #flags = 0;

  /** The number of commands in the open run; 0 if none is open. */
  get commands(): number {
    return this.#commands;
  }

  /** Whether the open run has reached the size at which it should leave. */
  get isFull(): boolean {
    return this.#end - this.#start >= maxRunBytes;
  }

  /** Opens a run that begins with the request; all that are added lie in the same bytes. */
  open(shard: number, { bytes, at }: Request): void {
    assert(this.shard === -1, 'one run is open at a time');
    this.shard = shard;
    this.#source = bytes;
    this.#start = at;
    this.#end = at;
    this.#count = 0;
    this.#commands = 0;
    this.isQuick = true;
    this.#flags = 0;
  }

  /** Forgets the open run, if there is one. */
  drop(): void {
    this.shard = -1;
    this.#commands = 0;
  }

  add({ id, slot, at, args, argc, next }: Request): void {
    const needed = this.#count + 2 + argc * 2;
    if (needed > this.#words.length) this.#grow(needed);
    const words = this.#words;
    const shift = at - this.#start;
    let word = this.#count;
    words[word] = id | (argc << 16);
    words[word + 1] = slot;
    word += 2;
    for (let i = 0; i < argc * 2; i += 2) {
      words[word + i] = args[i]! + shift;
      words[word + i + 1] = args[i + 1]!;
    }
    this.#count = word + argc * 2;
    this.#commands++;
    if (argc > quickArgcOf[id]!) {
      if (extentOf[id] === 0) this.isQuick = false;
      else this.#flags = RequestFlag.weighed;
    }
    this.#end = next;
  }

  /** Makes the open run one command that travels on the port, as BigRequest, and not in the ring. */
  addBig(): void {
    this.#commands = 1;
    this.#flags = RequestFlag.big;
  }

  /** Writes the run as a record, for which the ring has room. */
  close(ring: Ring, sender: Sender): void {
    this.#write(ring, RequestKind.run, sender, requestWord.runBody);
  }

  /** Writes the run, which is one command, for several shards, the first of which executes it. */
  closeLeased(ring: Ring, sender: Sender, { lease, narrow }: LeaseNumbers, shards: readonly number[]): void {
    const index = this.#write(ring, RequestKind.leased, sender, requestWord.participants + 1 + shards.length);
    const { i32 } = ring;
    i32[index + requestWord.lease] = lease | 0;
    i32[index + requestWord.leaseHigh] = Math.floor(lease / uint32Range);
    i32[index + requestWord.narrow] = narrow;
    i32[index + requestWord.participants] = shards.length;
    for (let i = 0; i < shards.length; i++) i32[index + requestWord.participants + 1 + i] = shards[i]!;
  }

  /** Writes the record with its commands from word `body` on, and returns its index. No run is open from here on, even if that fails. */
  #write(ring: Ring, kind: number, { connection, run, context }: Sender, body: number): number {
    const commands = this.#commands;
    this.drop();
    const headWords = body + this.#count;
    const rawBytes = this.#end - this.#start;
    const bytes = headWords * 4 + rawBytes;
    const index = reserve(ring, bytes);
    const { i32 } = ring;
    i32[index + requestWord.kind] = kind;
    i32[index + requestWord.connection] = connection;
    i32[index + requestWord.run] = run;
    i32[index + requestWord.context] = context | (this.#flags << 20);
    i32[index + requestWord.commands] = commands;
    i32[index + requestWord.bytesOffset] = headWords * 4;
    const words = this.#words;
    const to = index + body;
    for (let i = 0; i < this.#count; i++) i32[to + i] = words[i]!;
    copyBytes(ring.u8, (index + headWords) * 4, this.#source, this.#start, rawBytes);
    ring.prepare(index, bytes);
    return index;
  }

  #grow(needed: number): void {
    const words = new Int32Array(2 ** Math.ceil(Math.log2(needed)));
    words.set(this.#words);
    this.#words = words;
  }
}

/** Makes a shard wait for the coordinator of a lease, which borrows it for a command of `sender`. */
export function writePark(ring: Ring, { lease, narrow }: LeaseNumbers, { connection, context }: Pick<Sender, 'connection' | 'context'>): void {
  const bytes = (requestWord.narrow + 1) * 4;
  const index = reserve(ring, bytes);
  ring.i32[index + requestWord.kind] = RequestKind.park;
  ring.i32[index + requestWord.connection] = connection;
  ring.i32[index + requestWord.context] = context;
  ring.i32[index + requestWord.lease] = lease | 0;
  ring.i32[index + requestWord.narrow] = narrow;
  ring.prepare(index, bytes);
}

/** Makes a shard carry out the next order on its port. */
export function writeOrder(ring: Ring): void {
  const bytes = (requestWord.kind + 1) * 4;
  const index = reserve(ring, bytes);
  ring.i32[index + requestWord.kind] = RequestKind.order;
  ring.prepare(index, bytes);
}

/** Copies a command into shared memory of its own, or uses the shared memory it already lies in. */
export function toBigRequest({ id, slot, bytes, at, args, argc, next }: Request, shared: Uint8Array | undefined): BigRequest {
  const index = new Int32Array(new SharedArrayBuffer((3 + argc * 2) * 4));
  let base = at;
  let home = shared;
  if (home === undefined) {
    home = new Uint8Array(takeSharedMemory(next - at, next - at), 0, next - at);
    home.set(bytes.subarray(at, next));
    base = 0;
  }
  index[0] = id;
  index[1] = slot;
  index[2] = argc;
  for (let i = 0; i < argc; i++) {
    index[3 + i * 2] = args[i * 2]! + base;
    index[4 + i * 2] = args[i * 2 + 1]!;
  }
  return { index, bytes: home };
}

function reserve(ring: Ring, bytes: number): number {
  const index = ring.reserve(bytes);
  assert(index >= 0, 'a request ring has room: the door looks before it parses');
  return index;
}
