import { describe, expect, test } from 'vitest';
import { aof } from './aof-text.ts';
import { incrementPath, LogRig } from './log-rig.ts';

describe('syncs', () => {
  test('of all files run at once, and a file does not wait for that of another', () => {
    const rig = LogRig.fresh(3, 'always').withSlowSyncs();
    const positions = [0, 1, 2].map((shard) => rig.set(shard, 'a', '1'));
    rig.logWriter.round();
    expect(rig.syncs).toHaveLength(3);
    const later = rig.set(1, 'b', '2');
    expect(rig.logWriter.hasWork).toBe(false);
    rig.endSync(1);
    expect(rig.logs.map((log) => log.durable)).toEqual([0, positions[1], 0]);
    rig.endSync(2);
    expect(rig.logs.map((log) => log.durable)).toEqual([0, later, 0]);
  });

  test.each(['everysec', 'no'] as const)('that are asked for under %s hold no write up, and leave the writing to the log thread', (policy) => {
    const rig = LogRig.fresh(2, policy).withSlowSyncs();
    const log = rig.logs[0]!;
    const asked = rig.set(0, 'a', '1');
    rig.set(1, 'a', '1');
    rig.control.requestSync();
    rig.logWriter.round();
    const later = rig.set(0, 'b', '2');
    expect([log.consumed, log.freeBytes > 0, rig.logWriter.hasWork]).toEqual([asked, true, true]);
    rig.logWriter.round();
    expect([log.consumed, log.durable, rig.control.keeper.isSyncing]).toEqual([later, 0, true]);
    rig.control.requestSync();
    rig.nowMs = 3000;
    rig.logWriter.round();
    rig.endSync(0);
    expect(log.durable).toBe(asked);
    while (rig.syncs.length > 0) rig.endSync(0);
    expect([log.durable, rig.control.keeper.isLent, rig.control.slowSyncCount]).toEqual([later, true, 1]);
  });

  test('of the old increment hold no write to the new one up, which is durable only with it', () => {
    const rig = LogRig.fresh(1, 'everysec').withSlowSyncs();
    const log = rig.logs[0]!.withChecksums();
    rig.files.put(incrementPath(0, 1, 2), Buffer.from(''));
    rig.set(0, 'a', '1');
    log.switchFile(1, 2);
    const position = rig.set(0, 'b', '2');
    rig.logWriter.round();
    expect(rig.content(0, 2)).toContain(aof('SET b 2').toString());
    rig.endSync(1);
    expect([log.consumed, log.durable]).toEqual([position, 0]);
    rig.endSync(0);
    expect(log.durable).toBe(position);
  });
});
