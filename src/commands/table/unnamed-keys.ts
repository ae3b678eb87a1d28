/** Tells before a write is executed whether it may change keys beside those that it names in its client's database. */
import type { ScriptStore } from '../../channel/script-store.ts';
import type { Request } from '../../protocol/request.ts';
import { nextPart, partWord, planWord } from '../transactions/plan.ts';
import { CommandFlag, type ShardCommand } from './command.ts';
import { execId, flagsOf, Place, placeOf, rows } from './table.ts';

const Reach = { none: 0, byArguments: 1, any: 2 } as const;
const reachingFacts = ['route', 'databases', 'changesOtherDatabases', 'linkedKeys'];
const reachOf = Uint8Array.from(rows, (row, id) => {
  if ((flagsOf[id]! & CommandFlag.readonly) !== 0) return Reach.none;
  if (placeOf[id] === Place.everyShard || reachingFacts.some((fact) => fact in row)) return Reach.any;
  return 'readsOtherKeys' in row ? Reach.byArguments : Reach.none;
});

export function changesUnnamedKeys(request: Request, db: number, scripts: ScriptStore): boolean {
  const { id, slot } = request;
  // A command for a moving slot has a further argument, among which its keys cannot be found.
  if (slot >>> 16 !== 0) return true;
  if (id === execId) return carriesUnnamedKeys(request, db);
  if (reachOf[id] !== Reach.byArguments) return reachOf[id] === Reach.any;
  return (rows[id] as ShardCommand).readsOtherKeys!(request, scripts);
}

/** Whether a write is for whole databases, whatever their keys are. */
export function changesAllKeys({ id }: Request): boolean {
  return placeOf[id] === Place.everyShard;
}

function carriesUnnamedKeys({ args, argc }: Request, db: number): boolean {
  for (let part: number = planWord.firstCommand; part < argc * 2; part = nextPart(args, part)) {
    if (reachOf[args[part + partWord.id]!] !== Reach.none || args[part + partWord.db] !== db) return true;
  }
  return false;
}
