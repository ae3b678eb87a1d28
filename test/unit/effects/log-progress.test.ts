/** Gigabytes pass through a log while its disk, or a reply, stays behind. */
import { describe, expect, test } from 'vitest';
import { EffectLog, LogWord } from '../../../src/effects/effect-log.ts';
import { EffectWriter } from '../../../src/effects/effect-writer.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { LogLengths } from '../../../src/persistence/log-lengths.ts';
import { SyncedOffset } from '../../../src/server/replication/synced-offset.ts';
import { LogRig } from '../persistence/log-rig.ts';
import { takePublished } from './effect-bytes.ts';

const gibibyte = 2 ** 30;

function open(): EffectLog {
  const log = EffectLog.create(1024, LogControl.create('no'), { published() {}, interrupt() {} });
  log.words[LogWord.enabled] = 1;
  return log;
}

/** Moves the positions as if so many GiB had been written to the file. */
function pass(log: EffectLog, gibibytes: number): void {
  for (let i = 0; i < gibibytes; i++) {
    for (const word of [LogWord.head, LogWord.written, LogWord.limit]) log.words[word]! += gibibyte;
    log.setConsumed(log.written, log.fileEnd);
  }
}

describe.each([1, 2, 3, 4, 5])('with %i GiB unsynced', (gibibytes) => {
  test('neither WAITAOF nor a reply under always takes the log for synced', () => {
    const log = open();
    const synced = new SyncedOffset([log]);
    const lengths = new LogLengths([log], { generation: 1, lengths: [100], lostBaseBytes: 0 });
    pass(log, gibibytes);
    log.control.setPolicy('always');
    const extent = lengths.now();
    const state = () => [synced.at(7), lengths.has(extent, 'durable'), log.isSaved];
    expect(extent.lengths).toEqual([100 + gibibytes * gibibyte]);
    expect(state()).toEqual([0, false, false]);
    log.setDurable(gibibytes * gibibyte);
    expect(state()).toEqual([7, true, true]);
  });

  test('a checksum line tells how much that is', () => {
    const log = open().withChecksums();
    log.setDurable(-1);
    pass(log, gibibytes);
    new EffectWriter(log).command(0, 'FLUSHDB', 0);
    log.publish();
    const [, section, unsynced] = /#CRC:(\d+):\w+:(\d+)/.exec(takePublished(log).toString()) ?? [];
    expect(Number(unsynced) - Number(section)).toBe(gibibytes * gibibyte + 1);
  });

  test('a sync is made, and counts for all of them', () => {
    const rig = LogRig.fresh(1, 'no').withSlowSyncs();
    const log = rig.logs[0]!;
    const length = rig.set(0, 'a', '1');
    pass(log, gibibytes);
    rig.control.requestSync();
    rig.logWriter.round();
    expect(log.progress.isDurable(log.written)).toBe(false);
    rig.endSync(0);
    expect(log.progress.durableLength).toBe(length + gibibytes * gibibyte);
  });

  test('a reply that has waited meanwhile finds its effects in the file', () => {
    const log = open();
    new EffectWriter(log).command(0, 'FLUSHDB', 0);
    const position = log.publish();
    expect(log.progress.isSaved(position)).toBe(false);
    pass(log, gibibytes);
    expect(log.progress.isSaved(position)).toBe(true);
  });
});
