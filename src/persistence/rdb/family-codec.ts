/** The values of families (src/families) in RDB files and payloads. The RDB type, the module id and the end mark are handled here. */
import type { Sha1Digest } from '../../base/sha1-digest.ts';
import { familyTypes, type NumberedType } from '../../keyspace/family-types.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { ValueKind } from '../../keyspace/value-kind.ts';
import { expectFormat } from './bad-format.ts';
import { moduleId, moduleName, moduleVersion } from './module-data.ts';
import { ModuleReader, ModuleWriter } from './module-items.ts';
import type { RdbReader } from './rdb-reader.ts';
import { RdbType, typeByte } from './rdb-types.ts';
import type { TypeCodec } from './type-codec.ts';

/**
 * The values of one type of a family. A value whose `length` is 0 counts as no value, so a type that may be empty answers at
 * least 1. The encoding bits of the entry hold the subtype and are not the kind's to use.
 */
export interface FamilyKind extends ValueKind {
  /** Returns the version of the encoding that `write` uses for a value, if that is not always the type's `written`. */
  version?(entry: number): number;
  write(writer: ModuleWriter, entry: number): void;
  /** Gives a prepared entry its value. Throws BadFormatError or ArenaFullError; what the entry has by then is freed with `free`. */
  read(reader: ModuleReader, entry: number): void;
  /** Adds the contents to DEBUG DIGEST. Equal values have equal digests, whatever their history and layout. */
  digest(digest: Sha1Digest, entry: number): void;
}

export const familyCodecs: readonly TypeCodec[] = familyTypes.map(codecOf);

export function familyKind(keyspace: Keyspace, type: number): FamilyKind {
  return keyspace.kindOfType(type) as FamilyKind;
}

/** Returns the codec that reads values with this module id, if there is one. */
export function codecOfModule(id: bigint): TypeCodec | undefined {
  const [name, version] = [moduleName(id), moduleVersion(id)];
  return familyCodecs[familyTypes.findIndex(({ facts }) =>
    'versions' in facts && facts.name === name && version >= facts.versions.oldest && version <= facts.versions.newest)];
}

/** Returns the codec for the module id that comes next, which is left unread. */
export function codecOfNextModule(reader: RdbReader): TypeCodec | undefined {
  const { pos } = reader;
  const id = reader.count64();
  reader.pos = pos;
  return codecOfModule(id);
}

function codecOf({ type, facts }: NumberedType): TypeCodec {
  if ('rdbType' in facts) {
    return {
      type,
      rdbTypes: [facts.rdbType],
      write(writer, keyspace, entry) {
        writer.byte(typeByte(facts.rdbType, writer.dialect === 'valkey'));
        familyKind(keyspace, type).write(new ModuleWriter(writer), entry);
      },
      read: (reader, _, keyspace, entry) => familyKind(keyspace, type).read(new ModuleReader(reader, 0), entry),
    };
  }
  const id = moduleId(facts.name, facts.versions.written);
  return {
    type,
    rdbTypes: [],
    write(writer, keyspace, entry) {
      const kind = familyKind(keyspace, type);
      writer.byte(RdbType.module);
      writer.count64(kind.version === undefined ? id : moduleId(facts.name, kind.version(entry)));
      kind.write(new ModuleWriter(writer), entry);
      writer.count(0);
    },
    read(reader, _, keyspace, entry) {
      familyKind(keyspace, type).read(new ModuleReader(reader, moduleVersion(reader.count64())), entry);
      expectFormat(reader.byte() === 0, 'the value of a module ends behind its items');
    },
  };
}
