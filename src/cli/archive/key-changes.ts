/** Finds the commands of a replication stream that concern one key. */
import { keySlot } from '../../base/crc16.ts';
import { findKeys, KeyList } from '../../commands/table/keys.ts';
import { fullNames, rows } from '../../commands/table/table.ts';
import { Request } from '../../protocol/request.ts';
import { RespReader, type Value } from '../move/resp-reader.ts';

export interface KeyChange {
  readonly kind: 'written' | 'expiry' | 'deleted' | 'flushed' | 'swapped';
  readonly command: string;
  /** Null for all databases. */
  readonly db: number | null;
}

const idByName = new Map(fullNames.map((name, id) => [name, id]));
const removals: ReadonlySet<string> = new Set(['del', 'unlink', 'getdel']);
const moves: ReadonlySet<string> = new Set(['rename', 'renamenx', 'move']);
const ofExpiry: ReadonlySet<string> = new Set(['pexpireat', 'persist']);

export class KeyChanges {
  readonly slot: number;
  readonly #key: string;
  readonly #reader = new RespReader((command) => this.#take(command as readonly Value[]));
  readonly #found: KeyChange[] = [];
  #db = 0;

  /** The key has one character for each byte. */
  constructor(key: string) {
    this.#key = key;
    this.slot = keySlot(Buffer.from(key, 'latin1'), 0, key.length);
  }

  read(bytes: Uint8Array): void {
    this.#reader.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
  }

  /** Returns the changes since the last call. */
  take(): KeyChange[] {
    return this.#found.splice(0);
  }

  #take(words: readonly Value[]): void {
    const name = (words[0] as string).toLowerCase();
    if (name === 'select') this.#db = Number(words[1]);
    else if (name === 'flushall') this.#add('flushed', name, null);
    else if (name === 'flushdb') this.#add('flushed', name, this.#db);
    else if (name === 'swapdb') for (const db of words.slice(1)) this.#add('swapped', name, Number(db));
    else if (words.includes(this.#key, 1)) this.#takeKeyed(name, words.map((word) => (typeof word === 'string' ? word : '')));
  }

  /** The name may also be that of a field or a channel, or a value. */
  #takeKeyed(name: string, words: readonly string[]): void {
    const id = idByName.get(`${name}|${words[1]!.toLowerCase()}`) ?? idByName.get(name);
    if (id === undefined) return;
    const keys = new KeyList();
    findKeys(Request.of(id, words.map((word) => Buffer.from(word, 'latin1'))), keys);
    for (let i = 0; i < keys.length; i++) {
      const flags = rows[id]!.keys[keys.specOf(i)]?.flags ?? [];
      if (words[keys.at(i)] !== this.#key || flags.includes('RO') || flags.includes('not_key')) continue;
      if (removals.has(name) || (moves.has(name) && i === 0)) this.#add('deleted', name, this.#db);
      else if (name === 'copy' && words[3]?.toLowerCase() === 'db') this.#add('written', name, Number(words[4]));
      else this.#add(ofExpiry.has(name) ? 'expiry' : 'written', name, this.#db);
      if (name === 'move') this.#add('written', name, Number(words[2]));
    }
  }

  #add(kind: KeyChange['kind'], name: string, db: number | null): void {
    this.#found.push({ kind, command: name.toUpperCase(), db });
  }
}
