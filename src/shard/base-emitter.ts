/** The effects that make a shard's content again, as the base of its log holds them. */
import type { Control } from '../channel/control.ts';
import { logLibrary } from '../commands/scripting/log-functions.ts';
import type { Effects } from '../effects/effects.ts';
import { emitEntry } from '../commands/emit-entry.ts';
import { PartEmitter } from '../commands/part-emitter.ts';
import { typeOf, ValueType } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { commandsOfDefinitions, emitCommands } from '../persistence/rdb/index-definitions.ts';
import { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';
import { hasParts } from './key-walk.ts';

export type NodeWide = Pick<Control, 'scripts' | 'definitions'>;

/** Functions and the definitions of indexes belong to all shards: the base of the first one has them. */
export function emitNodeWide({ scripts, definitions }: NodeWide, effects: Effects): void {
  for (const { source } of scripts.functions.libraries) logLibrary(effects, 0, source);
  emitCommands(effects, commandsOfDefinitions(definitions.all, definitions.version));
}

export function emitKeyspace(keyspace: Keyspace, effects: Effects): void {
  const found = new AddressList();
  for (let db = 0; db < keyspace.databaseCount; db++) {
    for (let slot = keyspace.nextUsedSlot(db, 0); slot >= 0; slot = keyspace.nextUsedSlot(db, slot + 1)) {
      for (let position = 0; position < scanEnd;) {
        found.clear();
        position = keyspace.scanSlot(db, slot, position, found);
        for (let i = 0; i < found.length; i++) emitAtOnce(effects, db, keyspace, found.at(i));
      }
    }
  }
}

/** Emits all that makes a key. */
export function emitAtOnce(effects: Effects, db: number, keyspace: Keyspace, entry: number): void {
  const isString = typeOf(keyspace.arena, entry) === ValueType.string;
  if (isString && hasParts(keyspace, entry)) new PartEmitter(keyspace, effects).emitAll(db, entry);
  else emitEntry(effects, db, keyspace, entry);
}
