/** The log thread writes all files at once while writes are slow. */
import { expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import type { FsyncPolicyName } from '../../../src/effects/log-control.ts';
import { LogRig } from './log-rig.ts';

const shards = [0, 1, 2, 3];

/** Returns a rig that has noticed that each write takes 3 ms. */
function slowRig(policy: FsyncPolicyName): LogRig {
  const rig = LogRig.fresh(shards.length, policy);
  rig.files.faults.fail = (operation) => void (rig.nowMs += operation === 'write' ? 3 : 0);
  for (const shard of shards) rig.set(shard, 'first', 'value');
  rig.logWriter.round();
  expect(rig.control.areWritesSlow).toBe(true);
  return rig;
}

function endWrites(rig: LogRig): void {
  for (const write of rig.writes.splice(0)) write();
  rig.logWriter.round();
}

it.each(['no', 'everysec', 'always'] as const)(
  'under %s no executing thread waits, and the writes overlap',
  (policy) => {
    const rig = slowRig(policy);
    const { nowMs } = rig;
    for (const shard of shards) rig.set(shard, 'second', 'value');
    rig.logWriter.round();
    expect([rig.nowMs - nowMs, rig.writes.length, rig.logWriter.hasWork]).toEqual([0, shards.length, false]);
    expect(rig.logs.filter(({ written, consumed }) => written === consumed)).toEqual([]);
    endWrites(rig);
    expect(rig.logs.filter(({ written, consumed }) => written !== consumed)).toEqual([]);
    expect(rig.content(3)).toContain('second');
    expect(rig.logWriter.hasWork).toBe(false);
  },
);

it('the executing threads write again once the disk is quick', () => {
  const rig = slowRig('no');
  rig.files.faults = {};
  rig.set(0, 'second', 'value');
  rig.logWriter.round();
  endWrites(rig);
  expect(rig.control.keeper.isLent).toBe(true);
});

it.each(['no', 'always'] as const)('under %s steady writes do not put a sync off', (policy) => {
  const rig = slowRig(policy);
  const [log] = rig.logs;
  rig.set(0, 'earlier', 'value');
  rig.logWriter.round();
  rig.set(0, 'wanted', 'value');
  const { written } = log!;
  rig.control.requestSync();
  for (let count = 0; count < 3; count++) {
    rig.logWriter.round();
    rig.set(0, 'later', 'value');
    endWrites(rig);
  }
  expect(log!.progress.isDurable(written)).toBe(true);
});

it('the files get every byte once, through short writes, errors, and changes of the policy', () => {
  for (let seed = 1; seed <= 30; seed++) {
    const [rig, random] = [slowRig('everysec').withSlowSyncs(), new Random(seed)];
    const keys = shards.map(() => ['first']);
    rig.files.faults.shortWrites = true;
    rig.files.faults.fail = (operation) => {
      rig.nowMs += 3;
      return operation === 'write' && random.below(20) === 0 ? 'EIO' : undefined;
    };
    const steps = [
      (shard: number) =>
        rig.logs[shard]!.freeBytes > 200 &&
        rig.set(shard, keys[shard]![keys[shard]!.push(`key${rig.nowMs++}`) - 1]!, 'v'),
      () => rig.logWriter.round(),
      () => rig.writes.splice(random.below(rig.writes.length + 1), 1)[0]?.(),
      () => rig.syncs.length > 0 && rig.stepSync(random.below(rig.syncs.length)),
      () => random.below(10) === 0 && rig.control.setPolicy(random.below(2) === 0 ? 'always' : 'everysec'),
    ];
    for (let count = 0; count < 1500; count++) steps[random.below(steps.length)]!(random.below(shards.length));
    rig.files.faults = {};
    rig.control.stop();
    for (let count = 0; count < 100 && !rig.control.ended; count++) {
      endWrites(rig);
      if (rig.syncs.length > 0) rig.endSync(0);
    }
    expect(rig.control.ended).toBe(true);
    expect(shards.map((shard) => rig.content(shard).match(/first|key\d+/g))).toEqual(keys);
  }
});
