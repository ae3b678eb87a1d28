/** What `tessera benchmark` concludes from its rounds. */
import { expect, test } from 'vitest';
import type { Rounds } from '../../../../src/cli/benchmark/measure.ts';
import { resultOf } from '../../../../src/cli/benchmark/report.ts';
import { verdictOf } from '../../../../src/cli/benchmark/verdict.ts';

const all = (value: number): number[] => Array.from({ length: 6 }, () => value);
const server = (product: Rounds['product'], own: Partial<Rounds>): Rounds => ({
  name: product,
  product,
  cores: 1,
  sharesCores: false,
  directives: {},
  perSecond: all(100),
  cpuUs: all(10),
  p99Ms: all(1),
  generatorBusy: all(0.5),
  compilerShare: all(0),
  ...own,
});
const [fast, costly, bound] = [{ perSecond: all(200) }, { cpuUs: all(15) }, { generatorBusy: all(0.97) }];

test.each<[string, Partial<Rounds>, Partial<Rounds>, string | null, string]>([
  ['a faster Tessera', { ...fast, ...bound }, {}, 'Tessera', 'serves 2.00 times the requests of Redis'],
  ['a faster but costlier one', { ...fast, ...costly }, {}, 'Tessera', 'Up to 100 requests a second, Redis is cheaper'],
  ['a faster Redis', {}, fast, 'Redis', 'Redis is the better choice'],
  ['equal rates at a higher cost', costly, {}, 'Redis', 'takes 1.50 times the CPU time of Redis'],
  ['a lead of 4%', { perSecond: all(104) }, {}, null, 'rate is noise'],
  ['a lead that one round contradicts', { perSecond: all(130).with(2, 99) }, {}, null, 'rate is noise'],
  ['a loser that the generator held back', fast, { ...bound, ...costly }, null, 'load generator limits'],
  ['a loser that still compiles', { compilerShare: all(0.3) }, fast, null, 'warming up'],
])('%s', (_, ours, peer, choice, text) => {
  expect(verdictOf([server('Tessera', ours), server('Redis', peer)])).toEqual({
    choice,
    text: expect.stringContaining(text),
  });
});

test('the fastest of each product are compared, on the fewest cores that reach its rate', () => {
  const ours = [90, 300, 305].map((rate, i) => server('Tessera', { cores: 2 ** i, perSecond: all(rate) }));
  const { text } = verdictOf([...ours, server('Valkey', {}), server('Valkey', { cores: 4, ...fast })]);
  expect(text).toContain('Tessera on 2 cores serves 1.50 times the requests of Valkey on 4 cores');
  expect(verdictOf(ours).choice).toBeNull();
});

test('Redis does not win while a larger Tessera still compiles', () => {
  const larger = server('Tessera', { cores: 8, compilerShare: all(0.3) });
  expect(verdictOf([server('Tessera', {}), larger, server('Redis', fast)]).choice).toBeNull();
});

test.each([
  ['Tessera', 'Redis'],
  ['Redis', 'Tessera'],
] as const)('%s does not lose while its rate on more cores is unknown', (product, other) => {
  const verdictWith = (larger: Partial<Rounds>) =>
    verdictOf([server(product, {}), server(product, { cores: 4, ...larger }), server(other, fast)]);
  const undecided = { choice: null, text: expect.stringContaining(`${product} on 4 cores`) };
  expect(verdictWith({ perSecond: all(350).with(2, 99) })).toEqual(undecided);
  expect(verdictWith(bound)).toEqual(undecided);
  expect(verdictWith({ perSecond: all(150).with(2, 99) }).choice).toBe(other);
});

test("a load's summary has the number of clients that were used", () => {
  const load = { name: 'blobs', summary: '1 MB and 8 clients', clientCount: 800, pacedPerSecond: 1 };
  expect(resultOf({ ...load, servers: [server('Tessera', {})] }).summary).toBe('1 MB and 800 clients');
});
