/** Tells which keys of a command are fetched ahead (keyspace/keys-ahead.ts): the only one, or all of MGET and its like. */
import { assert, assertsAll } from '../base/assert.ts';
import { keySlot } from '../base/crc16.ts';
import type { Call } from '../commands/call/call.ts';
import { leavesValues } from '../commands/table/command.ts';
import { flagsOf, keyStepOf, singleKeyOf } from '../commands/table/table.ts';
import { type KeysAhead, knownArgumentsMax } from '../keyspace/keys-ahead.ts';
import type { Request } from '../protocol/request.ts';

/** The distance between the keys from argument 1 on; `onlyFirst` if no other is fetched, and 0 if none is. */
const onlyFirst = 3;
const stepOf = keyStepOf.map((step, id) =>
  step !== 0 ? Math.min(step, onlyFirst) : singleKeyOf[id] === 1 ? onlyFirst : 0,
);

/** Adds a command to `ahead`, whose database is set. `slots` are those of its keys by argument, if a door has found them. */
export function addKeysAhead(ahead: KeysAhead, command: Call | Request, slots?: Int32Array): void {
  const { id, argc, bytes } = command;
  const step = stepOf[id]!;
  if (step === 0 || argc === 1) return void ahead.addNone();
  const needsValue = (flagsOf[id]! & leavesValues) === 0;
  const first = ahead.add(command.slot, bytes, command.offset(1), command.length(1));
  const end = step === onlyFirst ? 2 : Math.min(argc, knownArgumentsMax);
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

/** Fetches the keys of a command that is executed by itself, if it has several. It needs no lock. */
export function fetchOwnKeys(call: Call, request: Request): void {
  if (keyStepOf[call.id] === 0 || call.argc <= 2) return;
  const { ahead } = call;
  ahead.clear();
  ahead.db = call.db;
  addKeysAhead(ahead, request, request.keySlots);
  ahead.fetch();
  call.useKeysAhead();
}

/** Fetches the keys of the commands that EXEC carries. */
export function fetchCarriedKeys(exec: Call): void {
  exec.ahead.clear();
  exec.sumOverParts(addPart);
  exec.ahead.fetch();
  exec.hasPartsAhead = true;
}

function addPart(call: Call): number {
  call.ahead.db = call.db;
  if (!call.ahead.isFull) addKeysAhead(call.ahead, call);
  return 0;
}
