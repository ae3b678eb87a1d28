import { expect, test } from 'vitest';
import { EffectLog, LogWord } from '../../../src/effects/effect-log.ts';
import { EffectWriter } from '../../../src/effects/effect-writer.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { LogLengths } from '../../../src/persistence/log-lengths.ts';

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
