/**
 * Reads the keys of an RDB file, or of the part in this format that an append-only file begins with:
 *
 *   REDIS or VALKEY and a version      9 bytes
 *   records                            a type and what belongs to it; a key with its value, or something about what follows
 *   255 and a CRC-64 of all before     8 bytes, little-endian; 0: none was made
 *
 * Values are not understood here. The reader only finds where one ends, so that it can be handed on as a payload of RESTORE.
 */
import { quoteWord } from '../../base/words.ts';
import type { StoredDefinition } from '../../channel/definition-store.ts';
import type { FileWindow } from '../file-window.ts';
import { heldValueBytesMax, type ValueInFile } from '../value-in-file.ts';
import { Crc64 } from './crc64.ts';
import { codecOfModule } from './family-codec.ts';
import type { BadFormatError } from './bad-format.ts';
import { HashTemplateReferences, PACKED_REFERENCE, STRINGS_REFERENCE } from './hash-template-references.ts';
import { isDefinitionsId, isDefinitionsName, readDefinitions, versionFact } from './index-definitions.ts';
import { LeftOut } from './left-out.ts';
import { settingsFact } from './saved-settings.ts';
import {
  moduleIdBytes, moduleName, moduleVersion, readModuleId, skipAuxiliaryData, skipKeyMetadata, skipModuleData,
} from './module-data.ts';
import { type RdbOrigin, type RdbPlace, RdbScanner, unsupportedAt } from './rdb-scanner.ts';
import {
  payloadVersion, RdbType, rdbTypeOf, typeByte, valkeyEnvelope, valkeyTypes, versionOfRedis, versionOfValkey,
} from './rdb-types.ts';
import { valueShapes } from './value-shapes.ts';

const HEADER_BYTES = 9;
const CHECKSUM_BYTES = 8;
/** The mark before a number of 8 bytes. */
const LONG_COUNT = 0x81;
/** The length of the version and the checksum that end a payload. */
const FOOTER_BYTES = 10;
/**
 * The newest version that is read, which is Valkey 9's. Versions of Redis are lower; each of their types is known or refused by
 * itself.
 */
const VERSION_MAX = 82;
/** How the files of programs begin with which people compress snapshots. */
const compressors = {
  gzip: '\u001F\u008B', zstd: '(\u00B5/\u00FD', lz4: '\u0004"M\u0018', xz: '\u00FD7zXZ', bzip2: 'BZh',
  zip: 'PK\u0003\u0004',
};
/** The key metadata in which Redis's search module keeps its own numbers of documents. Indexes are built anew here. */
const documentIds = 'D-ID';
/**
 * The first bytes of records that are no keys. `hashTemplate` and `keyMetadata` are Redis's; `command` and `slotImport` are Valkey's
 * and have the same numbers. New ones are numbered downwards, and `lowest` leaves room for them.
 */
export const Opcode = {
  lowest: 192, neverEvicted: 241, hashTemplate: 242, command: 242, keyMetadata: 243, slotImport: 243, slotInfo: 244,
  functions: 245, earlyFunctions: 246, moduleData: 247, idle: 248, frequency: 249,
  auxiliary: 250, sizes: 251, expiryMs: 252, expirySeconds: 253, database: 254, end: 255,
} as const;
const unsealed = { low: 0, high: 0 };
const keyShownBytesMax = 128;

export interface RdbKeyName {
  readonly db: number;
  readonly key: Uint8Array;
  /** Milliseconds since 1970; 0 for none. */
  readonly expiresAt: bigint;
}

/** How long ago a key was used, and how often (access-clock.ts), as far as the file tells. */
export interface KeyUse {
  readonly idleSeconds: number | undefined;
  readonly frequency: number | undefined;
}

/**
 * The name of the fact that stands before each blessed key. Redis 8.12 has an opcode for that, which all other servers take for damage; they
 * pass over facts that they do not know.
 */
export const blessedFact = 'tessera-no-evict';
/** The fact before a stream that has what a payload has behind its value (active-times.ts). */
export const activeTimesFact = 'tessera-active-times';
/** The fact in which a Valkey tells its replica which slots it moves key by key. */
export const openSlotsFact = 'cluster-slot-states';

export interface RdbKey extends RdbKeyName, KeyUse {
  /** Eviction passes over the key. */
  readonly isBlessed: boolean;
  /** The value as DUMP gives it. */
  readonly payload: Buffer;
  /** Given for a value that was left in the file. The payload then has only the type and the version. */
  readonly inFile?: ValueInFile | undefined;
}

/** Another way out than to delete keys. */
const skipAdvice = '. Or set skip-unreadable-keys to yes, and the rest is loaded without them';

export class RdbFile {
  readonly leftOut: LeftOut;
  /**
   * Whether `next` has ended at a command, which the window is at. Valkey puts commands between the keys of a data set that changes
   * while it is sent. Whoever reads the command can go on with `next`.
   */
  isAtCommand = false;
  /** Whether large values stay in the file, for a reader that stores them. */
  leavesLargeValues = false;
  readonly #window: FileWindow;
  readonly #scanner: RdbScanner;
  readonly #checksum = new Crc64();
  readonly #templates = new HashTemplateReferences();
  #version = 0;
  #isValkey = false;
  #db = 0;
  #expiresAt = 0n;
  /** How much the next key is used, as far as records before it tell. */
  #idleSeconds: number | undefined;
  #frequency: number | undefined;
  #isBlessed = false;
  #activeTimes: Uint8Array | undefined;
  /** The sources of the libraries met so far. */
  readonly functions: Uint8Array[] = [];
  /** The definitions of indexes met so far. */
  readonly definitions: StoredDefinition[] = [];
  definitionsVersion = '';
  /** What the file has said so far of its place in replication (replication/place.ts), and when it was written. */
  readonly facts: Record<string, string> = {};
  #isOver = false;
  #isSealed = true;
  readonly #addToChecksum = (bytes: Uint8Array, offset: number, length: number): void => void this.#checksum.update(bytes, offset, length);

  /** `window` is at the beginning of the file; after the last key it is behind the part in this format. */
  constructor(window: FileWindow, origin: RdbOrigin, leftOut = new LeftOut()) {
    this.leftOut = leftOut;
    this.#window = window;
    this.#scanner = new RdbScanner(window, origin);
  }

  /** Returns the next key that is wanted, or undefined at the end and at a command. Its payload has a checksum if `isSealed`. Throws PersistenceError. */
  next(isWanted: (name: RdbKeyName) => boolean = () => true, isSealed = true): RdbKey | undefined {
    this.#isSealed = isSealed;
    this.isAtCommand = false;
    if (this.#isOver) return undefined;
    this.#window.onPassed = this.#addToChecksum;
    try {
      if (this.#version === 0) this.#readHeader();
      for (;;) {
        const type = this.#beginRecord();
        if (type === Opcode.end) return this.#end();
        if (type === Opcode.command && this.#isValkey) return this.#stopAtCommand();
        if (type >= Opcode.lowest) {
          this.#readNote(type);
          continue;
        }
        const key = this.#readKey(type, isWanted);
        this.#idleSeconds = undefined;
        this.#frequency = undefined;
        this.#isBlessed = false;
        this.#activeTimes = undefined;
        if (key !== undefined) return key;
      }
    } catch (error) {
      throw this.#scanner.explain(error);
    } finally {
      this.#window.onPassed = undefined;
    }
  }

  /** Passes the next record if `found` can read it (found-key.ts). Otherwise it returns false, and the record is left to `next`. */
  nextPlain(found: { readonly end: number; find(bytes: Uint8Array, at: number, limit: number, isValkey: boolean): boolean }): boolean {
    const window = this.#window;
    if (this.#version === 0 || this.#isOver || this.#expiresAt !== 0n || this.#idleSeconds !== undefined || this.#frequency !== undefined || this.#isBlessed) {
      return false;
    }
    if (this.#activeTimes !== undefined) return false;
    if (!found.find(window.bytes, window.at, window.at + window.bytesAhead, this.#isValkey)) return false;
    window.at = found.end;
    return true;
  }

  /** The database of the key last read. */
  get db(): number {
    return this.#db;
  }

  #readHeader(): void {
    const window = this.#window;
    window.skip(HEADER_BYTES);
    const text = Buffer.from(window.bytes.buffer, window.itemStart, HEADER_BYTES).toString('latin1');
    const match = /^(REDIS|VALKEY)(\d+)$/.exec(text);
    const [compressor] = Object.entries(compressors).find(([, magic]) => text.startsWith(magic)) ?? [];
    if (compressor !== undefined) throw this.#scanner.compressed(compressor);
    if (text.startsWith(valkeyEnvelope)) {
      throw this.#scanner.unsupported('it is compressed as a whole', 'set rdbcompression to yes');
    }
    if (match === null) throw this.#scanner.damaged('it does not begin with REDIS or VALKEY and a version');
    this.#isValkey = match[1] === 'VALKEY';
    this.#version = Number(match[2]);
    if (this.#version < 1 || this.#version > VERSION_MAX) throw this.#scanner.unknown(`it has version ${this.#version} of the format, which is not known here`);
    this.#scanner.isNewer = this.#version > (this.#isValkey ? versionOfValkey : versionOfRedis);
  }

  #beginRecord(): number {
    const window = this.#window;
    this.#checksum.update(window.bytes, window.itemStart, window.at - window.itemStart);
    window.itemStart = window.at;
    return window.byte();
  }

  /** Leaves the window behind the opcode, as if a record began there. */
  #stopAtCommand(): undefined {
    const window = this.#window;
    this.#checksum.update(window.bytes, window.itemStart, 1);
    window.itemStart = window.at;
    this.isAtCommand = true;
  }

  #readNote(opcode: number): void {
    const [scanner, window] = [this.#scanner, this.#window];
    switch (opcode) {
      case Opcode.database:
        this.#db = scanner.count();
        break;
      case Opcode.expiryMs:
        window.skip(8);
        this.#setExpiry(Buffer.from(window.bytes.buffer, window.at - 8, 8).readBigInt64LE());
        break;
      case Opcode.expirySeconds:
        window.skip(4);
        this.#setExpiry(BigInt(Buffer.from(window.bytes.buffer, window.at - 4, 4).readInt32LE()) * 1000n);
        break;
      case Opcode.auxiliary: return this.#readFact();
      case Opcode.sizes: return scanner.skip(['count', 'count']);
      case Opcode.slotInfo: return scanner.skip(['count', 'count', 'count']);
      case Opcode.idle:
        this.#idleSeconds = scanner.count();
        break;
      case Opcode.frequency:
        this.#frequency = window.byte();
        break;
      case Opcode.moduleData: return this.#readModuleData();
      case Opcode.functions:
        this.functions.push(scanner.string());
        break;
      case Opcode.earlyFunctions:
        throw scanner.unsupported('it holds functions as only previews of Redis 7.0 wrote them', 'remove them with FUNCTION FLUSH');
      default:
        if (opcode === Opcode.slotImport && this.#isValkey) {
          throw scanner.unsupported('it was made while slots came to its server', 'wait until that has all of them');
        }
        if (opcode === Opcode.hashTemplate) return this.#templates.define(scanner);
        if (opcode === Opcode.neverEvicted && !this.#isValkey) return void (this.#isBlessed = true);
        if (opcode === Opcode.keyMetadata) {
          for (const name of skipKeyMetadata(scanner)) if (name !== documentIds) this.#leaveOutModuleData(name);
          return;
        }
        throw scanner.unknown(`it holds something that is not known here (${opcode})`);
    }
  }

  #readModuleData(): void {
    const scanner = this.#scanner;
    const id = readModuleId(scanner);
    if (!isDefinitionsId(id)) {
      if (skipAuxiliaryData(scanner)) this.#leaveOutModuleData(describeModule(id));
      return;
    }
    const onLeftOut = (what: string): void => this.#leaveOutModuleData(`${moduleName(id)} (${what})`);
    this.definitions.push(...scanner.decode(scanner.copyWith(() => skipModuleData(scanner), 0, 0), (reader) => readDefinitions(reader, id, onLeftOut)));
  }

  #leaveOutModuleData(name: string): void {
    if (!this.leftOut.takesRest) {
      const reason = `it holds data of the module ${name}, which this version cannot read`;
      throw this.#scanner.unsupported(reason, 'delete that data or unload the module', skipAdvice);
    }
    this.leftOut.modules.add(name);
  }

  #readFact(): void {
    const scanner = this.#scanner;
    const name = Buffer.from(scanner.string()).toString('latin1');
    if (name === blessedFact) this.#isBlessed = true;
    const isKept = name.startsWith('repl-') || ['ctime', settingsFact, openSlotsFact].includes(name);
    if (isKept) this.facts[name] = Buffer.from(scanner.string()).toString('latin1');
    else if (name === activeTimesFact) this.#activeTimes = scanner.string();
    else if (name === versionFact) this.definitionsVersion = Buffer.from(scanner.string()).toString('latin1');
    else scanner.skip(['string']);
  }

  /** Sets the expiry of the next key. Times before 1970 become its first millisecond, since 0 would mean that there is none. */
  #setExpiry(atMs: bigint): void {
    this.#expiresAt = atMs < 1n ? 1n : atMs;
  }

  #readKey(type: number, isWanted: (name: RdbKeyName) => boolean): RdbKey | undefined {
    const scanner = this.#scanner;
    const name = { db: this.#db, key: scanner.string(), expiresAt: this.#expiresAt };
    this.#expiresAt = 0n;
    if (!this.#isValkey && (type === PACKED_REFERENCE || type === STRINGS_REFERENCE)) {
      const value = this.#templates.resolve(type, scanner);
      return isWanted(name) ? { ...name, ...this.#notes, payload: this.#sealed(Buffer.concat([value, Buffer.alloc(FOOTER_BYTES)])) } : undefined;
    }
    const rdbType = rdbTypeOf(type, this.#isValkey);
    if (rdbType === RdbType.module) return this.#readModuleValue(name, isWanted);
    const shape = valueShapes.get(rdbType);
    if (shape === undefined) throw scanner.unsupported(`${named(name)} has a type that this version does not know (${type})`, 'delete such keys');
    const { path, offset } = this.#window;
    scanner.skip(shape);
    if (!isWanted(name)) return undefined;
    const length = this.#window.offset - offset;
    const activeTimes = rdbType === RdbType.streamListpacks2 ? this.#activeTimes : undefined;
    const isLeft = this.leavesLargeValues && length > heldValueBytesMax;
    const inFile = isLeft ? { path, offset, length, form: 'value' as const, activeTimes } : undefined;
    const times = (isLeft ? undefined : activeTimes) ?? [];
    const payload = scanner.copyFrom(isLeft ? offset + length : offset, 1, times.length + FOOTER_BYTES);
    payload.set(times, payload.length - times.length - FOOTER_BYTES);
    payload[0] = typeByte(rdbType, rdbType >= valkeyTypes);
    return { ...name, ...this.#notes, inFile, payload: this.#sealed(payload, payloadVersion(rdbType, this.#version)) };
  }

  #readModuleValue(name: RdbKeyName, isWanted: (name: RdbKeyName) => boolean): RdbKey | undefined {
    const scanner = this.#scanner;
    const id = readModuleId(scanner);
    if (codecOfModule(id) === undefined) return this.#leaveOutModuleValue(id, name, isWanted);
    const payload = scanner.copyWith(() => skipModuleData(scanner), 1 + moduleIdBytes, FOOTER_BYTES);
    payload[0] = RdbType.module;
    payload[1] = LONG_COUNT;
    payload.writeBigUInt64BE(id, 2);
    return isWanted(name) ? { ...name, ...this.#notes, payload: this.#sealed(payload) } : undefined;
  }

  get #notes(): KeyUse & Pick<RdbKey, 'isBlessed'> {
    return { idleSeconds: this.#idleSeconds, frequency: this.#frequency, isBlessed: this.#isBlessed };
  }

  #leaveOutModuleValue(id: bigint, name: RdbKeyName, isWanted: (name: RdbKeyName) => boolean): undefined {
    const scanner = this.#scanner;
    const kind = `the type ${moduleName(id)} of a module`;
    if (!this.leftOut.takesRest) throw scanner.unsupported(`${named(name)} has ${kind}, which this version cannot read`, 'delete such keys', skipAdvice);
    skipModuleData(scanner);
    if (isWanted(name)) this.leftOut.noteKey(kind);
  }

  /** Fills in the end of a payload: the version, and a checksum where it is wanted. */
  #sealed(payload: Buffer, version = this.#version): Buffer {
    const end = payload.writeUInt16LE(version, payload.length - FOOTER_BYTES);
    const { low, high } = this.#isSealed ? new Crc64().update(payload, 0, end) : unsealed;
    payload.writeInt32LE(high, payload.writeInt32LE(low, end));
    return payload;
  }

  #end(): undefined {
    this.#isOver = true;
    const window = this.#window;
    const { low, high } = this.#checksum.update(window.bytes, window.itemStart, 1);
    if (this.#version < 5) return;
    window.skip(CHECKSUM_BYTES);
    const stated = Buffer.from(window.bytes.buffer, window.at - CHECKSUM_BYTES, CHECKSUM_BYTES);
    const isRight = (stated.readInt32LE(0) === low && stated.readInt32LE(4) === high) || stated.readBigInt64LE() === 0n;
    if (!isRight) throw this.#scanner.damaged('its checksum is wrong');
  }
}

/** Returns the error for a value that was handed out and is damaged. It names the key, and what to do with it. */
export function damagedValue({ message }: BadFormatError, name: Omit<RdbKeyName, 'expiresAt'>, place: RdbPlace): Error {
  return unsupportedAt(place, `the value of ${named(name)} is damaged (it breaks the rule that ${message})`, 'delete that key', skipAdvice);
}

/** The version matters only for a module whose other versions are read. */
function describeModule(id: bigint): string {
  return isDefinitionsName(moduleName(id)) ? `${moduleName(id)} in version ${moduleVersion(id)}` : moduleName(id);
}

function named({ db, key }: Omit<RdbKeyName, 'expiresAt'>): string {
  return `the key ${shown(key)} of database ${db}`;
}

/** Returns a key, or its beginning, as an operator would type it. */
function shown(key: Uint8Array): string {
  return quoteWord(Buffer.from(key.subarray(0, keyShownBytesMax)).toString());
}
