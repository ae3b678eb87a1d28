/**
 * EXEC as the shards see it: all queued commands at once, over the memories of all shards that they or the client's
 * watches need, and one transaction in the logs. What the door decides before is in door/transactions/transaction.ts.
 */
import { keySlot } from '../../base/crc16.ts';
import { Setting } from '../../channel/control.ts';
import { WholeEffects } from '../../effects/whole-effects.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { dropQueuedLines, showLines } from '../call/monitor-lines.ts';
import { hasConditions, takeConditions } from './conditions.ts';
import { partWord, PlanMode, planWord } from './plan.ts';
import { allowed, allowedFlagsOf, GoesOn } from './script-writes.ts';

const whole = new WholeEffects();

/** Executes what the plan tells, unless a watched key has been changed or a condition fails. */
export function executeTransaction(call: Call): void {
  // What the door itself sends is no call: commands of a transaction that has begun, or the end of watches.
  const isUncalled = call.planWord(planWord.mode) >= PlanMode.part;
  executePlan(call);
  if (isUncalled) call.host.noteUncalled();
  // The slow log shows EXEC as its client has called it, without arguments.
  call.argc = 1;
}

function executePlan(call: Call): void {
  const mode = call.planWord(planWord.mode);
  const isEmpty = call.argc * 2 === planWord.firstCommand;
  if (mode >= PlanMode.part && isEmpty) call.host.waits.settle();
  if (mode === PlanMode.waits) return;
  const isChanged = endWatches(call);
  const goesOn = mode === PlanMode.part || begins(call, mode, isChanged);
  if (!goesOn) dropQueuedLines();
  showLines(call);
  if (!goesOn || mode === PlanMode.judge || isEmpty) return;
  call.effects = whole.begin(call.effects);
  allowed.flags = mode === PlanMode.whole ? allowedFlagsOf(call, call.planWord(planWord.flags)) : 0;
  try {
    call.executeParts();
  } finally {
    allowed.flags = 0;
  }
  call.effects = whole.end(call.effects);
}

/** Ends what a transaction has begun when its keys are not here. */
export function leaveTransaction(call: Call): void {
  endWatches(call);
  if (call.planWord(planWord.mode) === PlanMode.judge) noteVerdict(call, false);
}

/** Begins the reply. Returns false if nothing is to be executed. */
function begins(call: Call, mode: number, isChanged: boolean): boolean {
  let refusal = call.host.refusalOfWrite(call.planWord(planWord.flags)) || refusalOfDatabases(call);
  const isMet = !isChanged && (refusal !== '' || (call.planWord(planWord.flags) & hasConditions) === 0 || takeConditions(call));
  if (isMet === undefined) refusal = errors.wrongType;
  const goesOn = refusal === '' && isMet === true;
  if (mode === PlanMode.judge) noteVerdict(call, goesOn);
  if (refusal !== '') call.fail(errors.execRejected(refusal));
  else if (!goesOn) call.reply.nilArray();
  else call.reply.array(countParts(call));
  return goesOn;
}

/** Tells the door and the later steps what has become of a transaction in steps. */
function noteVerdict(call: Call, goesOn: boolean): void {
  const { settings } = call.control;
  settings[Setting.transactionGoesOn] = goesOn ? GoesOn.yes : GoesOn.no;
  if (!goesOn || allowedFlagsOf(call, call.planWord(planWord.flags)) === 0) return;
  settings[Setting.transactionGoesOn] = GoesOn.mayWrite;
}

function countParts(call: Call): number {
  let count = 0;
  for (let part: number = planWord.firstCommand; part < call.argc * 2; part += partWord.args + call.planWord(part + partWord.argc) * 2) count++;
  return count;
}

function refusalOfDatabases(call: Call): string {
  return call.control.memory.isLimited && call.host.fullDatabase() >= 0 ? errors.oom : '';
}

/** Ends the client's watches in the shards held. Returns true if one of its keys has been changed, or its time is over. */
function endWatches(call: Call): boolean {
  let isChanged = false;
  for (let i = 0; i < call.participants.length; i++) {
    const keyspace = call.keyspaces[call.participants[i]!]!;
    if (keyspace.watches.count > 0 && endWatchesIn(call, keyspace)) isChanged = true;
  }
  return isChanged;
}

function endWatchesIn(call: Call, keyspace: Keyspace): boolean {
  const isChanged = keyspace.watches.release(call.connection, (...key) => isKeyOver(call, keyspace, ...key));
  call.host.watchesChanged();
  return isChanged;
}

function isKeyOver(call: Call, keyspace: Keyspace, db: number, offset: number, length: number): boolean {
  const { u8 } = keyspace.arena;
  const entry = keyspace.find(db, keySlot(u8, offset, length), u8, offset, length);
  return entry !== 0 && call.isExpired(keyspace, entry);
}
