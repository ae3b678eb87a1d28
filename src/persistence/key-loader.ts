/** Reads the keys of a file in RDB format, some at a time, and hands each on. */
import { loadStepBytes } from '../base/capacities.ts';
import { keySlot } from '../base/crc16.ts';
import { shrinkRing } from '../base/system-memory.ts';
import type { FileWindow } from './file-window.ts';
import { FoundKey } from './rdb/found-key.ts';
import type { RdbFile, RdbKeyName } from './rdb/rdb-file.ts';

export interface KeyTarget {
  /** Takes a key, which is valid during the call. */
  put(found: FoundKey): void;
}

/** A payload of more bytes has pages of its own, which are given back at once: a thread that only loads may not collect garbage for long. */
const largePayloadBytes = 2 ** 20;

export class KeyLoader {
  expiredCount = 0;
  readonly #file: RdbFile;
  readonly #window: FileWindow;
  readonly #target: KeyTarget;
  readonly #nowMs: number;
  readonly #found = new FoundKey();

  /** `window` is the one through which `file` reads. Keys that expire before `nowMs` are left out. */
  constructor(file: RdbFile, window: FileWindow, target: KeyTarget, nowMs = 0) {
    this.#file = file;
    this.#window = window;
    this.#target = target;
    this.#nowMs = nowMs;
  }

  /** Returns false at the end of the keys. Throws PersistenceError. */
  step(): boolean {
    const found = this.#found;
    for (const endOffset = this.#window.offset + loadStepBytes; this.#window.offset < endOffset;) {
      if (!this.#file.nextPlain(found)) return this.#loadOther();
      if (this.#isAlive(found.expiresAt)) this.#handOn();
    }
    return true;
  }

  #loadOther(): boolean {
    const key = this.#file.next(({ expiresAt }: RdbKeyName) => this.#isAlive(Number(expiresAt)), false);
    if (key === undefined) return false;
    this.#found.take(key);
    this.#handOn();
    if (key.payload.length > largePayloadBytes) shrinkRing(key.payload);
    return true;
  }

  /** Where the data has a place in replication, its servers remove expired keys together: the primary tells the others. */
  #isAlive(expiresAt: number | bigint): boolean {
    if (expiresAt === 0 || expiresAt >= this.#nowMs || 'repl-stream-db' in this.#file.facts) return true;
    this.expiredCount++;
    return false;
  }

  #handOn(): void {
    const found = this.#found;
    found.db = this.#file.db;
    found.slot = keySlot(found.key, found.keyAt, found.keyBytes);
    found.offset = this.#window.offset;
    this.#target.put(found);
  }
}
