import { constants } from 'node:os';
import { describe, expect, test } from 'vitest';
import type { EffectLog } from '../../../src/effects/effect-log.ts';
import { aof } from './aof-text.ts';
import { LogRig, incrementPath } from './log-rig.ts';

const { EIO, ENOSPC } = constants.errno;

/** Counts how often a sync is asked for. */
function countSyncs(rig: LogRig): { readonly count: number } {
  const counter = { count: 0 };
  rig.files.faults = {
    ...rig.files.faults,
    fail: (operation) => {
      if (operation === 'sync') counter.count++;
      return undefined;
    },
  };
  return counter;
}

describe('a log writer', () => {
  test('writes what is published, and only that', () => {
    const rig = LogRig.fresh(2, 'always');
    rig.set(0, 'a', '1');
    rig.set(1, 'b', '2');
    rig.writers[0]!.command(0, 'DEL', 1);
    rig.logWriter.round();
    expect(rig.content(0)).toBe(aof('SELECT 0', 'SET a 1').toString());
    expect(rig.content(1)).toBe(aof('SELECT 0', 'SET b 2').toString());
    rig.writers[0]!.text('a');
    rig.writers[0]!.publish();
    rig.logWriter.round();
    expect(rig.content(0)).toBe(aof('SELECT 0', 'SET a 1', 'DEL a').toString());
  });

  test('under always, says durable after each round and wakes the door once for each file', () => {
    const rig = LogRig.fresh(2, 'always');
    const before = rig.progressCount;
    const [first, second] = [rig.set(0, 'a', '1'), rig.set(1, 'b', '2')];
    expect(rig.logs[0]!.durable).toBe(0);
    rig.logWriter.round();
    expect([rig.logs[0]!.durable, rig.logs[1]!.durable]).toEqual([first, second]);
    expect(rig.progressCount).toBe(before + 2);
    rig.logWriter.round();
    expect(rig.progressCount).toBe(before + 2);
  });

  test('under everysec, syncs at most once a second and only what is new', () => {
    const rig = LogRig.fresh(1, 'everysec');
    const syncs = countSyncs(rig);
    rig.nowMs = 1000;
    rig.set(0, 'a', '1');
    rig.logWriter.round();
    expect(syncs.count).toBe(1);
    for (rig.nowMs = 1100; rig.nowMs < 2000; rig.nowMs += 100) {
      rig.set(0, 'b', '2');
      rig.logWriter.round();
    }
    expect(syncs.count).toBe(1);
    rig.logWriter.round();
    expect(syncs.count).toBe(2);
    expect(rig.logs[0]!.durable).toBe(rig.logs[0]!.written);
    rig.nowMs = 9000;
    rig.logWriter.round();
    expect(syncs.count).toBe(2);
  });

  test('under no, writes and never syncs until the stop', () => {
    const rig = LogRig.fresh(1, 'no');
    const syncs = countSyncs(rig);
    rig.nowMs = 60_000;
    rig.set(0, 'a', '1');
    rig.logWriter.round();
    expect(rig.content(0)).toBe(aof('SELECT 0', 'SET a 1').toString());
    expect(syncs.count).toBe(0);
    rig.control.stop();
    rig.logWriter.round();
    expect(syncs.count).toBe(1);
    expect(rig.logs[0]!.durable).toBe(rig.logs[0]!.written);
    expect(rig.control.ended).toBe(true);
  });

  test('follows a policy that changes, and syncs what the old one left', () => {
    const rig = LogRig.fresh(1, 'no');
    const position = rig.set(0, 'a', '1');
    rig.logWriter.round();
    expect(rig.logs[0]!.durable).toBe(0);
    rig.control.setPolicy('always');
    rig.logWriter.round();
    expect(rig.logs[0]!.durable).toBe(position);
  });

  test('continues a short write where it stopped', () => {
    const rig = LogRig.fresh(1, 'always', 256);
    rig.files.faults.shortWrites = true;
    const commands = ['SELECT 0'];
    for (let i = 0; i < 50; i++) {
      rig.set(0, `key-${i}`, 'x'.repeat(i));
      commands.push(`SET key-${i} ${'x'.repeat(i)}`);
    }
    rig.logWriter.round();
    expect(rig.content(0)).toBe(aof(...commands).toString());
    expect(rig.logs[0]!.durable).toBe(rig.logs[0]!.written);
  });

  test('takes no harm from interrupted calls', () => {
    const rig = LogRig.fresh(1, 'always');
    let interruptions = 3;
    rig.files.faults.fail = (operation) => (operation === 'write' && interruptions-- > 0 ? 'EINTR' : undefined);
    rig.set(0, 'a', '1');
    rig.logWriter.round();
    expect(rig.control.error).toBe(0);
    expect(rig.content(0)).toBe(aof('SELECT 0', 'SET a 1').toString());
  });
});

describe('a log writer whose disk fails', () => {
  test('says so while the disk is full, and goes on exactly where it stopped once there is room', () => {
    const rig = LogRig.fresh(2, 'always');
    rig.logWriter.round();
    const before = rig.progressCount;
    rig.set(1, 'b', '2');
    rig.set(0, 'a', 'x'.repeat(100));
    // The disk has room for half of the first file's bytes and nothing of the second's.
    rig.files.faults.capacityBytes = rig.files.usedBytes + 70;
    rig.logWriter.round();
    expect(rig.control.error).toBe(ENOSPC);
    expect(rig.progressCount).toBeGreaterThan(before);
    expect(rig.content(0)).toHaveLength(70);
    expect([rig.logs[0]!.durable, rig.logs[1]!.durable].every((position) => position < 100)).toBe(true);
    rig.logWriter.round();
    expect(rig.lines).toEqual(['warning: Error writing to the AOF file: No space left on device']);

    delete rig.files.faults.capacityBytes;
    rig.logWriter.round();
    expect(rig.control.error).toBe(0);
    expect(rig.lines[1]).toBe('notice: AOF write error looks solved, writes are accepted again');
    expect(rig.content(0)).toBe(aof('SELECT 0', `SET a ${'x'.repeat(100)}`).toString());
    expect(rig.content(1)).toBe(aof('SELECT 0', 'SET b 2').toString());
    expect(rig.logs.map((log) => log.durable)).toEqual(rig.logs.map((log) => log.written));
  });

  test('on one shard still makes the other shards durable', () => {
    const rig = LogRig.fresh(2, 'always');
    rig.files.faults.fail = (operation, path) => (operation === 'write' && path === incrementPath(0) ? 'EIO' : undefined);
    rig.set(0, 'a', '1');
    const position = rig.set(1, 'b', '2');
    rig.logWriter.round();
    expect(rig.control.error).toBe(EIO);
    expect(rig.logs[1]!.durable).toBe(position);
    expect(rig.logs[0]!.durable).toBe(0);
  });

  test('under always, writes again all that a failed sync may have lost', () => {
    const rig = LogRig.fresh(1, 'always');
    const first = rig.set(0, 'a', '1');
    rig.logWriter.round();
    const path = incrementPath(0);
    rig.files.faults.fail = (operation) => {
      if (operation !== 'sync') return undefined;
      rig.files.dropUnsynced(path);
      return 'EIO';
    };
    rig.set(0, 'b', '2');
    rig.logWriter.round();
    expect(rig.control.error).toBe(EIO);
    expect(rig.logs[0]!.consumed).toBe(first);
    expect(rig.logs[0]!.durable).toBe(first);
    delete rig.files.faults.fail;
    rig.set(0, 'c', '3');
    rig.nowMs += 100;
    rig.logWriter.round();
    expect(rig.content(0)).toBe(aof('SELECT 0', 'SET a 1', 'SET b 2', 'SET c 3').toString());
    expect(rig.logs[0]!.durable).toBe(rig.logs[0]!.written);
    expect(rig.control.error).toBe(0);
  });

  test.each(['everysec', 'no', 'always'] as const)('believes no sync under %s after one that failed under everysec', (policy) => {
    const rig = LogRig.fresh(1, 'everysec');
    const [log] = rig.logs as [EffectLog];
    rig.set(0, 'a', '1');
    rig.nowMs = 1000;
    rig.files.faults.fail = (operation) => (operation === 'sync' ? 'EIO' : undefined);
    rig.logWriter.round();
    delete rig.files.faults.fail;
    rig.control.setPolicy(policy);
    rig.files.put(incrementPath(0, 1, 2), Buffer.from(''));
    log.switchFile(1, 2);
    rig.set(0, 'b', 'x'.repeat(3 * log.capacityBytes));
    rig.nowMs = 5000;
    rig.logWriter.round();
    expect([rig.control.error, rig.control.holeError, log.durable, rig.content(0, 2)]).toEqual([EIO, EIO, 0, '']);
    log.switchFile(0, 0);
    rig.logWriter.round();
    expect([rig.control.error, rig.control.holeError]).toEqual([0, 0]);
  });

  test('at the stop gives up after a while and says what is missing', () => {
    const rig = LogRig.fresh(1, 'everysec');
    rig.files.faults.fail = (operation) => {
      rig.nowMs += 500;
      return operation === 'write' ? 'ENOSPC' : undefined;
    };
    rig.set(0, 'a', '1');
    rig.control.stop();
    for (let i = 0; i < 5 && !rig.control.ended; i++) rig.logWriter.round();
    expect(rig.control.error).toBe(ENOSPC);
    expect(rig.control.ended).toBe(true);
    expect(rig.lines.at(-1)).toBe('warning: The AOF files lack the last writes: the disk does not take them');
  });

  test('does not hide an error of ours', () => {
    const rig = LogRig.fresh(1, 'always');
    rig.files.faults.fail = () => {
      throw new TypeError('a mistake');
    };
    rig.set(0, 'a', '1');
    expect(() => rig.logWriter.round()).toThrow(TypeError);
  });
});

describe('whoever executes', () => {
  test.each(['everysec', 'no'] as const)('writes what it publishes to the file at once under %s', (policy) => {
    const rig = LogRig.fresh(2, policy);
    const position = rig.set(0, 'a', '1');
    expect(rig.content(0)).toBe(aof('SELECT 0', 'SET a 1').toString());
    expect(rig.logs[0]!.consumed).toBe(position);
    for (let i = 0; i < 100; i++) rig.set(0, 'a', 'x'.repeat(i * 7));
    expect(rig.content(0)).toContain(aof(`SET a ${'x'.repeat(99 * 7)}`).toString());
    expect(rig.content(0)).toHaveLength(rig.logs[0]!.written);
  });

  test('leaves the files to the log thread under always, and has them back afterwards', () => {
    const rig = LogRig.fresh(1, 'everysec');
    rig.control.setPolicy('always');
    rig.logWriter.round();
    const position = rig.set(0, 'a', '1');
    expect(rig.content(0)).toBe('');
    rig.control.setPolicy('everysec');
    rig.logWriter.round();
    expect(rig.logs[0]!.consumed).toBe(position);
    rig.set(0, 'b', '2');
    expect(rig.content(0)).toBe(aof('SELECT 0', 'SET a 1', 'SET b 2').toString());
  });

  test('goes on when the disk is full: nothing counts as written before the log thread has caught up', () => {
    const rig = LogRig.fresh(2, 'everysec');
    rig.files.faults.capacityBytes = rig.files.usedBytes + 30;
    const position = rig.set(0, 'a', '1');
    expect([position, rig.logs[0]!.consumed]).toEqual([aof('SELECT 0', 'SET a 1').length, 30]);
    delete rig.files.faults.capacityBytes;
    // Even another shard does not write by itself, since its log could then hold what the first one's lacks.
    rig.set(1, 'b', '2');
    expect(rig.content(1)).toBe('');
    const syncsWhileLent: boolean[] = [];
    rig.files.faults.fail = (operation) => {
      if (operation === 'sync') syncsWhileLent.push(rig.control.keeper.isLent);
      return undefined;
    };
    const before = rig.progressCount;
    rig.nowMs = 1000;
    rig.logWriter.round();
    expect(rig.progressCount).toBeGreaterThan(before);
    expect(syncsWhileLent).toEqual([false, false]);
    rig.set(0, 'c', '3');
    expect([rig.content(0), rig.content(1)]).toEqual([aof('SELECT 0', 'SET a 1', 'SET c 3').toString(), aof('SELECT 0', 'SET b 2').toString()]);
  });
});

describe('a log writer and a change of files', () => {
  test('splits the stream exactly at the switch, and makes the first file durable', () => {
    const rig = LogRig.fresh(1, 'no');
    rig.files.put(incrementPath(0, 1, 2), Buffer.from(''));
    const position = rig.set(0, 'a', '1');
    rig.logs[0]!.switchFile(1, 2);
    rig.set(0, 'b', '2');
    rig.logWriter.round();
    expect(rig.content(0, 1)).toBe(aof('SELECT 0', 'SET a 1').toString());
    expect(rig.content(0, 2)).toBe(aof('SELECT 0', 'SET b 2').toString());
    expect(rig.logs[0]!.durable).toBeGreaterThanOrEqual(position);
    expect(rig.logs[0]!.isSwitched).toBe(true);
  });

  test('continues a file at its end', () => {
    const rig = LogRig.fresh(1, 'always');
    rig.files.put(incrementPath(0, 1, 2), aof('SET old 1'));
    rig.logs[0]!.switchFile(1, 2);
    rig.set(0, 'a', '1');
    rig.logWriter.round();
    expect(rig.content(0, 2)).toBe(aof('SET old 1', 'SELECT 0', 'SET a 1').toString());
  });

  test('ends the log when effects are switched off, and replies that waited can go', () => {
    const rig = LogRig.fresh(1, 'everysec');
    const position = rig.set(0, 'a', '1');
    rig.logs[0]!.switchFile(0, 0);
    expect(rig.writers[0]!.enabled).toBe(false);
    rig.logWriter.round();
    expect(rig.logs[0]!.durable).toBe(position);
    rig.set(0, 'b', '2');
    rig.logWriter.round();
    expect(rig.content(0)).toBe(aof('SELECT 0', 'SET a 1').toString());
  });

  test('gives up what a full disk does not take when logging ends', () => {
    const rig = LogRig.fresh(1, 'everysec');
    rig.files.faults.capacityBytes = rig.files.usedBytes;
    rig.set(0, 'a', '1');
    rig.logWriter.round();
    expect(rig.control.error).toBe(ENOSPC);
    rig.logs[0]!.switchFile(0, 0);
    rig.logWriter.round();
    expect([rig.control.error, rig.logs[0]!.isSwitched, rig.content(0)]).toEqual([0, true, '']);
    expect(rig.lines.at(-1)).toBe('warning: The AOF files lack the last writes: logging has ended while they could not be written');
  });

  test('tries again when the next file cannot be opened', () => {
    const rig = LogRig.fresh(1, 'always');
    rig.logs[0]!.switchFile(1, 2);
    rig.set(0, 'a', '1');
    rig.logWriter.round();
    expect(rig.control.error).toBe(constants.errno.ENOENT);
    rig.files.put(incrementPath(0, 1, 2), Buffer.from(''));
    rig.logWriter.round();
    expect(rig.control.error).toBe(0);
    expect(rig.content(0, 2)).toBe(aof('SELECT 0', 'SET a 1').toString());
  });
});
