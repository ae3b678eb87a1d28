/**
 * The effects of JSON writes give the same documents whatever `json-auto-create-deep-paths` is where they are replayed.
 */
import { expect, test } from 'vitest';
import { Setting } from '../../../src/channel/control.ts';
import { familyDirectives } from '../../../src/families/list.ts';
import { CommandBench } from '../../unit/commands/command-bench.ts';

const directive = familyDirectives.findIndex(({ name }) => name === 'json-auto-create-deep-paths');
const start = 'JSON.SET d $ {"a":{},"b":{"n":1,"l":[],"s":""},"c":[{},3]}';

function benchWith(createsPaths: boolean): CommandBench {
  const bench = new CommandBench();
  bench.control.settings[Setting.familyDirectives + directive] = Number(createsPaths);
  return bench;
}

const documentsOf = (bench: CommandBench) => bench.run('JSON.MGET d new $');

test.each([
  'JSON.SET d $.x.y.z 5',
  'JSON.SET d $.x.y [0.1] FPHA FP16 NX',
  'JSON.SET d $.c[-2].x.y 5 NX',
  'JSON.SET d $["a\\"b"].größe.z 5',
  'JSON.SET d $.größe["it\'s"].z 5',
  'JSON.SET new .x.y 5',
  'JSON.SET d $.*.n 5',
  'JSON.SET d $..b.n 5',
  'JSON.MSET d $.x.y 5 new $.p.q 6 d $.*.n 7',
  'JSON.MERGE d $.x.y {"z":1,"gone":null}',
  'JSON.MERGE d $.x null',
  'JSON.MERGE d $.*.n 5',
  'JSON.NUMINCRBY d $.x.y 2',
  'JSON.NUMINCRBY d $..n 2',
  'JSON.NUMINCRBY d $.*.n 9223372036854775807',
  'JSON.STRAPPEND d $.*.s "x"',
  'JSON.ARRAPPEND d $.x.l 1 2',
  'JSON.ARRINSERT d $.*.l 0 1',
])('%s', (line) => {
  const documents = [true, false].map((createsPaths) => {
    const [primary, replica] = [benchWith(createsPaths), benchWith(!createsPaths)];
    for (const each of [start, line]) primary.run(each.split(' ').map((word) => Buffer.from(word)));
    replica.replay(primary.takeEffects());
    const written = documentsOf(primary);
    expect(documentsOf(replica)).toBe(written);
    for (const bench of [primary, replica]) bench.checkAndFlush();
    return written;
  });
  expect(documents[0] !== documents[1]).toBe(!line.endsWith(' null'));
});

test('the effect of a created path has only that, and a replay of what Redis logs follows the directive', () => {
  const [creating, plain] = [benchWith(true), benchWith(false)];
  for (const bench of [creating, plain]) bench.run(start.split(' '));
  creating.takeEffects();
  creating.run('JSON.NUMINCRBY d $.a.x.y 2');
  expect(creating.takeEffects().map(({ words }) => words.join(' '))).toEqual([
    'MULTI',
    'JSON.SET d $["a"]["x"] {"y":0}',
    'JSON.NUMINCRBY d $.a.x.y 2',
    'EXEC',
  ]);
  const words = 'JSON.SET d $.*.n 5'.split(' ').map((word) => Buffer.from(word));
  for (const bench of [creating, plain]) bench.replay([{ db: 0, words }]);
  expect([creating, plain].map((bench) => bench.read('JSON.GET d $.*.n'))).toEqual(['[5,5]', '[5]']);
});
