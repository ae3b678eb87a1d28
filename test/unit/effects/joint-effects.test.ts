import { expect, test } from 'vitest';
import { ChangedKey } from '../../../src/effects/changed-key.ts';
import { JointEffects } from '../../../src/effects/joint-effects.ts';
import { KeyEvent } from '../../../src/effects/key-events.ts';
import { aof } from '../persistence/aof-text.ts';
import { LogRig } from '../persistence/log-rig.ts';

const all = [0, 1, 2, 3, 4];

/** Returns what a batch adds to each of five files. */
function filesAfter(id: number, write: (effects: JointEffects) => void, rig = LogRig.fresh(all.length, 'no', 256)): string[] {
  const before = all.map((shard) => rig.content(shard).length);
  const effects = new JointEffects(rig.writers);
  effects.begin(id, all);
  write(effects);
  effects.end();
  for (const writer of rig.writers) writer.publish();
  rig.logWriter.round();
  return all.map((shard) => rig.content(shard).slice(before[shard]));
}

function remove(effects: JointEffects, slot: number, key: string): void {
  effects.change(KeyEvent.del, new ChangedKey().at(0, slot, Buffer.from(key), 0, key.length));
  effects.command(0, 'DEL', 1);
  effects.text(key);
}

const text = (...lines: string[]): string => aof(...lines).toString();

test('each effect is in the log of its key alone, and the batch names only those logs', () => {
  expect(filesAfter(7, (effects) => {
    effects.beginTransaction();
    for (const [slot, key] of [[1, 'a'], [3, 'b'], [6, 'c']] as const) remove(effects, slot, key);
    effects.endTransaction();
  })).toEqual(['', text('#B:7:0a', 'SELECT 0', 'DEL a', 'DEL c', '#E'), '', text('#B:7:0a', 'SELECT 0', 'DEL b', '#E'), '']);
});

test('a first line is corrected wherever in the ring it lies', () => {
  const rig = LogRig.fresh(all.length, 'no', 256);
  rig.set(1, 'a', '1');
  for (let id = 100; id < 400; id++) expect(filesAfter(id, (effects) => remove(effects, 1, 'abc'), rig)[1]).toBe(text(`#B:${id}:02`, 'DEL abc', '#E'));
});

test('a batch without effects leaves no trace, and one that only reads no lines', () => {
  expect(filesAfter(7, () => undefined).join('')).toBe('');
  expect(filesAfter(0, (effects) => remove(effects, 2, 'a'))).toEqual(['', '', text('SELECT 0', 'DEL a'), '', '']);
});

test('all shards have a part once a first line has left a full log', () => {
  const key = 'k'.repeat(300);
  const none = text('#B:7:1f', '#E');
  expect(filesAfter(7, (effects) => {
    remove(effects, 0, 'a');
    remove(effects, 1, key);
  })).toEqual([text('#B:7:1f', 'SELECT 0', 'DEL a', '#E'), text('#B:7:1f', 'SELECT 0', `DEL ${key}`, '#E'), none, none, none]);
});

test('a log with unsaved writes, which the batch may have read, has a part', () => {
  const rig = LogRig.fresh(all.length, 'always', 256);
  rig.set(4, 'read', '1');
  expect(filesAfter(7, (effects) => remove(effects, 0, 'a'), rig))
    .toEqual([text('#B:7:11', 'SELECT 0', 'DEL a', '#E'), '', '', '', text('SELECT 0', 'SET read 1', '#B:7:11', '#E')]);
});

test('a flush is in all logs, and a change of functions in the first', () => {
  const flush = text('#B:7:1f', 'SELECT 0', 'FLUSHALL', '#E');
  expect(filesAfter(7, (effects) => {
    effects.changeDatabases();
    effects.command(0, 'FLUSHALL', 0);
    effects.changeFunctions();
    effects.command(0, 'FUNCTION', 1);
    effects.text('FLUSH');
  })).toEqual([text('#B:7:1f', 'SELECT 0', 'FLUSHALL', 'FUNCTION FLUSH', '#E'), flush, flush, flush, flush]);
});
