/**
 * The effects of a command that only reads, over several shards: the removal of what it finds expired. Each goes into the log of its key's
 * shard alone. They must not be a transaction, since recovery drops all that follows a transaction which some log lacks, and other
 * replies do not wait until a read is in the logs.
 */
import type { ChangedKey } from './changed-key.ts';
import { noEffects } from './effects.ts';
import type { Effects } from './effects.ts';
import type { KeyEvent } from './key-events.ts';

export class SeparateEffects implements Effects {
  readonly #logs: readonly Effects[];
  /** The log of the key that has changed last. */
  #log: Effects = noEffects;

  /** `logs` are those of all shards, in order. */
  constructor(logs: readonly Effects[]) {
    this.#logs = logs;
  }

  get enabled(): boolean {
    return true;
  }

  change(_: KeyEvent, { slot }: ChangedKey): void {
    this.#log = this.#logs[slot % this.#logs.length]!;
  }

  changeDatabases(): void {}

  command(db: number, name: string, argc: number): void {
    this.#log.command(db, name, argc);
  }

  bytes(source: Uint8Array, offset: number, length: number): void {
    this.#log.bytes(source, offset, length);
  }

  integer(n: number): void {
    this.#log.integer(n);
  }

  text(s: string): void {
    this.#log.text(s);
  }

  beginTransaction(): void {}

  endTransaction(): void {}
}
