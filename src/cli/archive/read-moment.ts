/** Reads the keys, functions and indexes of one moment, from one line after the other. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type Moment, Part, type Share } from '../../archive/moment.ts';
import { FileWindow } from '../../persistence/file-window.ts';
import { diskFiles } from '../../persistence/files.ts';
import { RdbFile, type RdbKey, type RdbKeyName } from '../../persistence/rdb/rdb-file.ts';
import { Glob } from '../../structures/glob.ts';
import { slotOfName } from '../cluster/backup-files.ts';
import { indexesOf, isDictionary } from '../move/indexes.ts';
import type { Place } from './requests.ts';
import { withPoint } from './scratch-server.ts';

export interface Sink {
  /** Whether payloads need their checksum. */
  readonly isSealed: boolean;
  /** Takes what is no key. It is called before a line's keys, and with each library and index once. */
  define(functions: readonly Uint8Array[], definitions: RdbFile['definitions']): Promise<void> | void;
  /** Returns a promise if the reader has to wait. */
  add(key: RdbKey): Promise<void> | undefined;
}

export interface Reading {
  readonly place: Place;
  readonly moment: Moment;
  readonly pattern: string | undefined;
  readonly sink: Sink;
  readonly signal: AbortSignal;
}

export interface Counts {
  /** The keys that were there at the moment, and those of them that have expired since. */
  keys: number;
  expiredSince: number;
  functions: number;
  indexes: number;
}

const keysPerTurn = 10_000;

export async function readMoment(reading: Reading): Promise<Counts> {
  const reader = new MomentReader(reading);
  for (const share of reading.moment.shares) await withPoint(reading.place, share, reading.signal, (path) => reader.read(share, path));
  return await reader.end();
}

class MomentReader {
  readonly #reading: Reading;
  readonly #counts: Counts = { keys: 0, expiredSince: 0, functions: 0, indexes: 0 };
  readonly #glob: Glob | undefined;
  readonly #libraries = new Set<string>();
  /** Of slots that were moving: the names of the keys that their owners had, and the keys of the destinations. */
  readonly #leaving = new Set<string>();
  readonly #arriving: RdbKey[] = [];
  readonly #nowMs = Date.now();

  constructor(reading: Reading) {
    this.#reading = reading;
    this.#glob = reading.pattern === undefined ? undefined : new Glob().of(Buffer.from(reading.pattern, 'latin1'));
  }

  async read(share: Share, path: string): Promise<void> {
    const { moment, sink, signal } = this.#reading;
    const window = new FileWindow(diskFiles, path);
    const file = new RdbFile(window, 'dump');
    const isWanted = (name: RdbKeyName): boolean =>
      (name.expiresAt === 0n || name.expiresAt >= moment.atMs) && share.parts[slotOfName(name)] !== Part.nothing && this.#glob?.matches(name.key) !== false;
    try {
      let key = file.next(isWanted, sink.isSealed);
      if (this.#glob === undefined) await this.#define(file, share === moment.shares[0]);
      for (let count = 1; key !== undefined; key = file.next(isWanted, sink.isSealed), count++) {
        const part = share.parts[slotOfName(key)];
        if (part === Part.leaving) this.#leaving.add(nameOf(key));
        const waiting = part === Part.arriving ? void this.#arriving.push(key) : this.#add(key);
        if (waiting !== undefined) await waiting;
        if (count % keysPerTurn === 0) await nextTurn(undefined, { signal });
      }
    } finally {
      window.close();
    }
  }

  async end(): Promise<Counts> {
    for (const key of this.#arriving) {
      if (!this.#leaving.has(nameOf(key))) await this.#add(key);
      this.#leaving.add(nameOf(key));
    }
    return this.#counts;
  }

  /** All shards of a cluster have the same indexes, but each has its own functions. */
  async #define(file: RdbFile, isFirst: boolean): Promise<void> {
    const functions = file.functions.filter((source) => !this.#libraries.has(libraryName(source)));
    const definitions = isFirst ? file.definitions : [];
    for (const source of functions) this.#libraries.add(libraryName(source));
    this.#counts.functions += functions.length;
    this.#counts.indexes += indexesOf(definitions).filter((index) => !isDictionary(index)).length;
    await this.#reading.sink.define(functions, definitions);
  }

  #add(key: RdbKey): Promise<void> | undefined {
    this.#counts.keys++;
    if (key.expiresAt !== 0n && key.expiresAt <= this.#nowMs) this.#counts.expiredSince++;
    return this.#reading.sink.add(key);
  }
}

function nameOf({ key }: RdbKeyName): string {
  return Buffer.from(key).toString('latin1');
}

function libraryName(source: Uint8Array): string {
  return /\sname=["']?(\w+)/i.exec(Buffer.from(source).toString('latin1'))?.[1] ?? '';
}
