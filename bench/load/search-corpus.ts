/** Measures the CPU time of building an index of JSON documents with made-up text, and of the queries that read much of it. */
import { setTimeout as delay } from 'node:timers/promises';
import { Random } from '../../src/base/random.ts';
import type { RespClient } from '../../test/support/resp-client.ts';
import { asMap, ReplyError } from '../../test/support/resp-reply.ts';
import { type Contestant, withServer } from '../support/contestants.ts';
import { processorSeconds } from '../../src/benchmark/processor-time.ts';
import { grouped, type Report, round, spread } from '../support/report.ts';
import { median } from '../../src/benchmark/statistics.ts';

const schema = '$.name AS name TEXT WITHSUFFIXTRIE $.text AS text TEXT WITHSUFFIXTRIE $.country AS country TAG $.kinds[*] AS kinds TAG $.people AS people NUMERIC $.at AS at GEO';
const syllables = [...'bcdfghklmnprstvw'].flatMap((consonant) => [...'aeiou'].map((vowel) => consonant + vowel));
const endings = ['', '', '', 'n', 'r', 'l', 't', 'nd', 's', 'ed', 'ing', 'er'];
const vocabularySize = 300_000;
/** The first queries of a kind are not counted, since V8 compiles meanwhile. */
const [warmingCount, measuredCount] = [5, 15];

/** Each gives the words of its `i`th query. */
const queries: Readonly<Record<string, (i: number, farOffset: number) => string>> = {
  'a fuzzy word': (i) => `FT.SEARCH i %${wordOf(9000 + i)}x%`,
  'a suffix': (i) => `FT.SEARCH i *${wordOf(9000 + i).slice(-5)}`,
  'an infix': (i) => `FT.SEARCH i *${wordOf(9000 + i).slice(1, 6)}*`,
  'GROUPBY over all': () => 'FT.AGGREGATE i * GROUPBY 1 @country REDUCE COUNT 0 REDUCE AVG 1 @people',
  'a far page by a number': (_, offset) => `FT.SEARCH i * SORTBY people DESC LIMIT ${offset} 10`,
  'a far page by score': (_, offset) => `FT.SEARCH i * LIMIT ${offset} 10`,
  'a far page by a text': (_, offset) => `FT.SEARCH i * SORTBY name LIMIT ${offset} 10`,
};

export async function measureCorpus(contestant: Contestant, count: number, roundCount: number, report: Report): Promise<void> {
  const rounds: Map<string, number>[] = [];
  const farOffset = Math.floor(count / 20);
  let facts = '';
  for (let i = 0; i < roundCount; i++) {
    await withServer(contestant, async ({ pid }, client) => {
      const bytes = await writeCorpus(client, count);
      rounds.push(new Map([['building the index', await buildMs(pid, client)]]));
      for (const [name, queryOf] of Object.entries(queries)) {
        rounds.at(-1)!.set(name, await queryMs(pid, client, (turn) => queryOf(turn, farOffset)));
      }
      facts = `${grouped(count)} JSON documents of ${Math.round(bytes / 1e6)} MB with ${grouped(Number(asMap(await client.call('FT.INFO', 'i')).get('num_terms')))} terms`;
    });
  }
  report.section(`Search: ${facts}, in one shard; CPU time of the whole process`);
  const rows = [...rounds[0]!.keys()].map((name) => [name, rounds.map((each) => each.get(name)!)] as const);
  report.table(['', 'ms'], rows.map(([name, times]) => [name, spread(times)]));
  for (const [name, times] of rows) report.figure(name, median(times) < 1000 ? `${round(median(times))} ms` : `${round(median(times) / 1000)} s`);
}

/** A word's frequency is inverse to its rank, as in natural text. Returns the bytes of all documents. */
async function writeCorpus(client: RespClient, count: number): Promise<number> {
  const random = new Random(1);
  const words = (length: number): string => Array.from({ length }, () => wordOf(Math.floor(vocabularySize ** random.float()))).join(' ');
  let bytes = 0;
  for (let from = 0; from < count; from += 1000) {
    const documents = Array.from({ length: Math.min(1000, count - from) }, () => JSON.stringify({
      name: words(2), text: words(24), country: `c${Math.floor(250 ** random.float())}`, kinds: [`k${random.below(10)}`, `k${random.below(600)}`],
      people: Math.floor(1e7 ** random.float()), at: `${(random.float() * 360 - 180).toFixed(5)},${(random.float() * 140 - 70).toFixed(5)}`,
    }));
    bytes += documents.join('').length;
    await client.pipelineRaw(documents.map((document, i) => ['JSON.SET', `d:${from + i}`, '$', document]));
  }
  return bytes;
}

/** Frequent words are short. */
function wordOf(rank: number): string {
  let word = '';
  for (let rest = rank * 7; rest > 0; rest = Math.floor(rest / syllables.length)) word += syllables[rest * 37 % syllables.length]!;
  return word + endings[rank % endings.length]!;
}

async function buildMs(pid: number, client: RespClient): Promise<number> {
  const before = processorSeconds(pid);
  await client.call(...`FT.CREATE i ON JSON SCHEMA ${schema}`.split(' '));
  while (Number(asMap(await client.call('FT.INFO', 'i')).get('indexing')) > 0) await delay(200);
  return (processorSeconds(pid) - before) * 1000;
}

async function queryMs(pid: number, client: RespClient, queryOf: (i: number) => string): Promise<number> {
  const times: number[] = [];
  let hasFound = false;
  for (let i = 0; i < warmingCount + measuredCount; i++) {
    const before = processorSeconds(pid);
    const reply = await client.call(...queryOf(i).split(' '), 'TIMEOUT', 0);
    if (reply instanceof ReplyError) throw new Error(`${queryOf(i)} is refused: ${JSON.stringify(reply)}`);
    hasFound ||= (reply as unknown[]).length >= 3;
    // The system only counts the time that a thread has used when it stops.
    await delay(20);
    times.push((processorSeconds(pid) - before) * 1000);
  }
  if (!hasFound) throw new Error(`no query such as ${queryOf(0)} has found anything`);
  return median(times.slice(warmingCount));
}
