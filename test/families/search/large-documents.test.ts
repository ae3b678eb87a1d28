/** A large document is indexed in many small steps, between which its key may change and the arena may fill up. */
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { Control } from '../../../src/channel/control.ts';
import { parseCreate } from '../../../src/families/search/definitions/parse.ts';
import type { Place, Source } from '../../../src/families/search/shard/source.ts';
import { ShardIndex } from '../../../src/families/search/shard/shard-index.ts';
import { sortInSteps } from '../../../src/families/search/shard/steps.ts';
import { tagGroup, textGroup } from '../../../src/families/search/shard/terms.ts';
import { VectorTools } from '../../../src/families/search/shard/vector-index.ts';
import { wordsOf } from '../../../src/families/search/text/words.ts';
import { ArenaFullError } from '../../../src/memory/arena.ts';
import { sized } from '../../support/long-run.ts';
import { seed } from '../../unit/base/seed.ts';
import { KeyspaceFixture } from '../../unit/keyspace/keyspace-fixture.ts';

const key = { slot: 1, bytes: Buffer.from('k'), offset: 0, length: 1 };

/** Returns an index of the one hash whose fields are in `hash`. An empty one does not exist. */
function indexOf(hash: Map<string, string>) {
  const { keyspace } = new KeyspaceFixture();
  const field = ({ bytes }: Place) => ({ bytes: Buffer.from(hash.get(String(bytes))!, 'latin1'), offset: 0, length: hash.get(String(bytes))!.length });
  const source = { open: () => hash.size > 0, field, expiresMs: Infinity } as unknown as Source;
  const definition = parseCreate('i STOPWORDS 0 SCHEMA t TEXT NOSTEM g TAG INDEXEMPTY n NUMERIC'.split(' '));
  return { keyspace, index: new ShardIndex(definition, { keyspace, control: Control.create(1), source, vectorTools: new VectorTools(keyspace.arena) }) };
}

test(`a text has the same terms in pieces as in one, and a step makes few of them (TEST_SEED=${seed})`, () => {
  const random = new Random(seed);
  const text = Array.from({ length: sized(20_000, 100_000) }, () => 'abcdeF_\\\\ -,,\n'[random.below(14)]).join('');
  const hash = new Map([['t', text], ['g', `${text},`], ['n', '1']]);
  const { index } = indexOf(hash);
  const changesOf = () => {
    const changes = [];
    for (let steps = index.update(key, 0, 0), before = index.terms.count, isDone = false; !isDone; before = index.terms.count) {
      isDone = steps.next().done!;
      changes.push(Math.abs(index.terms.count - before));
      hash.clear();
    }
    return changes;
  };
  expect(Math.max(...changesOf())).toBeLessThanOrEqual(64);
  const words = wordsOf(text, new Set());
  const tags = new Set(`${text},`.split(',').map((tag) => tag.trim().toLowerCase()));
  expect([index.terms.count, index.totalLength]).toEqual([new Set(words).size + tags.size, words.length]);
  expect([words.filter((word) => index.terms.find(textGroup, word) === 0), [...tags].filter((tag) => index.terms.find(tagGroup(1), tag) === 0)]).toEqual([[], []]);
  expect(Math.max(...changesOf())).toBeLessThanOrEqual(64);
  expect([index.terms.count, index.documentCount]).toEqual([0, 0]);
});

test('an arena that is full at any step keeps the document out, and nothing of it stays', () => {
  const hash = new Map([['t', Array.from({ length: 200 }, (_, i) => `w${i}`).join(' ')], ['g', 'tag'], ['n', '1']]);
  const { keyspace, index } = indexOf(hash);
  let failures = 0;
  for (; ; failures++) {
    let left = failures;
    keyspace.assureRoom = () => { if (left-- <= 0) throw new ArenaFullError(1); };
    Array.from(index.update(key, 0, 0));
    if (index.documentCount === 1) break;
    expect([index.terms.count, index.numbers.count(index.columns[0]!.list), index.figures.failures[0]!.count]).toEqual([0, 0, failures + 1]);
  }
  expect(failures).toBeGreaterThan(8);
});

test(`numbers are sorted in steps (TEST_SEED=${seed})`, () => {
  const random = new Random(seed);
  const numbers = Int32Array.from({ length: 9001 }, () => random.below(5000));
  const sorted = numbers.toSorted();
  expect([...sortInSteps(numbers)].length).toBeGreaterThan(8);
  expect([...numbers]).toEqual([...sorted]);
});
