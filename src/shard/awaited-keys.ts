/** Tells before a command is executed whether it may write to a key that some client waits for. The shards of its keys have to be locked. */
import { keySlot } from '../base/crc16.ts';
import type { ScriptStore } from '../channel/script-store.ts';
import { CommandFlag, type ShardCommand } from '../commands/table/command.ts';
import { findKeys, KeyList } from '../commands/table/keys.ts';
import { execId, flagsOf, Place, placeOf, rows } from '../commands/table/table.ts';
import { nextPart, partWord, planWord } from '../commands/transactions/plan.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { Request } from '../protocol/request.ts';

/** Which keys a command may change beside those that it names in its client's database. */
const Reach = { none: 0, byArguments: 1, any: 2 } as const;
const reachOf = Uint8Array.from(rows, (row, id) => {
  if ((flagsOf[id]! & CommandFlag.readonly) !== 0) return Reach.none;
  if (placeOf[id] === Place.everyShard || 'route' in row || 'databases' in row || 'changesOtherDatabases' in row || 'linkedKeys' in row) return Reach.any;
  return 'readsOtherKeys' in row ? Reach.byArguments : Reach.none;
});
const keys = new KeyList();

export function mayServeWaiters(request: Request, db: number, keyspaces: readonly Keyspace[], scripts: ScriptStore): boolean {
  const { id, bytes } = request;
  if ((flagsOf[id]! & CommandFlag.readonly) !== 0) return false;
  if (id === execId ? carriesOtherKeys(request, db) : usesOtherKeys(request, scripts)) return true;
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

/** A command for a moving slot has a further argument, among which its keys cannot be found. */
function usesOtherKeys(request: Request, scripts: ScriptStore): boolean {
  const { id, slot } = request;
  if (reachOf[id] === Reach.any || slot >>> 16 !== 0) return true;
  return reachOf[id] === Reach.byArguments && (rows[id] as ShardCommand).readsOtherKeys!(request, scripts);
}

function carriesOtherKeys({ args, argc, slot }: Request, db: number): boolean {
  if (slot >>> 16 !== 0) return true;
  for (let part: number = planWord.firstCommand; part < argc * 2; part = nextPart(args, part)) {
    if (reachOf[args[part + partWord.id]!] !== Reach.none || args[part + partWord.db] !== db) return true;
  }
  return false;
}
