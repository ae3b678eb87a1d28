/** The number of changes that a command counts as, towards save points. */
import { changeMark } from '../../keyspace/change-mark.ts';
import { rows } from '../table/table.ts';
import type { Call } from './call.ts';

/** These commands mark a value before they know whether it changes, and count their changes themselves. */
const countingGroups = ['list', 'set', 'hash', 'sorted-set', 'geo', 'stream', 'bitmap', 'hyperloglog'];
const leastCountOf = Uint8Array.from(rows, ({ text }) => (countingGroups.includes(text.group) ? 0 : 1));

/** The call's handler has just returned. */
export function changeCountOf(call: Call): number {
  return changeMark.isSet ? call.changes || leastCountOf[call.id]! : 0;
}
