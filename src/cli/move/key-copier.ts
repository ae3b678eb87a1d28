/**
 * Copies keys as they are now, with DUMP and RESTORE, and remembers those that have changed since. A key that is gone is removed.
 *
 * A copy may have the effects of the next commands of the source's stream, so they make for another copy. For a busy key that would never end. Its
 * second copy is read in a transaction with the stream's offset, which tells exactly which commands it has.
 */
import { slotOfKey } from '../../base/slot-of-key.ts';
import { fieldsOf } from '../../health/info-fields.ts';
import { CommandError } from '../usage.ts';
import { KeySets } from './key-sets.ts';
import type { Pace } from './pace.ts';
import { keyText } from './progress.ts';
import { droppingSink, ErrorReply, type Value } from './resp-reader.ts';
import type { Node, Side } from './side.ts';
import type { SpooledPayload } from './spool.ts';
import type { TargetWriter } from './target-writer.ts';

/** Keys whose copies have the commands of a node's stream up to an offset, and no others. */
interface ExactCopy {
  readonly node: Node;
  readonly offset: number;
  readonly db: number;
  readonly keys: readonly string[];
}

/** The expiry times and the payloads of some keys. */
type Dumps = readonly [times: readonly Value[], payloads: readonly Value[]];

/** The first bytes of the payloads of streams. */
const streamTypes = new Set([15, 19, 21, 26, 27]);

export class KeyCopier {
  readonly #source: Side;
  readonly #writer: TargetWriter;
  readonly #pace: Pace;
  readonly #databases: ReadonlyMap<number, number>;
  #changed = new KeySets();
  /** Those that `copyChanged` has copied last. */
  #copied = new KeySets();
  /** Those of them that the stream has yet to reach, and those that it has reached. */
  #ahead = new KeySets();
  #reached = new KeySets();
  #exactCopies: ExactCopy[] = [];
  #allowsTransactions: boolean | undefined;
  /** Whether the source knows BLESS, and lets the user ask for marks. */
  #tellsMarks: boolean | undefined;
  readonly #streams = new KeySets();

  constructor(source: Side, writer: TargetWriter, pace: Pace, databases: ReadonlyMap<number, number>) {
    this.#source = source;
    this.#writer = writer;
    this.#pace = pace;
    this.#databases = databases;
  }

  get changedCount(): number {
    return this.#changed.keyCount;
  }

  /** Without a database, the key may have changed in any. */
  noteChange(db: number | undefined, key: string): void {
    for (const each of db === undefined ? this.#databases.keys() : [db]) if (this.#databases.has(each)) this.#changed.add(each, key);
  }

  noteChanges(keys: KeySets): void {
    this.#changed.addAll(keys);
  }

  noteChangeOfAllStreams(): void {
    this.#changed.addAll(this.#streams);
  }

  /**
   * Whether a command of the source's stream must not be repeated on a key: the target's copy is outdated, or may have the command's effect
   * already. The stream has to be read up to the present between two calls of `copyChanged`.
   */
  isOutOfStep(db: number, key: string): boolean {
    return this.#changed.includes(db, key) || (this.#copied.includes(db, key) && !this.#reached.includes(db, key));
  }

  /** Whether the target's copy is known to have the effect of the stream's next command. */
  isAhead(db: number, key: string): boolean {
    return this.#ahead.includes(db, key);
  }

  /** Yields the offsets of a node's exact copies. The caller repeats the stream up to each, from where its keys are in step. */
  *exactOffsets(node: Node): Generator<number> {
    for (const { offset, db, keys } of this.#exactCopies.filter((copy) => copy.node === node).toSorted((a, b) => a.offset - b.offset)) {
      yield offset;
      for (const key of keys) {
        this.#ahead.get(db)!.delete(key);
        this.#reached.add(db, key);
      }
    }
  }

  /** Throws CommandError if a node of the source bars the commands for a copy, or lets the user read only some keys. */
  async tryOut(scans: boolean): Promise<void> {
    const source = this.#source;
    for (const node of source.nodes) {
      const key = source.unusedKeyOf(node);
      if (scans) await source.call(node, 0, 'SCAN', '0');
      for (const command of ['DUMP', this.#timeCommand]) await source.call(node, 0, command, key);
    }
  }

  /** Resolves with the keys that it has copied. */
  async copyChanged(followsStream: boolean): Promise<KeySets> {
    const before = this.#copied;
    [this.#copied, this.#changed] = [this.#changed, new KeySets()];
    [this.#ahead, this.#reached, this.#exactCopies] = [new KeySets(), new KeySets(), []];
    for (const [db, keys] of this.#copied) {
      for (const [isBusy, some] of Map.groupBy(keys, (key) => followsStream && before.includes(db, key))) {
        await this.copy(db, some, isBusy && await this.#mayUseTransactions());
      }
    }
    return this.#copied;
  }

  async copy(db: number, keys: readonly string[], isExact = false): Promise<void> {
    const [writer, targetDb] = [this.#writer, this.#databases.get(db)!];
    const question = ['BLESS', 'SCAN', '0', 'NO-EVICT'];
    this.#tellsMarks ??= await this.#source.tryCall(this.#source.nodes[0]!, db, ...question) !== undefined;
    for (const batch of this.#pace.batchesOf(keys)) {
      const [[times, payloads], marks] = await Promise.all([
        isExact ? this.#dumpExactly(db, batch) : this.#dump(db, batch),
        this.#tellsMarks ? this.#source.askEach(db, 'BLESS GET', batch) : [],
      ]);
      const fromMs = this.#timeCommand === 'PTTL' ? Date.now() : 0;
      let bytes = 0;
      for (const [at, key] of batch.entries()) {
        const [payload, time] = [this.#checked(key, payloads[at]!), this.#checked(key, times[at]!) as number];
        const expiresAt = time < 0 ? '0' : BigInt(Math.min(fromMs + time, 2 ** 63 - 1024)).toString();
        if (payload === null) {
          writer.command(targetDb, key, ['UNLINK', key]);
          this.#streams.get(db)?.delete(key);
          continue;
        }
        if (typeof payload === 'string') writer.command(targetDb, key, ['RESTORE', key, expiresAt, payload, 'REPLACE', 'ABSTTL']);
        else await writer.restoreLong(targetDb, key, expiresAt, payload as SpooledPayload);
        if (Array.isArray(marks[at]) && marks[at].length > 0) writer.bless(targetDb, key);
        const long = typeof payload === 'string' ? undefined : payload as SpooledPayload;
        if (streamTypes.has(long === undefined ? (payload as string).charCodeAt(0) : (long.pieces().next().value as Buffer)[0]!)) this.#streams.add(db, key);
        bytes += long?.byteLength ?? (payload as string).length;
        long?.close();
        if (writer.isFull) await writer.room();
      }
      this.#pace.noteBatch(batch.length, bytes);
    }
  }

  get #timeCommand(): string {
    return this.#source.majorVersion >= 7 ? 'PEXPIRETIME' : 'PTTL';
  }

  #dump(db: number, keys: readonly string[]): Promise<Dumps> {
    return Promise.all([this.#source.askEach(db, this.#timeCommand, keys), this.#source.askEach(db, 'DUMP', keys)]);
  }

  /** This asks on a link of its own, which may be left in a transaction. */
  async #mayUseTransactions(): Promise<boolean> {
    if (this.#allowsTransactions !== undefined) return this.#allowsTransactions;
    const source = this.#source.withSink(droppingSink);
    const replies = await source.use(source.nodes[0]!, 0, (link) => link.ask([['MULTI'], ['INFO', 'replication'], ['EXEC']]))
      .finally(() => source.close());
    this.#allowsTransactions = Array.isArray(replies.at(-1));
    return this.#allowsTransactions;
  }

  /** In a cluster each slot needs a transaction of its own. */
  async #dumpExactly(db: number, keys: readonly string[]): Promise<Dumps> {
    const [times, payloads]: [Value[], Value[]] = [[], []];
    const bySlot = Map.groupBy(keys.keys(), (at) => (this.#source.kind === 'cluster' ? slotOfKey(Buffer.from(keys[at]!, 'latin1')) : 0));
    await Promise.all(bySlot.values().map(async (places) => {
      const dumps = await this.#dumpInTransaction(db, places.map((at) => keys[at]!));
      for (const [i, at] of places.entries()) [times[at], payloads[at]] = [dumps[0][i]!, dumps[1][i]!];
    }));
    return [times, payloads];
  }

  async #dumpInTransaction(db: number, keys: readonly string[]): Promise<Dumps> {
    const node = this.#source.nodeOf(keys[0]!);
    const reads = [this.#timeCommand, 'DUMP'].flatMap((command) => keys.map((key) => [command, key]));
    const replies = (await this.#source.use(node, db, (link) => link.ask([['MULTI'], ...reads, ['INFO', 'replication'], ['EXEC']]))).at(-1);
    // A server that is out of memory refuses transactions.
    if (!Array.isArray(replies)) return await this.#dump(db, keys);
    this.#exactCopies.push({ node, db, keys, offset: Number(fieldsOf(replies.at(-1) as string).get('master_repl_offset')) });
    for (const key of keys) this.#ahead.add(db, key);
    return [replies.slice(0, keys.length), replies.slice(keys.length, -1)];
  }

  #checked(key: string, reply: Value): Value {
    if (reply instanceof ErrorReply) throw new CommandError(`${this.#source.name} does not give the key ${keyText(key)}: ${reply.text}`);
    return reply;
  }
}
