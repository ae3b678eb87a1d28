/**
 * A piece of a primary's stream, sorted by shard. Each shard has a request record (channel/records.ts) in shared memory of its own, with a run
 * for each command. The runs of a transaction have the same offset of their bytes, which lie in the shared memory that has received them.
 *
 * Nothing of that goes through a lane. The shard's part has one empty run, whose number names the routing (shard/routed-parts.ts), and the
 * worker is posted the two memories when they are new to it.
 */
import { RequestFlag, requestWord, RoutedRun, runWord, Trait } from '../../channel/records.ts';
import { flagsOf } from '../../commands/table/table.ts';
import { Request } from '../../protocol/request.ts';
import { giveSharedMemoryBack, takeSharedMemory } from '../../socket/input-memory.ts';
import type { Session } from '../clients/session.ts';
import type { ShardLinks } from './shard-links.ts';

const firstRun = requestWord.shards;
const initialWords = 1024;
/** A record that a large transaction has made longer than this is not used again. */
const keptWords = 1024 * 1024;
const noRequest = new Request();
const traits = Trait.routed | Trait.slow | Trait.writes | Trait.behindLongWrites;

class ShardRecord {
  words = newWords(initialWords);
  end: number = firstRun;
  runs = 0;
  /** The offset of the last transaction that has come to the shard, and `end` and `runs` before it. */
  transaction = -1;
  endBefore = 0;
  runsBefore = 0;
  /** The memories that the worker has. */
  postedWords: Int32Array | undefined;
  postedBytes: ArrayBufferLike | undefined;

  resize(count: number): Int32Array {
    const words = newWords(count);
    words.set(this.words.subarray(0, this.end));
    giveSharedMemoryBack(this.words.buffer as SharedArrayBuffer);
    return (this.words = words);
  }
}

export class Routing {
  /** The database that is selected behind the piece. */
  db = 0;
  /** How many of each the piece has. No shard sees SELECT, MULTI and EXEC. */
  selects = 0;
  transactions = 0;
  /** The CommandFlag bits of all commands. */
  flags = 0;
  /** 0 or 1: a worker knows two routings at a time. */
  readonly #number: number = 0;
  readonly #records: readonly ShardRecord[];

  constructor(number: number, shardCount: number) {
    this.#number = number;
    this.#records = Array.from({ length: shardCount }, () => new ShardRecord());
  }

  /** Adds a command that lies at `offset` in the piece. `transaction` is the offset of its MULTI, or -1. */
  add(shard: number, { id, slot, args, argc }: Request, context: number, offset: number, transaction: number): void {
    const record = this.#records[shard]!;
    const run = record.end;
    const first = run + runWord.shards + 2;
    const end = first + argc * 2;
    const words = end > record.words.length ? record.resize(end * 2) : record.words;
    const base = transaction < 0 ? offset : transaction;
    if (transaction >= 0 && transaction !== record.transaction) {
      record.transaction = transaction;
      record.endBefore = run;
      record.runsBefore = record.runs;
    }
    words[run + runWord.context] = context;
    words[run + runWord.commands] = 1;
    words[run + runWord.base] = base;
    words[run + runWord.number] = offset;
    words[run + runWord.words] = end - run;
    words[run + runWord.shardCount] = 0;
    words[first - 2] = id | (argc << 16);
    words[first - 1] = slot;
    for (let i = 0; i < argc * 2; i += 2) {
      words[first + i] = args[i]! + offset - base;
      words[first + i + 1] = args[i + 1]!;
    }
    record.end = end;
    record.runs++;
    this.flags |= flagsOf[id]!;
  }

  /** Takes back the commands of the last transaction. */
  drop(transaction: number): void {
    for (const record of this.#records) {
      if (record.transaction !== transaction) continue;
      record.end = record.endBefore;
      record.runs = record.runsBefore;
    }
  }

  clear(): void {
    this.selects = this.transactions = this.flags = 0;
    for (const record of this.#records) {
      record.end = firstRun;
      if (record.words.length > keptWords) record.resize(initialWords);
      record.runs = 0;
      record.transaction = -1;
    }
  }

  /**
   * Queues the piece as a batch of a client that has no other. Each shard answers with the errors of its commands, and then OK. Neither `bytes`
   * nor the routing may change before that.
   */
  send(links: ShardLinks, session: Session, bytes: Uint8Array): void {
    links.enqueue();
    const batch = links.privateBatch();
    session.replies.join(batch, session.index);
    if (this.transactions > 0) batch.keepWhole();
    for (const [shard, record] of this.#records.entries()) {
      const { words, runs } = record;
      if (runs === 0) continue;
      words[requestWord.runs] = runs;
      words[requestWord.firstRun] = firstRun;
      words[requestWord.bytesOffset] = bytes.byteOffset;
      const isNew = record.postedWords !== words || record.postedBytes !== bytes.buffer;
      const part = links.batches.partOf(batch, shard);
      const number = this.#number | (isNew ? RoutedRun.isPosted : 0);
      part.openRun({ connection: session.index, context: session.context | (RequestFlag.big << 20), number }, noRequest, undefined);
      if (isNew) links.postBig(shard, { index: words, bytes: new Uint8Array(bytes.buffer, 0, bytes.buffer.byteLength) });
      record.postedWords = words;
      record.postedBytes = bytes.buffer;
      links.batches.take(batch, shard, part.closeRun());
      part.traits = traits;
      batch.addRun(shard, 0, traits);
      session.replies.commands += runs;
      session.commandCount += runs;
    }
    session.commandCount += this.selects + this.transactions * 2;
    session.modes.db = this.db;
    links.publish();
  }
}

function newWords(count: number): Int32Array {
  return new Int32Array(takeSharedMemory(count * 4, count * 4), 0, count);
}
