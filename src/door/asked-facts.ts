/**
 * What a door asks of a row for each command, by command id. Rows have so many shapes that V8 looks each of their
 * fields up in a hash table; these objects have one.
 */
import type { DoorCommand, ShardCommand } from '../commands/table/command.ts';
import { rows } from '../commands/table/table.ts';

type Facts<Row, Name extends keyof Row> = { readonly [Field in Name & string]: Row[Field] };
type ShardFact = 'route' | 'readsOtherKeys' | 'crossesSlots' | 'linkedKeys' | 'inTransaction' | 'mayWait';
type RowFacts = Facts<ShardCommand, ShardFact> &
  Facts<DoorCommand, 'refusal' | 'isImmediate' | 'needsOnlySession' | 'changesNothing' | 'listening'>;

export const factsOf: readonly RowFacts[] = rows.map((row) => {
  const { route, readsOtherKeys, crossesSlots, linkedKeys, inTransaction, mayWait } = row as ShardCommand;
  const { refusal, isImmediate, needsOnlySession, changesNothing, listening } = row as DoorCommand;
  return {
    route,
    readsOtherKeys,
    crossesSlots,
    linkedKeys,
    inTransaction,
    mayWait,
    refusal,
    isImmediate,
    needsOnlySession,
    changesNothing,
    listening,
  };
});
