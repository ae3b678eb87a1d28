/**
 * Random commands on values that are on disk before each of them, beside the same commands on values in memory. Whoever forgets that a
 * value may be away is found out, and so are views of memory that are kept while a value comes back.
 */
import { expect, test } from 'vitest';
import { ColdUpkeep } from '../../../src/eviction/cold-upkeep.ts';
import { lookup, Place, placeOf } from '../../../src/commands/table/table.ts';
import { describeCommand, makeEpisode } from '../../generator/episode.ts';
import { families } from '../../generator/grammar.ts';
import { agree } from '../../generator/judge.ts';
import { sized } from '../../support/long-run.ts';
import { CommandBench } from '../commands/command-bench.ts';
import { StrictArena } from '../memory/strict-arena.ts';
import { makeColdFiles } from './cold-fixture.ts';

const seed = Number(process.env['TEST_SEED'] ?? 20_261);
const commandCount = sized(80, 500);
/** The words of an effect that do not depend on the order in which a table has its elements. */
const fixedWords = 2;

test.each(Object.keys(families))(`commands of the family %s do not notice that values are on disk (TEST_SEED=${seed})`, (family) => {
  const fixtures = [makeColdFiles(), makeColdFiles()];
  const [warm, cold] = [
    new CommandBench({ shards: 2 }),
    new CommandBench({ shards: 2, makeArena: (size) => new StrictArena(size), coldFilesOf: (shard) => fixtures[shard]!.files }),
  ];
  const shifts = cold.keyspaces.map((keyspace) => new ColdUpkeep(keyspace));
  const commands = makeEpisode(seed, commandCount, family).filter(([name]) => {
    const word = Buffer.from(name!);
    const id = lookup(word, 0, word.length);
    return placeOf[id] === Place.shard;
  });
  for (const command of commands) {
    const words = command.map(String);
    const wanted = warm.runBytes(words);
    for (const shift of shifts) shift.moveAll();
    const given = cold.runBytes(words);
    expect({ command: describeCommand(command), reply: (agree(command, wanted, given) ? wanted : given).toString('latin1') })
      .toEqual({ command: describeCommand(command), reply: wanted.toString('latin1') });
    const [wantedEffects, givenEffects] = [warm, cold].map((bench) => bench.effects().map((text) => text.split(' ', fixedWords)));
    expect(givenEffects).toEqual(wantedEffects);
  }
  cold.checkAndFlush();
  expect(fixtures.map(({ open }) => open.size)).toEqual([0, 0]);
});
