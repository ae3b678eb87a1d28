/** Plays the recordings of Redis's search module. One shard has Redis's order of ties. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { stemOf } from '../../../src/families/search/text/words.ts';
import { longOnly } from '../../support/long-run.ts';
import { decodeReply } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { startTessera } from '../../support/start-server.ts';
import { readScenes, replayScenes, type Step } from '../replay.ts';

/** The replies that differ on purpose, with what we answer. */
const exceptions: readonly (readonly [command: RegExp, reply: RegExp])[] = [
  // LangChain writes no parentheses around a filter.
  [/ @tags:\{hat\} @price:\[0 20\] => \[KNN .* DIALECT 2$/, /^[*%][^]*d:2\r/],
  // Libraries look for these texts.
  [/^FT\.(SEARCH|AGGREGATE) no /, /^-no: no such index/],
  [/^FT\.DROPINDEX no$/, /^-Unknown Index name/],
];
const comparedInfo = ['index_name', 'index_options', 'index_definition', 'attributes', 'num_docs', 'hash_indexing_failures'];

const isExcepted = ({ c }: Step, reply: string): boolean => exceptions.some(([command, ours]) => command.test(c.join(' ')) && ours.test(reply));

let server: Server;
// The recordings have Redis's default.
beforeAll(async () => { server = await startTessera({ shards: 1, config: { 'search-min-prefix': '2' } }); });
afterAll(() => server.kill());

test.each([...longOnly(2), 3] as const)('answers as Redis does in RESP%i', async (protocol) => {
  const excepted: Step[] = [];
  const counted = (step: Step, reply: string): boolean => isExcepted(step, reply) && excepted.push(step) > 0;
  expect(await replayScenes(server, readScenes('redis-8.0-search').map(withWaitForScan), { protocol, comparable, isExcepted: counted })).toEqual([]);
  expect(excepted.length).toBe(7);
});

test('stems English words as Redis does', () => {
  const pairs = readScenes('redis-8.0-stems') as unknown as [word: string, stem: string][];
  expect(pairs.length).toBe(1626);
  expect(pairs.filter(([word, stem]) => stemOf(word, 'english') !== stem)).toEqual([]);
});

/** A bad document that is written during the initial scan may count as two failures, so a search waits for the scan of the empty server. */
function withWaitForScan(scene: readonly Step[]): Step[] {
  const r3 = '%5\r\n+attributes\r\n*0\r\n+format\r\n+STRING\r\n+results\r\n*0\r\n+total_results\r\n:0\r\n+warning\r\n*0\r\n';
  return scene.toSpliced(scene.findIndex(({ c }) => c[0] === 'FT.CREATE') + 1, 0, { c: ['FT.SEARCH', 'i', '*'], r2: '*1\r\n:0\r\n', r3 });
}

/** Scores and distances are compared to five digits, sets in any order, and of FT.INFO what does not depend on the implementation, with its position. */
function comparable(reply: string, { c: [command] }: Step): string {
  const value = decodeReply(Buffer.from(reply, 'latin1'));
  const flat = value instanceof Map ? [...value].flat() : value;
  if (command === 'FT.TAGVALS' && Array.isArray(flat)) return JSON.stringify(flat.map(String).toSorted());
  const compared = command === 'FT.INFO' && Array.isArray(flat) ? comparedInfo.map((name) => [flat.indexOf(name), flat[flat.indexOf(name) + 1]]) : value;
  const types = command === 'FT.INFO' ? '' : reply.match(/^[-+*%~,:_$]/gm)!.join('');
  return types + JSON.stringify(compared, (_, each) =>
    (each instanceof Map ? [...each] : /^\d+\.\d{8,}$/.test(String(each)) && !Array.isArray(each) ? Number(each).toPrecision(5) : each));
}
