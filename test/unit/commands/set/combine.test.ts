import { expect, it } from 'vitest';
import { Random } from '../../../../src/base/random.ts';
import { roundsOf } from '../../../support/long-run.ts';
import { seed } from '../../base/seed.ts';
import { CommandBench } from '../command-bench.ts';

const models: Readonly<Record<string, (a: Set<string>, b: Set<string>) => Set<string>>> = {
  SUNION: (a, b) => new Set([...a, ...b]),
  SDIFF: (a, b) => new Set([...a].filter((member) => !b.has(member))),
  SINTER: (a, b) => new Set([...a].filter((member) => b.has(member))),
};

it.each(Object.keys(models))('%s of small sets has the members of the model, and stores the same', (name) => {
  const random = new Random(seed);
  const bench = new CommandBench({ shards: 2 });
  const member = (): string => `${random.below(2) === 0 ? 'm' : ''}${random.below(30)}`;
  for (let round = 0; round < roundsOf(250); round++) {
    const sets = Array.from({ length: 1 + random.below(6) }, () => Array.from({ length: random.below(50) }, member));
    const keys = sets.map((members, i) => {
      bench.run(`DEL s${i}`);
      if (members.length > 0) bench.run(['SADD', `s${i}`, ...members]);
      return `s${i}`;
    });
    const read = (line: string[]): string[] => (bench.read(line) as unknown[]).map(String);
    const replied = read([name, ...keys]);
    expect(replied.toSorted()).toEqual([...sets.map((members) => new Set(members)).reduce(models[name]!)].toSorted());
    bench.run([`${name}STORE`, 'result', ...keys]);
    // Redis answers SUNION and SDIFF with the set that it would store, and so in that order.
    const inOrder = (members: string[]): string[] => (name === 'SINTER' ? members.toSorted() : members);
    expect(inOrder(read(['SMEMBERS', 'result']))).toEqual(inOrder(replied));
  }
  bench.checkAndFlush();
});
