/** XREADGROUP with CLAIM takes pending entries from a tree by time, which every command of groups has to keep right. */
import { expect, test, vi } from 'vitest';
import { Random } from '../../../../src/base/random.ts';
import { TreeCursor } from '../../../../src/structures/tree-cursor.ts';
import { roundsOf, sized } from '../../../support/long-run.ts';
import { CommandBench } from '../command-bench.ts';

function open(count: number): CommandBench {
  const bench = new CommandBench();
  for (let i = 1; i <= count; i++) bench.run(`XADD s ${i} f v`);
  for (const line of ['XGROUP CREATE s g 0', 'XREADGROUP GROUP g c0 STREAMS s >', 'XREADGROUP GROUP g c0 CLAIM 1 STREAMS s >']) bench.run(line);
  return bench;
}

test('the entries that have been idle longest are claimed first, whatever has changed their times', () => {
  const bench = open(300);
  const random = new Random(1);
  for (let step = 0; step < roundsOf(400); step++) {
    const [id, consumer] = [1 + random.below(300), `c${1 + random.below(40)}`];
    const changes = [
      `XACK s g ${id}`, `XCLAIM s g ${consumer} 0 ${id} IDLE ${random.below(900)} FORCE`, `XAUTOCLAIM s g ${consumer} 0 ${id} COUNT 2`,
      `XNACK s g FAIL IDS 1 ${id}`, `XREADGROUP GROUP g ${consumer} COUNT 2 STREAMS s 0`, `XGROUP DELCONSUMER s g ${consumer}`,
    ];
    bench.run(changes[random.below(changes.length)]!);
    bench.nowMs += random.below(3);
    const pending = bench.read('XPENDING s g - + 300') as [string, string, number][];
    // An entry without a consumer has -1, and counts as idle for ever.
    const expected = pending.toSorted((one, other) => (other[2] >>> 0) - (one[2] >>> 0)).slice(0, 2).map(([each]) => each);
    const [[, claimed]] = bench.read('XREADGROUP GROUP g c0 CLAIM 0 COUNT 2 STREAMS s >') as [[string, string[][]]];
    expect(claimed.map(([each]) => each)).toEqual(expected);
  }
  bench.checkAndFlush();
});

test('a claim does not walk all pending entries', () => {
  const bench = open(sized(600, 3000));
  using steps = vi.spyOn(TreeCursor.prototype, 'next');
  for (const minIdleMs of [0, 0, 1000]) bench.run(`XREADGROUP GROUP g c1 CLAIM ${minIdleMs} COUNT 1 STREAMS s >`);
  expect(steps.mock.calls.length).toBeLessThan(20);
});
