/** Writes a restore as an RDB file, which has its name only once it is whole and on the disk. */
import { closeSync, openSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { renameFile, syncFile } from '../../base/durable-file.ts';
import { Crc64 } from '../../persistence/rdb/crc64.ts';
import { writeDefinitions } from '../../persistence/rdb/index-definitions.ts';
import { activeTimesFact, blessedFact, Opcode, type RdbFile, type RdbKey } from '../../persistence/rdb/rdb-file.ts';
import { RdbReader } from '../../persistence/rdb/rdb-reader.ts';
import { RdbType, rdbTypeOf, typeByte, valkeyVersionMin } from '../../persistence/rdb/rdb-types.ts';
import { RdbWriter } from '../../persistence/rdb/rdb-writer.ts';
import { settingsFact } from '../../persistence/rdb/saved-settings.ts';
import { skipParts, valueShapes } from '../../persistence/rdb/value-shapes.ts';
import { reasonOf } from '../reason.ts';
import { CommandError } from '../usage.ts';
import type { Sink } from './read-moment.ts';

const blockBytes = 2 ** 20;
/** A payload is a type, a value, and so many bytes of version and checksum. */
const footerBytes = 10;
const blessedName = Buffer.from(blessedFact);
const activeTimesName = Buffer.from(activeTimesFact);

/** Returns where the value of a payload ends. The times of its consumers may follow a stream's. */
function valueEndOf(payload: Buffer): number {
  if (payload[0] !== RdbType.streamListpacks2) return payload.length - footerBytes;
  const reader = new RdbReader(payload, 1, payload.length - 1 - footerBytes, true);
  skipParts(reader, valueShapes.get(RdbType.streamListpacks2)!);
  return reader.pos;
}

export class FileSink implements Sink {
  readonly isSealed = false;
  byteCount = 0;
  readonly #path: string;
  readonly #temporary: string;
  readonly #descriptor: number;
  readonly #out = new RdbWriter();
  readonly #checksum = new Crc64();
  #db = -1;

  /** Throws CommandError. */
  constructor(path: string, replaces: boolean, settings = '') {
    this.#path = path;
    this.#temporary = `${path}.part-${process.pid}`;
    const found = this.#attempt(() => statSync(path, { throwIfNoEntry: false }));
    if (found?.isFile() === false) throw new CommandError(`cannot write ${path}: it is no regular file`);
    if (found !== undefined && !replaces) throw new CommandError(`${path} is there already: --replace overwrites it`);
    this.#descriptor = this.#attempt(() => openSync(this.#temporary, 'w', 0o600));
    this.#out.raw(Buffer.from('REDIS0010'), 0, 9);
    if (settings === '') return;
    this.#out.byte(Opcode.auxiliary);
    for (const bytes of [Buffer.from(settingsFact), Buffer.from(settings)]) this.#out.blob(bytes, 0, bytes.length);
  }

  define(functions: readonly Uint8Array[], definitions: RdbFile['definitions']): void {
    const out = this.#out;
    for (const source of functions) {
      out.byte(Opcode.functions);
      out.blob(source, 0, source.length);
    }
    if (definitions.length > 0) writeDefinitions(out, Opcode.moduleData, definitions);
  }

  add({ db, key, expiresAt, isBlessed, payload }: RdbKey): undefined {
    const out = this.#out;
    if (db !== this.#db) {
      out.byte(Opcode.database);
      out.count(this.#db = db);
    }
    if (isBlessed) {
      out.byte(Opcode.auxiliary);
      out.blob(blessedName, 0, blessedName.length);
      out.count(0);
    }
    const end = valueEndOf(payload);
    if (end < payload.length - footerBytes) {
      out.byte(Opcode.auxiliary);
      out.blob(activeTimesName, 0, activeTimesName.length);
      out.blob(payload, end, payload.length - footerBytes - end);
    }
    if (expiresAt !== 0n) {
      out.byte(Opcode.expiryMs);
      out.int64(expiresAt);
    }
    // A payload of Valkey's, such as a path hash, has another type number in a file of Redis's.
    const isValkey = payload.readUInt16LE(payload.length - footerBytes) >= valkeyVersionMin;
    out.byte(typeByte(rdbTypeOf(payload[0]!, isValkey), false));
    out.blob(key, 0, key.length);
    if (payload.length < blockBytes) out.raw(payload, 1, end - 1);
    if (payload.length >= blockBytes || out.length >= blockBytes) this.#flush();
    if (payload.length >= blockBytes) this.#write(payload.subarray(1, end));
  }

  async commit(): Promise<void> {
    this.#out.byte(Opcode.end);
    this.#flush();
    const { low, high } = this.#checksum;
    this.#out.int64((BigInt(high) << 32n) | BigInt(low >>> 0));
    this.#flush();
    try {
      await syncFile(this.#temporary);
      await renameFile(this.#temporary, this.#path);
    } catch (error) {
      throw new CommandError(`cannot write ${this.#path}: ${reasonOf(error)}`, { cause: error });
    }
  }

  close(): void {
    closeSync(this.#descriptor);
    rmSync(this.#temporary, { force: true });
  }

  #flush(): void {
    this.#write(this.#out.view());
    this.#out.length = 0;
  }

  #write(bytes: Buffer): void {
    this.#checksum.update(bytes, 0, bytes.length);
    this.byteCount += bytes.length;
    this.#attempt(() => writeFileSync(this.#descriptor, bytes));
  }

  #attempt<T>(action: () => T): T {
    try {
      return action();
    } catch (error) {
      throw new CommandError(`cannot write ${this.#path}: ${reasonOf(error)}`, { cause: error });
    }
  }
}
