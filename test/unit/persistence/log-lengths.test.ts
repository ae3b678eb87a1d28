import { expect, test } from 'vitest';
import { EffectLog, LogWord } from '../../../src/effects/effect-log.ts';
import { EffectWriter } from '../../../src/effects/effect-writer.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { checksumBytesBetween, LogLengths, measureLogs } from '../../../src/persistence/log-lengths.ts';
import type { OwnPlan } from '../../../src/persistence/recovery-plan.ts';
import { planRecovery } from './blocking-jobs.ts';
import { FaultyFiles } from './faulty-files.ts';
import { appendFilename, createGeneration, incrementPath, LogRig, root } from './log-rig.ts';

test('the timestamp that begins a file does not count as a part of the replication stream', () => {
  const files = new FaultyFiles(1);
  createGeneration(files, 1);
  const plan = planRecovery(files, { root, appendFilename, shardCount: 1, loadTruncated: true }) as OwnPlan;
  const empty = measureLogs(files, plan);
  const { control, logs, writers, logWriter } = new LogRig(files, 1, 'no', 256);
  control.setSecond(1_767_225_600);
  logs[0]!.withChecksums().switchFile(1, 1);
  writers[0]!.publishTimestamp();
  logWriter.round();
  const text = files.content(incrementPath(0)).toString();
  expect(text).toMatch(/^#TS:1767225600\r\n#CRC/);
  expect(checksumBytesBetween(files, plan, empty, measureLogs(files, plan))).toBe(text.length);
});

test('an effect counts before it is published, since the replication stream may have it by then', () => {
  const log = EffectLog.create(1024, LogControl.create('everysec'), { published() {}, interrupt() {} }).withChecksums();
  log.words[LogWord.enabled] = 1;
  const lengths = new LogLengths([log], { generation: 1, lengths: [100], lostBaseBytes: 0 });
  new EffectWriter(log).command(0, 'FLUSHDB', 0);
  const extent = lengths.now();
  expect(extent.lengths).toEqual([100 + '*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n*1\r\n$7\r\nFLUSHDB\r\n'.length]);
  expect(lengths.has(extent, 'consumed')).toBe(false);
  log.setConsumed(log.publish());
  expect([lengths.has(extent, 'consumed'), lengths.has(extent, 'durable')]).toEqual([true, false]);
});
