/**
 * Reads an append-only file that begins with keys in RDB format, as bases do unless aof-use-rdb-preamble is no. Each key comes as
 * a command that makes it, unless a `keyLoader` has taken them; after the keys come the commands that follow in the file.
 * Commands between the keys, as Valkey writes them, come in their places.
 */
import { AofReader, type Item } from './aof-reader.ts';
import type { Files } from './files.ts';
import { KeyLoader, type KeyTarget } from './key-loader.ts';
import { FoundKey } from './rdb/found-key.ts';
import { commandsOfDefinitions } from './rdb/index-definitions.ts';
import type { LeftOut } from './rdb/left-out.ts';
import { RdbFile, type RdbKey } from './rdb/rdb-file.ts';
import { valkeyEnvelope } from './rdb/rdb-types.ts';
import { useWords } from './use-words.ts';

export interface RdbAofOptions {
  readonly leftOut: LeftOut;
  readonly chunkBytes?: number | undefined;
}

const framing = ['SELECT', 'MULTI', 'EXEC'];

export class RdbAofReader extends AofReader {
  readonly #keys: RdbFile;
  #isPastKeys = false;
  /** The command that was last made of a key, as it would stand in the file. It is undefined while a command comes from the file. */
  #made: Buffer | undefined = Buffer.alloc(0);
  #toldFunctions = 0;
  /** The commands that are still to make the file's indexes. */
  readonly #definitionCommands: (readonly string[])[] = [];
  /** A key that has been read, but has to wait until its database is selected or functions are loaded. */
  #held: RdbKey | undefined;
  /** A key that was made by the command before, and is still to be blessed. */
  #unblessed: Uint8Array | undefined;
  #db = 0;

  constructor(files: Files, path: string, { leftOut, chunkBytes }: RdbAofOptions) {
    super(files, path, chunkBytes);
    this.#keys = new RdbFile(this.window, 'log', leftOut);
    this.#keys.leavesLargeValues = true;
  }

  static begins(reader: AofReader): boolean {
    return ['REDIS', 'VALKEY', valkeyEnvelope].some((magic) => reader.startsWith(magic));
  }

  keyLoader(target: KeyTarget): KeyLoader {
    return new KeyLoader(this.#keys, this.window, target);
  }

  get facts(): Readonly<Record<string, string>> {
    return this.#keys.facts;
  }

  override get bytes(): Uint8Array {
    return this.#made ?? super.bytes;
  }

  override get item(): Uint8Array {
    return this.#made ?? super.item;
  }

  override next(): Item {
    if (this.#isPastKeys) return super.next();
    this.itemOffset = this.offset;
    this.largeKey = undefined;
    if (this.#unblessed !== undefined) {
      const key = this.#unblessed;
      this.#unblessed = undefined;
      return this.#make('BLESS', 'SET', key, 'NO-EVICT');
    }
    const found = this.#held ?? (this.#keys.isAtCommand && this.#made !== undefined ? undefined : this.#keys.next());
    if (this.#toldFunctions < this.#keys.functions.length) {
      this.#held = found;
      return this.#make('FUNCTION', 'LOAD', 'REPLACE', this.#keys.functions[this.#toldFunctions++]!);
    }
    if (this.#keys.definitions.length > 0 || this.#keys.definitionsVersion !== '') {
      this.#definitionCommands.push(...commandsOfDefinitions(this.#keys.definitions.splice(0), this.#keys.definitionsVersion));
      this.#keys.definitionsVersion = '';
    }
    if (this.#definitionCommands.length > 0) {
      this.#held = found;
      return this.#make(...this.#definitionCommands.shift()!.map((word) => Buffer.from(word, 'latin1')));
    }
    const db = found?.db ?? (this.#keys.isAtCommand ? this.#keys.db : 0);
    if (db !== this.#db) {
      this.#held = found;
      this.#db = db;
      return this.#make('SELECT', String(db));
    }
    this.#held = undefined;
    if (found?.isBlessed === true) this.#unblessed = found.key;
    if (found?.inFile !== undefined) {
      (this.largeKey = new FoundKey()).take(found);
      return this.#make('');
    }
    if (found !== undefined) return this.#make('RESTORE', found.key, String(found.expiresAt), found.payload, 'REPLACE', 'ABSTTL', ...useWords(found));
    this.#made = undefined;
    this.#isPastKeys = !this.#keys.isAtCommand;
    const item = super.next();
    // Keys name their databases themselves, and nobody sees half of a transaction while data is loaded.
    return this.#isPastKeys || !framing.some((word) => this.argumentIs(0, word)) ? item : this.next();
  }

  #make(...words: readonly (string | Uint8Array)[]): Item {
    const parts = [Buffer.from(`*${words.length}\r\n`)];
    let at = parts[0]!.length;
    if (this.index.length < words.length * 2) this.index = new Int32Array(words.length * 2);
    for (const [i, word] of words.entries()) {
      const bytes = Buffer.from(word as Uint8Array);
      const head = Buffer.from(`$${bytes.length}\r\n`);
      this.index[i * 2] = at + head.length;
      this.index[i * 2 + 1] = bytes.length;
      parts.push(head, bytes, Buffer.from('\r\n'));
      at += head.length + bytes.length + 2;
    }
    this.argc = words.length;
    this.#made = Buffer.concat(parts);
    return 'command';
  }
}
