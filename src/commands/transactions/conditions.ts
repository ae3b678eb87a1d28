/**
 * The conditions of EXEC. Each is carried behind the commands as a GET of three words, which no client can queue: the condition's name, the key and a
 * value. So its key is routed, locked and read like any other.
 */
import { typeOf, ValueType } from '../../keyspace/entry.ts';
import type { Call } from '../call/call.ts';
import { equalsArgument } from '../string/condition.ts';
import { CommandFlag } from '../table/command.ts';
import { partWord } from './plan.ts';

/** No queued command has this flag, so among those of a plan it says that there are conditions. */
export const hasConditions: number = CommandFlag.no_multi;
const conditionArgc = 3;

/** The number of words that a client writes for each condition. */
export const conditionWords: ReadonlyMap<string, number> = new Map([['ifeq', 3], ['ifne', 3], ['nx', 2], ['xx', 2]]);

/** Takes the conditions off the plan. Returns whether all hold; undefined if one compares a key that is no string. */
export function takeConditions(call: Call): boolean | undefined {
  let outcome: boolean | undefined = true;
  call.argc -= call.sumOverParts((part) => {
    if (part.argc !== conditionArgc || !conditionWords.has(part.latin1(0).toLowerCase())) return 0;
    if (outcome === true) outcome = holds(part);
    return partWord.args / 2 + conditionArgc;
  });
  return outcome;
}

function holds(call: Call): boolean | undefined {
  const name = call.latin1(0).toLowerCase();
  if (name === 'nx' || name === 'xx') return (call.peek(1) !== 0) === (name === 'xx');
  const [keyspace, entry] = [call.keyspaceOf(1), call.findForRead(1)];
  if (entry !== 0 && typeOf(keyspace.arena, entry) !== ValueType.string) return undefined;
  return (entry !== 0 && equalsArgument(call, keyspace, entry, 2)) === (name === 'ifeq');
}
