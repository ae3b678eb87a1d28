/** Commands about a whole database while a migration hides slots. The main thread changes the marks at any time, also during a command. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { SLOT_COUNT } from '../../../../src/base/crc16.ts';
import { slotOfKey } from '../../../../src/base/slot-of-key.ts';
import { Setting, SlotMark } from '../../../../src/channel/control.ts';
import { CommandBench } from '../command-bench.ts';
import { play } from '../play.ts';

let bench: CommandBench;
beforeEach(() => {
  bench = new CommandBench({ shards: 4 });
  bench.run('SET a 1');
  bench.control.settings[Setting.hasHiddenSlots] = 1;
});
afterEach(() => bench.checkAndFlush());

const answers = `
  DBSIZE     -> :1
  RANDOMKEY  -> $1 a
  KEYS *     -> *1 $1 a
  SCAN 0     -> *2 $1 0 *1 $1 a
`;

test('keys of hidden slots are left out', () => {
  for (const key of ['b', 'c']) {
    bench.run(`SET ${key} 1`);
    bench.control.slotMarks[slotOfKey(key)] = SlotMark.hidden;
  }
  expect(play(bench, answers)).toEqual([]);
});

test('a database whose keys are all hidden is empty', () => {
  bench.control.slotMarks.fill(SlotMark.hidden);
  expect(play(bench, 'DBSIZE -> :0\nRANDOMKEY -> $-1\nKEYS * -> *0')).toEqual([]);
});

test('RANDOMKEY draws from all shards, though most keys are hidden', () => {
  const visible = ['a', 'b', 'c', 'd'];
  for (const key of visible) bench.run(`SET ${key} 1`);
  for (let i = 0; i < 20; i++) bench.run(`SET {06S}${i} 1`);
  bench.control.slotMarks[slotOfKey('{06S}')] = SlotMark.hidden;
  expect(new Set(Array.from({ length: 100 }, () => bench.read('RANDOMKEY')))).toEqual(new Set(visible));
});

test.each(answers.trim().split(/\n\s*/))('a migration ends during %s', (line) => {
  const { control } = bench;
  const isHidden = control.isHidden.bind(control);
  control.slotMarks[SLOT_COUNT - 1] = SlotMark.hidden;
  control.isHidden = (slot) => {
    if (slot >= SLOT_COUNT) throw new Error('the command looks beyond the last slot');
    control.slotMarks[SLOT_COUNT - 1] = control.settings[Setting.hasHiddenSlots] = 0;
    return isHidden(slot);
  };
  expect(play(bench, line)).toEqual([]);
});
