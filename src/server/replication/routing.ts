/**
 * The index of a piece of a primary's stream, in which the shards' workers find their commands. shard/routed-parts.ts has its words.
 *
 * Neither it nor the commands go through a lane. A shard's part has one empty run, whose number names the routing, and the worker is posted
 * the two shared memories when they are new to it.
 */
import { hashedHereMax } from '../../base/capacities.ts';
import { noteGarbage } from '../../base/large-garbage.ts';
import { shrinkRing } from '../../base/system-memory.ts';
import { type BigRequest, RequestFlag, RoutedRun, Trait } from '../../channel/records.ts';
import { flagsOf } from '../../commands/table/table.ts';
import type { Session } from '../../door/clients/session.ts';
import type { ShardLinks } from '../../door/shards/shard-links.ts';
import { Request } from '../../protocol/request.ts';
import { entryWord, homeOf, indexWord, slotBits } from '../../shard/routed-parts.ts';

const initialWords = 1024;
/** An index that a large transaction has made longer than this is not used again. */
const keptWords = 1024 * 1024;
const noRequest = new Request();
const traits = Trait.routed | Trait.slow | Trait.writes | Trait.behindLongWrites;

export class Routing {
  /** The database that is selected behind the piece. */
  db = 0;
  /** How many of each the piece has. No shard sees SELECT, MULTI and EXEC. */
  selects = 0;
  transactions = 0;
  /** Whether the piece is too small to be worth waking the workers (piece-request.ts). */
  isSmall = false;
  /** The CommandFlag bits of all commands. */
  flags = 0;
  /** The number of commands, and the word at which the next one's entry begins. */
  count = 0;
  end: number = indexWord.entries;
  words = newWords(initialWords);
  /** 0 or 1: a worker knows two routings at a time. */
  readonly #number: number = 0;
  /** The index and `#memory` as workers are sent them, each once. */
  #posted: BigRequest | undefined;
  #memory: Uint8Array = new Uint8Array(0);

  constructor(number: number) {
    this.#number = number;
  }

  /** Adds a command that lies at `offset` in the piece. `transaction` is the number of the first command of its transaction, or -1. */
  add({ id, args, argc }: Request, home: number, context: number, offset: number, transaction: number): void {
    const first = this.end + entryWord.pairs;
    const needed = first + (argc + this.count + 1) * 2;
    if (needed > this.words.length) this.#resize(needed * 2);
    const { words } = this;
    for (let i = 0; i < argc * 2; i += 2) {
      words[first + i] = args[i]! + offset;
      words[first + i + 1] = args[i + 1]!;
    }
    words[this.end + entryWord.head] = id | (argc << 16);
    words[writeEntry(words, this.count++, this.end, context, transaction)] = home;
    this.end = first + argc * 2;
    this.flags |= flagsOf[id]!;
  }

  clear(): void {
    this.selects = this.transactions = this.flags = this.count = 0;
    this.end = indexWord.entries;
    if (this.words.length > keptWords) this.#resize(initialWords);
  }

  /**
   * Queues the piece as a batch of a client that has no other. Each shard answers with the errors of its commands, and then OK. Neither `bytes`
   * nor the routing may change before that.
   */
  send(links: ShardLinks, session: Session, bytes: Uint8Array): void {
    const index = this.words;
    index[indexWord.count] = this.count;
    index[indexWord.hashed] = 0;
    index[indexWord.bytesOffset] = bytes.byteOffset;
    if (this.#memory.buffer !== bytes.buffer) {
      this.#memory = new Uint8Array(bytes.buffer, 0, bytes.buffer.byteLength);
      this.#posted = undefined;
    }
    links.enqueue();
    const batch = links.privateBatch();
    session.replies.join(batch, session.index);
    if (this.transactions > 0) batch.keepWhole();
    for (const shard of this.#shardsOf(links.count)) {
      const isNew = links.linkOf(shard).port.postMessage(this.#posted ??= { index, bytes: this.#memory }, this.#number);
      const part = links.batches.partOf(batch, shard);
      const number = this.#number | (isNew ? RoutedRun.isPosted : 0);
      part.openRun({ connection: session.index, context: session.context | (RequestFlag.big << 20), number }, noRequest, undefined);
      links.batches.take(batch, shard, part.closeRun());
      part.traits = traits;
      batch.addRun(shard, 0, traits);
    }
    // A shard of the piece before may still have to count down.
    Atomics.add(index, indexWord.unanswered, batch.shards.length);
    session.replies.commands += this.count;
    session.commandCount += this.count + this.selects + this.transactions * 2;
    session.modes.db = this.db;
    links.publish();
  }

  /** Returns the shards that may have commands. */
  #shardsOf(shardCount: number): Iterable<number> {
    if (this.count > hashedHereMax) return Array(shardCount).keys();
    const shards = new Set<number>();
    for (let i = 0; i < this.count; i++) shards.add(homeOf(this.words, this.#memory, i, shardCount) >> slotBits);
    return shards;
  }

  #resize(length: number): void {
    const [old, tail] = [this.words, this.count * 2];
    this.words = newWords(length);
    this.words.set(old.subarray(indexWord.entries, this.end), indexWord.entries);
    this.words.set(old.subarray(old.length - tail), length - tail);
    this.#posted = undefined;
    // Workers keep it until they are sent the next, and the last of them may still count down in its first page.
    shrinkRing(old);
    noteGarbage(old.byteLength);
  }
}

/** Writes what the index has of command `number` beside its name and arguments. Returns the word for its home. */
export function writeEntry(words: Int32Array, number: number, entry: number, context: number, transaction: number): number {
  const home = (words.length - 1 - number * 2) | 0;
  words[entry + entryWord.context] = context;
  words[entry + entryWord.transaction] = transaction < 0 ? number : transaction;
  words[home - 1] = entry;
  return home;
}

function newWords(length: number): Int32Array {
  return new Int32Array(new SharedArrayBuffer(length * 4));
}
