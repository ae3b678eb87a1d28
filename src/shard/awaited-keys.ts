/** Tells before a command is executed whether it may write to a key that some client waits for. The shards of its keys have to be locked. */
import { keySlot } from '../base/crc16.ts';
import type { ScriptStore } from '../channel/script-store.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { findKeys, KeyList } from '../commands/table/keys.ts';
import { flagsOf } from '../commands/table/table.ts';
import { changesUnnamedKeys } from '../commands/table/unnamed-keys.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { Request } from '../protocol/request.ts';

const keys = new KeyList();

export function mayServeWaiters(request: Request, db: number, keyspaces: readonly Keyspace[], scripts: ScriptStore): boolean {
  const { id, bytes } = request;
  if ((flagsOf[id]! & CommandFlag.readonly) !== 0) return false;
  if (changesUnnamedKeys(request, db, scripts)) return true;
  findKeys(request, keys);
  for (let i = 0; i < keys.length; i++) {
    const offset = request.offset(keys.at(i));
    const length = request.length(keys.at(i));
    const keyspace = keyspaces[keySlot(bytes, offset, length) % keyspaces.length]!;
    if (keyspace.waits.count === 0) continue;
    keyspace.arena.refresh();
    if (keyspace.waits.find(db, keyspace.hashOf(bytes, offset, length), bytes, offset, length) !== 0) return true;
  }
  return false;
}
