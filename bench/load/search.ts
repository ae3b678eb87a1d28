/**
 * Measures search indexes: the CPU time of searches and of indexed writes, how long others' GETs take beside a build and beside the largest
 * search, and KNN beside the VSIM of a redis-server from version 8 on, each at the least effort that finds 95 of 100 nearest vectors.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { Random } from '../../src/base/random.ts';
import { newestOf } from '../../test/support/redis-binary.ts';
import type { RespClient, Word } from '../../test/support/resp-client.ts';
import { asMap, ReplyError } from '../../test/support/resp-reply.ts';
import type { Server } from '../../test/support/server.ts';
import { connect, startProgram } from '../../test/support/start-server.ts';
import { type Contestant, withServer } from '../support/contestants.ts';
import { processorSeconds } from '../support/processor-time.ts';
import { grouped, type Report, round } from '../support/report.ts';
import { median, quantile } from '../support/statistics.ts';
import { VectorSource } from './vectors.ts';

type Command = readonly Word[];

interface Subject {
  readonly server: Server;
  readonly client: RespClient;
}

const creation = ['FT.CREATE', 'i', 'PREFIX', 1, 'd:', 'SCHEMA', 'text', 'TEXT', 'tag', 'TAG', 'number', 'NUMERIC'];
const dimension = 768;
const wanted = 10;
const recallMin = 0.95;
const efforts = [20, 30, 45, 70, 100, 150, 220, 330, 500, 750, 1100];
const replyTimeoutMs = 3_600_000;
/** The system only counts the time that a thread has used when it stops. */
const restMs = 20;

export async function measureSearch(contestant: Contestant, counts: readonly number[], report: Report): Promise<void> {
  report.section('Search: hashes with a tag, a number and ten words of 20,000; CPU time in µs, latency in ms');
  const rows = [];
  for (const count of counts) rows.push(await withServer(contestant, (server, client) => measureDocuments({ server, client }, count)));
  report.table(['documents', 'lone GET', 'tag and range', 'two words', 'HSET', 'indexed HSET', 'p99 of GET', 'beside a build', 'beside a sort of all', 'index bytes a document'], rows);
}

/** A tenth of the documents has each tag. 10,000 are in the range and have each of the two words, and 1,000 of them match. */
async function measureDocuments(subject: Subject, count: number): Promise<(string | number)[]> {
  const { client } = subject;
  const random = new Random(1);
  const word = (): string => `w${Math.floor(20_000 ** random.float()).toString(36)}ing`;
  const hashOf = (prefix: string, i: number): Command => {
    const place = (i * 7919) % count;
    const words = [place < 10_000 ? 'first' : word(), place >= 9000 && place < 19_000 ? 'second' : word(), ...Array.from({ length: 8 }, word)];
    return ['HSET', `${prefix}${i}`, 'text', words.join(' '), 'tag', `t${place % 10}`, 'number', place];
  };
  const writes = (prefix: string, from: number): Command[] => Array.from({ length: 10_000 }, (_, i) => hashOf(prefix, from + i));
  const settle = (): Promise<unknown> => client.call('FT.SEARCH', 'i', 'nothing');
  const measuredFrom = count - 50_000;
  for (let from = 0; from < measuredFrom; from += 10_000) await client.pipelineRaw(writes('d:', from));
  const idleMs = await p99Beside(subject, () => delay(1000));
  const buildMs = await p99Beside(subject, () => client.call(...creation).then(settle));
  const [plain, indexed] = [[], []] as [number[], number[]];
  for (let from = measuredFrom; from < count; from += 10_000) {
    plain.push(await cost(subject, writes('p:', from), 16, settle));
    indexed.push(await cost(subject, writes('d:', from), 16, settle));
  }
  const lone: Command[] = [['GET', 'none'], ['FT.SEARCH', 'i', '@tag:{t3} @number:[0 9999]'], ['FT.SEARCH', 'i', 'first second']];
  const loneUs = lone.map((): number[] => []);
  for (const command of lone.slice(1)) if ((await client.call(...command) as number[])[0] !== 1000) throw new Error(`${command.join(' ')} does not have 1,000 hits`);
  for (let turn = 0; turn < 9; turn++) for (const [i, command] of lone.entries()) loneUs[i]!.push(await cost(subject, Array.from({ length: 400 }, () => command), 1));
  const sortMs = await p99Beside(subject, () => client.callRaw('FT.SEARCH', 'i', '*', 'SORTBY', 'text', 'LIMIT', 0, 10_000, 'TIMEOUT', 0));
  const indexBytes = Number(asMap(await client.call('FT.INFO', 'i')).get('total_index_memory_sz_mb')) * 2 ** 20;
  return [grouped(count), ...[...loneUs, plain, indexed].map((each) => round(median(each))), ...[idleMs, buildMs, sortMs].map(round), Math.round(indexBytes / count)];
}

export async function measureNearest(tessera: Contestant, count: number, report: Report): Promise<void> {
  report.section(`Search: KNN ${wanted} among ${grouped(count)} vectors of ${dimension} floats, alone and behind a tag that a tenth has`);
  const redis = newestOf('redis');
  const source = new VectorSource(dimension);
  const queries = Array.from({ length: 50 }, () => source.next());
  const [ours, theirs] = [await open(await tessera.start({ save: '3600 1000000000' })), redis && await open(await startProgram(redis.command))];
  try {
    await ours.client.call('FT.CREATE', 'i', 'SCHEMA', 'tag', 'TAG', 'v', 'VECTOR', 'HNSW', 6, 'TYPE', 'FLOAT32', 'DIM', dimension, 'DISTANCE_METRIC', 'COSINE');
    for (let from = 0; from < count; from += 500) {
      const vectors = Array.from({ length: Math.min(500, count - from) }, (_, i) => [from + i, source.next()] as const);
      await ours.client.pipelineRaw(vectors.map(([i, vector]) => ['HSET', i, 'tag', i % 10, 'v', vector]));
      await theirs?.client.pipelineRaw(vectors.map(([i, vector]) => ['VADD', 'v', 'FP32', vector, i, 'SETATTR', `{"tag":${i % 10}}`]));
    }
    await linked(ours);
    const rows = [];
    for (const isFiltered of [false, true]) {
      const knn = (vector: Buffer, how: string, all = '*'): Command =>
        ['FT.SEARCH', 'i', `${isFiltered ? '@tag:{3}' : all}=>[KNN ${wanted} @v $v ${how}]`, 'PARAMS', 2, 'v', vector, 'NOCONTENT', 'TIMEOUT', 0, 'DIALECT', 2];
      const vsim = (vector: Buffer, effort: number): Command =>
        ['VSIM', 'v', 'FP32', vector, 'COUNT', wanted, 'EF', effort, ...(isFiltered ? ['FILTER', '.tag == 3', 'FILTER-EF', effort * 100] : []), 'NOTHREAD'];
      const truth = await ours.client.pipeline(queries.map((vector) => knn(vector, 'HYBRID_POLICY ADHOC_BF', '(-@tag:{none})'))) as unknown[][];
      const label = isFiltered ? 'filtered' : 'alone';
      rows.push([`${tessera.name}, ${label}`, ...await atRecall(ours, truth, (effort) => queries.map((vector) => knn(vector, `EF_RUNTIME ${effort}`)))]);
      if (theirs !== undefined) rows.push([`${redis!.name}, ${label}`, ...await atRecall(theirs, truth, (effort) => queries.map((vector) => vsim(vector, effort)))]);
    }
    report.table(['', 'effort', 'recall', 'CPU time of a lone search, µs'], rows);
    await theirs?.server.kill();
    report.remark(await measureRestarts(tessera, ours));
  } finally {
    await Promise.all([ours.server.kill(), theirs?.server.kill()]);
  }
}

async function atRecall(subject: Subject, truth: readonly (readonly unknown[])[], searches: (effort: number) => Command[]): Promise<(string | number)[]> {
  for (const effort of efforts) {
    const replies = await subject.client.pipeline(searches(effort)) as unknown[][];
    const recall = replies.flatMap((reply, i) => reply.filter((key) => typeof key === 'string' && truth[i]!.includes(key))).length / (truth.length * wanted);
    if (recall < recallMin && effort !== efforts.at(-1)) continue;
    const us = [];
    for (let turn = 0; turn < 41; turn++) us.push(await cost(subject, searches(effort), 1));
    return [effort, recall.toFixed(3), Math.round(median(us))];
  }
  return [];
}

/** Each start counts until all is there, graphs too. */
async function measureRestarts(tessera: Contestant, first: Subject): Promise<string> {
  const { dir } = first.server;
  const restart = async (before: Subject): Promise<Subject> => {
    await before.client.call('SAVE');
    await before.server.kill();
    return await open(await tessera.start({ dir }));
  };
  while (await figure(first, 'unsaved_vectors') > Math.max(1024, await figure(first, 'num_docs') / 100)) await delay(200);
  const indexed = await restart(first);
  await linked(indexed);
  const [indexedSeconds, restored] = [processorSeconds(indexed.server.pid), await figure(indexed, 'restored_vectors')];
  await indexed.client.call('FT.DROPINDEX', 'i');
  const plain = await restart(indexed);
  const plainSeconds = processorSeconds(plain.server.pid);
  await plain.server.kill();
  return `A restart takes ${round(indexedSeconds)} s of CPU time with the index, which has the links of ${grouped(restored)} vectors from its files, and ${round(plainSeconds)} s without.`;
}

async function open(server: Server): Promise<Subject> {
  return { server, client: await connect(server, 'tcp', replyTimeoutMs) };
}

async function figure({ client }: Subject, name: string): Promise<number> {
  return Number(asMap(await client.call('FT.INFO', 'i')).get(name));
}

async function linked(subject: Subject): Promise<void> {
  while (await figure(subject, 'indexing') + await figure(subject, 'unlinked_vectors') > 0) await delay(200);
}

/** Returns the microseconds of CPU time for each command. */
async function cost({ client, server }: Subject, commands: readonly Command[], pipeline: number, finish?: () => Promise<unknown>): Promise<number> {
  await delay(restMs);
  const before = processorSeconds(server.pid);
  for (let at = 0; at < commands.length; at += pipeline) {
    const [reply] = await client.pipeline(commands.slice(at, at + pipeline));
    if (reply instanceof ReplyError) throw new Error(reply.text);
  }
  await finish?.();
  await delay(restMs);
  return ((processorSeconds(server.pid) - before) * 1e6) / commands.length;
}

/** Returns the p99 in milliseconds of GETs that another client sends about once a millisecond. */
async function p99Beside({ server }: Subject, work: () => Promise<unknown>): Promise<number> {
  const other = await connect(server);
  const state = { isOver: false };
  const working = work().finally(() => { state.isOver = true; });
  const times: number[] = [];
  while (!state.isOver) {
    const fromMs = performance.now();
    await other.callRaw('GET', `none${times.length}`);
    times.push(performance.now() - fromMs);
    await delay(1);
  }
  await working;
  other.close();
  return quantile(times, 0.99);
}
