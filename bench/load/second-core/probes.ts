/** Wraps the server's locks so that they record events. Only the build of `buildWithProbes` has this module. */
import { Reason } from '../../../src/channel/reasons.ts';
import type { Sequence } from '../../../src/channel/sequence.ts';
import type { ShardLocks } from '../../../src/channel/shard-locks.ts';
import type { DirectExecution } from '../../../src/shard/direct-execution.ts';
import { EventKind } from './events.ts';

const exclusiveMode = 1;
const callsPerCalibration = 64;
const { record_event: record } = process.getBuiltinModule('node:ffi').dlopen(null, {
  record_event: { arguments: ['int32', 'int32'], return: 'int32' },
}).functions;

let callCount = 0;
let refusesDirect = false;

export function probeShardLocks(locks: ShardLocks): void {
  const { tryLock, lock, tryLockOwn, unlock } = locks;
  locks.tryLock = function (shard, mode) {
    // The model needs each script's own hold of the shards, so none may leave them locked.
    if (shard === 0) this.node.revoke();
    return tryLock.call(this, shard, mode) && recordLock(shard, mode);
  };
  locks.lock = function (shard, mode) {
    return lock.call(this, shard, mode) && recordLock(shard, mode);
  };
  locks.tryLockOwn = function (shard) {
    return tryLockOwn.call(this, shard) && recordLock(shard);
  };
  locks.unlock = function (shard, mode, flags) {
    refusesDirect = record(EventKind.unlock, shard) === 1;
    calibrateSometimes();
    unlock.call(this, shard, mode, flags);
  };
}

export function probeSequence(sequence: Sequence): void {
  const { begin, end, takePlaceIfIdle, sharePlaceIfIdle } = sequence;
  sequence.begin = function (...args) {
    record(EventKind.placeBegin, 0);
    return begin.apply(this, args);
  };
  sequence.end = function () {
    end.call(this);
    record(EventKind.placeEnd, 0);
    calibrateSometimes();
  };
  sequence.takePlaceIfIdle = function (...args) {
    record(EventKind.placeBegin, 0);
    const hasPlace = takePlaceIfIdle.apply(this, args);
    record(EventKind.placeEnd, 0);
    return hasPlace;
  };
  sequence.sharePlaceIfIdle = function (...args) {
    record(EventKind.placeRead, 0);
    return sharePlaceIfIdle.apply(this, args);
  };
}

/** Lets the bench record the queued path, which a single door seldom takes by itself. */
export function probeDirectExecution(execution: DirectExecution): void {
  const { tryExecute } = execution;
  execution.tryExecute = function () {
    return refusesDirect ? Reason.contention : tryExecute.call(this);
  };
}

function calibrateSometimes(): void {
  if (++callCount % callsPerCalibration === 0) record(EventKind.calibration, 0);
}

function recordLock(shard: number, mode: number = exclusiveMode): true {
  record(mode === exclusiveMode ? EventKind.lockExclusive : EventKind.lockShared, shard);
  return true;
}
