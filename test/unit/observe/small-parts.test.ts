/** Rates, recent maxima, the memory report and command logs. */
import { describe, expect, it } from 'vitest';
import { ExceededTime } from '../../../src/observe/exceeded-time.ts';
import type { MemoryFigures } from '../../../src/observe/memory-figures.ts';
import { memoryReport } from '../../../src/observe/memory-report.ts';
import { Rate } from '../../../src/observe/rate.ts';
import { RecentMaximum } from '../../../src/observe/recent-maximum.ts';
import { defaultValues } from '../../../src/config/options.ts';
import { CommandLog } from '../../../src/observe/command-log.ts';

describe('a rate', () => {
  it('is the mean of the newest samples', () => {
    const rate = new Rate(0, 0);
    for (let i = 1; i <= 16; i++) rate.sample(i * 10, i * 100);
    expect(rate.perSecond).toBe(100);
    for (let i = 17; i <= 24; i++) rate.sample(160, i * 100);
    expect(rate.perSecond).toBe(50);
  });

  it('survives a counter that was set back, and clocks that stand', () => {
    const rate = new Rate(1000, 0);
    rate.sample(32, 1000);
    expect(rate.perSecond).toBe(2);
    rate.sample(99, 1000);
    expect(rate.perSecond).toBe(2);
    rate.reset(0, 2000);
    rate.sample(16, 3000);
    expect(rate.perSecond).toBe(1);
  });
});

describe('exceeded time', () => {
  it('runs while the limit is exceeded, and adds up', () => {
    const time = new ExceededTime();
    for (const [isExceeded, atMs] of [[false, 0], [true, 100], [true, 150], [false, 300], [true, 1000]] as const) time.note(isExceeded, atMs);
    expect([time.currentMs(1040), time.totalMs(1040)]).toEqual([40, 240]);
    time.note(false, 1050);
    expect([time.currentMs(2000), time.totalMs(2000)]).toEqual([0, 250]);
    time.reset();
    expect(time.totalMs(2000)).toBe(0);
  });
});

describe('a recent maximum', () => {
  it('forgets what is older than eight seconds', () => {
    const maximum = new RecentMaximum();
    maximum.note(50, 1_000_000);
    maximum.note(20, 1_003_000);
    maximum.note(10, 1_003_500);
    expect([1_003_900, 1_007_999, 1_008_000, 1_010_999, 1_011_000].map((atMs) => maximum.get(atMs))).toEqual([50, 50, 20, 20, 0]);
  });
});

describe('the memory report', () => {
  const mb = 2 ** 20;
  const figures: MemoryFigures = {
    usedBytes: 100 * mb, peakBytes: 100 * mb, startupBytes: 256, overheadBytes: mb, datasetBytes: 99 * mb, datasetPercent: 99, peakPercent: 100,
    reservedBytes: 101 * mb, heldBytes: 101 * mb, residentBytes: 300 * mb, fragmentationBytes: mb, fragmentationRatio: 1,
    logBytes: 0, clusterLinkBytes: 0, scriptBytes: 0, functionBytes: 0,
  };
  it.each<[string, Partial<MemoryFigures>, number, string]>([
    ['little data', { usedBytes: mb }, 0, 'too little data'],
    ['nothing', {}, 0, 'Nothing found'],
    ['a limit far away', {}, 1000 * mb, 'Nothing found'],
    ['a limit nearly reached', {}, 105 * mb, 'maxmemory'],
    ['free room in pages', { reservedBytes: 141 * mb, heldBytes: 141 * mb }, 0, 'free room'],
    ['free pages that are kept', { heldBytes: 142 * mb }, 0, '41.00M of free pages'],
    ['data that was swapped out', { fragmentationRatio: 0.5 }, 0, 'swapped out'],
  ])('finds %s', (_, change, limitBytes, words) => {
    const fullness = { limitBytes, share: limitBytes && figures.usedBytes / limitBytes };
    expect(memoryReport({ ...figures, ...change }, fullness)).toContain(words);
  });
});

describe('a command log', () => {
  it('keeps the newest entries, and the first arguments and bytes of each', () => {
    const values = { ...defaultValues(), 'slowlog-max-len': 2, 'slowlog-entry-max-argc': 3, 'slowlog-entry-max-string-len': 4 };
    const log = new CommandLog('slow', values);
    const client = { address: '1.2.3.4:5', name: 'me', user: 'default' };
    const words = ['SET', 'key', 'value', 'EX', '10'].map((word) => Buffer.from(word));
    const call = { id: 0, args: words, lengths: words.map(({ length }) => length), argc: words.length, rank: 0 };
    for (let i = 0; i < 3; i++) log.add(1500 + i * 1000, 12.9, call, client);
    expect(log.newest(-1).map(({ id }) => id)).toEqual([2, 1]);
    const [{ args, figure, atSeconds }] = [log.newest(1)[0]!];
    expect([args.map(String), figure, atSeconds]).toEqual([['SET', 'key', '... (3 more arguments)'], 12, 3]);
    log.reset();
    log.add(0, 1, { ...call, args: [Buffer.from('GET'), Buffer.from('abcdef')], lengths: [3, 6], argc: 2 }, client);
    expect(log.newest(5).map((entry) => [entry.id, entry.args.map(String)])).toEqual([[3, ['GET', 'abcd... (2 more bytes)']]]);
  });
});
