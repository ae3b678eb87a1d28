import { describe, expect, test } from 'vitest';
import { linuxFfi } from '../../../src/base/ffi.ts';

describe.runIf(linuxFfi() !== undefined)('the bench `day`', () => {
  test('plays the chosen events, and those that they follow', async () => {
    const { chosenScenes } = await import('../../../bench/load/day/measure.ts');
    const names = chosenScenes('handover,rewrite-2,burst').map(({ events }) => events.map(({ name }) => name));
    expect(names).toEqual([['burst', 'aof-on', 'rewrite', 'rewrite-2'], ['handover']]);
    expect(() => chosenScenes('snap')).toThrow("There is no event 'snap'. The events are restart, then,");
  });

  test('counts an exchange for the event in which it was due, whenever it was answered', async () => {
    const { outcomeOf } = await import('../../../bench/load/day/tables.ts');
    const span = { name: 'snapshot', fromMs: 1000, toMs: 1300, actSeconds: 0, cores: 0 };
    const answers = Float32Array.from(
      [
        [1010, 1],
        [999, 70],
        [1000, 2],
        [1300, 80],
        [1299, 500],
      ].flat(),
    );
    expect(outcomeOf(span, answers)).toMatchObject({
      count: 3,
      lateCount: 1,
      p50Ms: 2,
      longestMs: 500,
      stepsMs: [2, 0, 500],
    });
  });
});
