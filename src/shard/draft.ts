/**
 * Holds the effects of a script under a narrow lease back, until it is known into which logs they belong: that of its own shard if it ends
 * there, or those of all shards if it widens. Either way they become one transaction.
 */
import { commandPrefix, type EffectWriter, selectCommand, type WrittenEffects } from '../effects/effect-writer.ts';
import type { Effects } from '../effects/effects.ts';
import { BufferSink } from '../protocol/buffer-sink.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';

export class Draft implements Effects, WrittenEffects {
  readonly enabled = true;
  firstDb = 0;
  lastDb = 0;
  readonly #sink = new BufferSink();
  readonly #writer = new ReplyWriter(this.#sink);

  get buffer(): Uint8Array {
    return this.#writer.bytes;
  }

  get length(): number {
    return this.#writer.pos;
  }

  /** Writes all effects into one log as a transaction, and forgets them. */
  moveTo(log: EffectWriter): void {
    if (this.length === 0) return;
    log.beginTransaction();
    log.append(this);
    log.endTransaction();
    this.#sink.clear();
  }

  /** Gives all effects up, for the thread that widens the lease. */
  leave(): WrittenEffects {
    const { firstDb, lastDb, length } = this;
    return { firstDb, lastDb, length, buffer: this.#sink.take() };
  }

  change(): void {}

  changeDatabases(): void {}

  command(db: number, name: string, argc: number): void {
    if (this.length === 0) this.firstDb = db;
    else if (db !== this.lastDb) this.#put(selectCommand(db));
    this.lastDb = db;
    this.#put(commandPrefix(name, argc));
  }

  bytes(source: Uint8Array, offset: number, length: number): void {
    this.#writer.bulk(source, offset, length);
  }

  integer(n: number): void {
    this.#writer.bulkInteger(n);
  }

  text(s: string): void {
    this.#writer.bulkLatin1(s);
  }

  beginTransaction(): void {}

  endTransaction(): void {}

  #put(bytes: Uint8Array): void {
    this.#writer.raw(bytes, 0, bytes.length);
  }
}
