/** Copies keys as they are now, with DUMP and RESTORE, and remembers those that have changed since. A key that is gone is removed. */
import { CommandError } from '../usage.ts';
import type { Pace } from './pace.ts';
import { keyText } from './progress.ts';
import { ErrorReply, type Value } from './resp-reader.ts';
import type { Side } from './side.ts';
import type { SpooledPayload } from './spool.ts';
import type { TargetWriter } from './target-writer.ts';

/** Keys by the source's databases. */
class KeySets extends Map<number, Set<string>> {
  add(db: number, key: string): void {
    if (!this.has(db)) this.set(db, new Set());
    this.get(db)!.add(key);
  }
}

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
  readonly #streams = new KeySets();

  constructor(source: Side, writer: TargetWriter, pace: Pace, databases: ReadonlyMap<number, number>) {
    this.#source = source;
    this.#writer = writer;
    this.#pace = pace;
    this.#databases = databases;
  }

  get changedCount(): number {
    return this.#changed.values().reduce((sum, { size }) => sum + size, 0);
  }

  /** Without a database, the key may have changed in any. */
  noteChange(db: number | undefined, key: string): void {
    for (const each of db === undefined ? this.#databases.keys() : [db]) if (this.#databases.has(each)) this.#changed.add(each, key);
  }

  noteChangeOfAllStreams(): void {
    for (const [db, keys] of this.#streams) for (const key of keys) this.#changed.add(db, key);
  }

  /**
   * Whether a command of the source's stream must not be repeated on a key: the target's copy is outdated, or may have the command's effect
   * already. The stream has to be read up to the present between two calls of `copyChanged`.
   */
  isOutOfStep(db: number, key: string): boolean {
    return this.#changed.get(db)?.has(key) === true || this.#copied.get(db)?.has(key) === true;
  }

  /** Throws CommandError if a node of the source bars the commands for a copy, or lets the user read only some keys. */
  async tryOut(scans: boolean): Promise<void> {
    const source = this.#source;
    for (const node of source.nodes) {
      const key = source.unusedKeyOf(node);
      if (scans) await source.call(node, 0, 'SCAN', '0');
      for (const command of ['DUMP', source.majorVersion >= 7 ? 'PEXPIRETIME' : 'PTTL']) await source.call(node, 0, command, key);
    }
  }

  async copyChanged(): Promise<void> {
    [this.#copied, this.#changed] = [this.#changed, new KeySets()];
    for (const [db, keys] of this.#copied) await this.copy(db, [...keys]);
  }

  async copy(db: number, keys: readonly string[]): Promise<void> {
    const [source, writer, targetDb] = [this.#source, this.#writer, this.#databases.get(db)!];
    const isAbsolute = source.majorVersion >= 7;
    for (const batch of this.#pace.batchesOf(keys)) {
      const [times, payloads] = await Promise.all([source.askEach(db, isAbsolute ? 'PEXPIRETIME' : 'PTTL', batch), source.askEach(db, 'DUMP', batch)]);
      const fromMs = isAbsolute ? 0 : Date.now();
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
        const long = typeof payload === 'string' ? undefined : payload as SpooledPayload;
        if (streamTypes.has(long === undefined ? (payload as string).charCodeAt(0) : (long.pieces().next().value as Buffer)[0]!)) this.#streams.add(db, key);
        bytes += long?.byteLength ?? (payload as string).length;
        long?.close();
        if (writer.isFull) await writer.room();
      }
      this.#pace.noteBatch(batch.length, bytes);
    }
  }

  #checked(key: string, reply: Value): Value {
    if (reply instanceof ErrorReply) throw new CommandError(`${this.#source.name} does not give the key ${keyText(key)}: ${reply.text}`);
    return reply;
  }
}
