/** Tells which keys of a command are fetched ahead (keyspace/keys-ahead.ts): the only one, or all in a range. */
import { assert, assertsAll } from '../base/assert.ts';
import { keySlot } from '../base/crc16.ts';
import type { Call } from '../commands/call/call.ts';
import { type CommandRow, leavesValues } from '../commands/table/command.ts';
import { firstKeyOf, flagsOf, keyStepOf, rows, singleKeyOf } from '../commands/table/table.ts';
import { type KeysAhead, knownArgumentsMax } from '../keyspace/keys-ahead.ts';
import type { Request } from '../protocol/request.ts';

type Range = { first: number; end: number; step: number; tail?: number };

/** By command: the range of arguments whose keys are fetched. It begins at 1 or 2. The step is 0 if there is none. */
const ranges = rows.map(rangeOf);
const firstOf = Uint8Array.from(ranges, (range) => range?.first ?? 0);
const endOf = Uint16Array.from(ranges, (range) => range?.end ?? 0);
/** The number of arguments behind the keys of BLPOP and its kind. */
const tailOf = Uint8Array.from(ranges, (range) => range?.tail ?? 0);
const stepOf = Uint8Array.from(ranges, (range) => range?.step ?? 0);

function rangeOf(row: CommandRow, id: number): Range | undefined {
  const step = keyStepOf[id]!;
  if (step === 1 || step === 2) return { first: 1, end: knownArgumentsMax, step };
  if (step !== 0 || singleKeyOf[id] === 1) return { first: 1, end: 2, step: 1 };
  if ((row.keys.length < 2 && !('mayWait' in row)) || row.locateKeys !== undefined || 'sessionArgument' in row)
    return undefined;
  // The keys of RENAME, SUNIONSTORE, BITOP and their like have several specifications, but lie side by side.
  let end = firstKeyOf[id]!;
  let tail = 0;
  for (const { begin, find } of row.keys) {
    if (!('index' in begin) || begin.index !== end || !('lastKey' in find)) return undefined;
    if (find.step !== 1 || find.limit > 1) return undefined;
    tail = Math.max(0, -1 - find.lastKey);
    end = find.lastKey < 0 ? knownArgumentsMax : end + find.lastKey + 1;
  }
  return firstKeyOf[id]! <= 2 ? { first: firstKeyOf[id]!, end, step: 1, tail } : undefined;
}

/** Adds a command to `ahead`, whose database is set. `slots` are those of its keys by argument, if a door has found them. */
export function addKeysAhead(ahead: KeysAhead, command: Call | Request, slots?: Int32Array): void {
  const { id, argc, bytes } = command;
  const step = stepOf[id]!;
  if (step === 0 || argc === 1) return void ahead.addNone();
  const needsValue = (flagsOf[id]! & leavesValues) === 0;
  const first =
    firstOf[id] === 1 ? ahead.add(command.slot, bytes, command.offset(1), command.length(1)) : ahead.addNone();
  const end = Math.min(argc - tailOf[id]!, endOf[id]!);
  first.needsValue = needsValue;
  first.endArgument = end;
  first.shift = step - 1;
  for (let i = 1 + step; i < end; i += step) {
    const offset = command.offset(i);
    const length = command.length(i);
    const slot = slots === undefined ? keySlot(bytes, offset, length) : slots[i]!;
    if (assertsAll) assert(slot === keySlot(bytes, offset, length), 'a request has the slots of its own keys');
    ahead.add(slot, bytes, offset, length).needsValue = needsValue;
    first.count++;
  }
}

/** Adds an EXEC, and behind it the keys of the commands that it carries. */
export function addCarriedKeys(call: Call, exec: Request): void {
  const { ahead } = call;
  const first = ahead.addNone();
  const { length } = ahead;
  call.hasPartsAhead = true;
  if (ahead.isCached(ahead.db, exec.slot)) return;
  call.pointAt(exec);
  call.sumOverParts(addPart);
  first.count += ahead.length - length;
}

function addPart(call: Call): number {
  call.ahead.db = call.db;
  if (call.ahead.length < knownArgumentsMax) addKeysAhead(call.ahead, call);
  return 0;
}
