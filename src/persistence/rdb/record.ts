/** Writes keys as RDB files have them: whether the key is blessed, when it expires, how much it is used, its type, its name and its value. */
import type { DefinitionStore } from '../../channel/definition-store.ts';
import type { UseNotes } from '../../effects/snapshot-logs.ts';
import { accessClock, expiryFlag, expiryOf, isBlessed, keyLength, keyOffset } from '../../keyspace/entry.ts';
import { frequencyOf, idleSeconds } from '../../keyspace/access-clock.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { partsEnd } from '../../keyspace/value-parts.ts';
import { activeTimesOf, writeActiveTimes } from './active-times.ts';
import { versionFact, writeDefinitions } from './index-definitions.ts';
import { writeValuePart } from './part-codec.ts';
import type { PieceWriter } from './piece-writer.ts';
import { activeTimesFact, blessedFact, Opcode } from './rdb-file.ts';
import { RdbWriter } from './rdb-writer.ts';
import { writeValue } from './value-codec.ts';

const blessedName = Buffer.from(blessedFact);
const activeTimesName = Buffer.from(activeTimesFact);

/** Writes the source of a function library. */
export function writeLibrary(writer: PieceWriter, source: Uint8Array): void {
  writer.byte(Opcode.functions);
  writer.string(source, 0, source.length);
}

/** Writes no data of the module without indexes, so that servers without the module load the file. */
export function writeIndexes(writer: PieceWriter, { all: definitions, version }: DefinitionStore): void {
  if (version !== '') {
    writer.byte(Opcode.auxiliary);
    for (const text of [versionFact, version]) writer.string(Buffer.from(text, 'latin1'), 0, text.length);
  }
  if (definitions.length > 0) writeDefinitions(writer, Opcode.moduleData, definitions);
}

export function writeRecord(writer: PieceWriter, keyspace: Keyspace, entry: number, notes: UseNotes): void {
  beginRecord(writer, keyspace, entry, notes);
  writeValue(writer, keyspace, entry);
}

/** Writes the part of a large key at `position` (keyspace/value-parts.ts). Returns the position of the next part. */
export function writeRecordPart(writer: PieceWriter, keyspace: Keyspace, entry: number, notes: UseNotes, position: number): number {
  writer.beginPart();
  if (position === 0) beginRecord(writer, keyspace, entry, notes);
  const next = writeValuePart(writer, keyspace, entry, position);
  writer.endPart(next === partsEnd);
  return next;
}

function beginRecord(writer: PieceWriter, keyspace: Keyspace, entry: number, notes: UseNotes): void {
  const { arena } = keyspace;
  if (isBlessed(arena, entry)) {
    writer.byte(Opcode.auxiliary);
    writer.string(blessedName, 0, blessedName.length);
    writer.string(blessedName, 0, 0);
  }
  const activeTimes = activeTimesOf(keyspace, entry);
  if (activeTimes.length > 0) {
    const fact = new RdbWriter();
    writeActiveTimes(fact, activeTimes);
    writer.byte(Opcode.auxiliary);
    writer.string(activeTimesName, 0, activeTimesName.length);
    writer.string(fact.bytes, 0, fact.length);
  }
  if ((arena.i32[entry * 2]! & expiryFlag) !== 0) {
    writer.byte(Opcode.expiryMs);
    writer.int64(BigInt(expiryOf(arena, entry)));
  }
  if (notes.kind === 'idle') {
    writer.byte(Opcode.idle);
    writer.count(idleSeconds(accessClock(arena, entry), notes.nowMs));
  } else if (notes.kind === 'frequency') {
    writer.byte(Opcode.frequency);
    writer.byte(frequencyOf(accessClock(arena, entry), notes.nowMs, notes.decayMinutes));
  }
  writer.setKey(arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
}
