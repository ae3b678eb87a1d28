/** The definitions of indexes in files: as a module's data beside the keys in RDB files, and as commands in append-only files. */
import type { StoredDefinition } from '../../channel/definition-store.ts';
import type { Effects } from '../../effects/effects.ts';
import { indexFacts, loadIndexCode } from '../../keyspace/family-types.ts';
import { moduleId, moduleName, moduleVersion } from './module-data.ts';
import { ModuleReader, ModuleWriter } from './module-items.ts';
import type { RdbReader } from './rdb-reader.ts';
import type { RdbWriter } from './rdb-writer.ts';

/** The part of a family's code that files need. */
export interface DefinitionCodec {
  /** Calls `begin` for the data of each module id. */
  write(definitions: readonly StoredDefinition[], begin: (name: string, version: number, fill: (writer: ModuleWriter) => void) => void): void;
  /** Returns definitions with the id 0. `onLeftOut` is told what cannot be taken over. Throws BadFormatError. */
  read(name: string, reader: ModuleReader, onLeftOut: (what: string) => void): StoredDefinition[];
  /** Returns the commands that make a definition again. */
  commandsOf(definition: StoredDefinition): (readonly string[])[];
  versionCommand(version: string): readonly string[];
}

/** The auxiliary field with the version of the definitions. Redis passes over it. */
export const versionFact = 'tessera-indexes-version';

/** A module's record is marked as one from before or from behind the keys. Redis goes by the mark, wherever the record stands. */
const [beforeKeys, behindKeys] = [1, 2];

export function isDefinitionsName(name: string): boolean {
  return name === indexFacts?.name || name === indexFacts?.dictionaries.name;
}

export function isDefinitionsId(id: bigint): boolean {
  const version = moduleVersion(id);
  return [indexFacts, indexFacts?.dictionaries].some((facts) => moduleName(id) === facts?.name && version >= facts.versions.oldest && version <= facts.versions.newest);
}

/** Whether an effect changes definitions. Each shard's log has it, and the first one's is replayed. */
export function isDefinitionEffect(name: string): boolean {
  return indexFacts?.effects.includes(name) === true;
}

/**
 * Writes data of modules, each behind `opcode`. Dictionaries have two records in Redis: an empty one, and one that is marked as behind the keys.
 * Earlier releases of Tessera read them only from the first. Its replicas ask for Valkey's dialect, which no Redis reads, so that has them there.
 */
export function writeDefinitions(writer: RdbWriter, opcode: number, definitions: readonly StoredDefinition[]): void {
  const writeRecord = (id: bigint, mark: number, fill?: (items: ModuleWriter) => void): void => {
    const items = new ModuleWriter(writer);
    writer.byte(opcode);
    writer.count64(id);
    items.unsigned(mark);
    fill?.(items);
    writer.count(0);
  };
  loadIndexCode<DefinitionCodec>().write(definitions, (name, version, fill) => {
    const isBehind = name === indexFacts!.dictionaries.name && writer.dialect !== 'valkey';
    if (isBehind) writeRecord(moduleId(name, version), beforeKeys);
    writeRecord(moduleId(name, version), isBehind ? behindKeys : beforeKeys, fill);
  });
}

/** Reads what follows the module's id, whatever its mark is. A record may be empty. */
export function readDefinitions(reader: RdbReader, id: bigint, onLeftOut: (what: string) => void): StoredDefinition[] {
  const items = new ModuleReader(reader, moduleVersion(id));
  items.unsigned();
  return items.isAtEnd ? [] : loadIndexCode<DefinitionCodec>().read(moduleName(id), items, onLeftOut);
}

export function commandsOfDefinitions(definitions: readonly StoredDefinition[], version: string): (readonly string[])[] {
  const commands = definitions.flatMap((definition) => loadIndexCode<DefinitionCodec>().commandsOf(definition));
  return version === '' ? commands : [...commands, loadIndexCode<DefinitionCodec>().versionCommand(version)];
}

/** Leaves commands as effects of database 0. A character is a byte. */
export function emitCommands(effects: Effects, commands: readonly (readonly string[])[]): void {
  for (const [name, ...words] of commands) {
    effects.command(0, name!, words.length);
    for (const word of words) effects.text(word);
  }
}
