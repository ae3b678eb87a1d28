/** Commands set the change mark before they change anything: one that fails without it has left all keys as they were. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { lookup, Place, placeOf } from '../../../src/commands/table/table.ts';
import { changeMark } from '../../../src/keyspace/change-mark.ts';
import { dumpValue } from '../../../src/persistence/rdb/value-codec.ts';
import { makeEpisode } from '../../generator/episode.ts';
import { sized } from '../../support/long-run.ts';
import { CommandBench, type CommandLine } from './command-bench.ts';
import { readEventLines } from '../../agreement/commands/redis-events.ts';

let bench: CommandBench;
/** The keys and the number of effects when the mark was unset. */
let unmarked = '';
let isSet = false;
/** Whether keys had changed, or an effect was written, before the mark was set. */
let isLate = false;

beforeEach(() => {
  bench = new CommandBench();
  Object.defineProperty(changeMark, 'isSet', {
    configurable: true,
    get: () => isSet,
    set: (value: boolean) => {
      if (value && !isSet) isLate ||= state() !== unmarked;
      if (!value && isSet) unmarked = state();
      isSet = value;
    },
  });
});
afterEach(() => { Object.defineProperty(changeMark, 'isSet', { value: false, writable: true }); });

function state(): string {
  return bench.effectCount + JSON.stringify(bench.dataset((keyspace, entry) => dumpValue(keyspace, entry).toString('latin1')), (_, value) => (typeof value === 'bigint' ? String(value) : value));
}

/** Runs a command; false if it has changed keys, or left effects, while the mark was not set. */
function isMarked(line: CommandLine): boolean {
  bench.takeEffects();
  isSet = false;
  isLate = false;
  unmarked = state();
  bench.run(line);
  return !isLate && (isSet || state() === unmarked);
}

test('every command that changes keys', () => {
  const wrongOnes = readEventLines().flatMap(({ before, commands }) => {
    const wrong = [...before, ...commands].filter((line) => (line.startsWith('@') ? ((bench.nowMs += Number(line.slice(1))), false) : !isMarked(line)));
    bench.checkAndFlush();
    return wrong;
  });
  expect(wrongOnes).toEqual([]);
});

test('the commands about vector sets, of which nobody is told', () => {
  const lines = [
    'VADD v VALUES 1 1 a', 'VADD v VALUES 1 -1 a', 'VADD v VALUES 1 2 b SETATTR x', 'VADD v VALUES 2 1 1 b', 'VSETATTR v a y', 'VSETATTR v a ""', 'VREM v a', 'VREM v a', 'VREM v b',
  ];
  expect(lines.filter((line) => !isMarked(line))).toEqual([]);
  bench.checkAndFlush();
});

test.each(sized([1], [1, 2]))('random commands (seed %i)', (seed) => {
  const commands = makeEpisode(seed, sized(150, 700)).filter(([name]) => {
    const id = lookup(Buffer.from(name!), 0, name!.length);
    return id >= 0 && placeOf[id] !== Place.door && placeOf[id] !== Place.container;
  });
  expect(commands.filter((words) => !isMarked(words)).map((words) => words.join(" "))).toEqual([]);
});
