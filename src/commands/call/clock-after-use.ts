/** The access clock of a key that a command uses, which is what the policy of its database goes by. */
import { Setting } from '../../channel/control.ts';
import { clockAfterCountedUse, clockOfSecond } from '../../keyspace/access-clock.ts';
import type { Call } from './call.ts';

/** Returns the access clock of a key after a use. `clock` is the one before it, or 0 for a new key. */
export function clockAfterUse({ control, random, countedFromMs }: Call, db: number, clock: number, isWrite: boolean): number {
  const { settings } = control;
  const { order } = control.policyOf(db);
  if (order === 'lfu') {
    return clockAfterCountedUse(clock, countedFromMs, settings[Setting.lfuLogFactor]!, settings[Setting.lfuDecayMinutes]!, random);
  }
  return order === 'lrm' && !isWrite ? clock : clockOfSecond(countedFromMs);
}
