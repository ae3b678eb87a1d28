/**
 * Compares vector sets: CPU time of VADD and VSIM, memory an element, and how many of the really nearest elements a search finds. The
 * servers take turns, and get the same vectors. Those are made of a few directions that all share, with some noise, as embeddings are.
 * A redis-server before version 8 has no vector sets. Later ones search in threads whose time is lost with them, so NOTHREAD keeps them from that.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { Random } from '../../src/base/random.ts';
import type { RespClient, Word } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { connect } from '../../test/support/start-server.ts';
import type { Contestant } from '../support/contestants.ts';
import { info } from '../support/info.ts';
import { processorSeconds } from '../../src/benchmark/processor-time.ts';
import { grouped, round } from '../support/report.ts';
import type { Report } from '../support/report.ts';
import { median } from '../../src/benchmark/statistics.ts';

const dimension = 300;
const directionCount = 30;
const noise = 0.3;
const rounds = 10;
const searchesPerRound = 200;
/** So many additions of a round are measured. The others go to all servers at once, and look for neighbours half as long as usual. */
const measuredPerRound = 3000;
const hurriedEffort = 100;
const comparedSearches = 50;
const wanted = 10;
/** So many commands are sent together, since a command that comes alone costs above all the threads that are woken for it. */
const pipeline = 16;
const replyTimeoutMs = 600_000;
/** So many additions that are not measured are sent together. */
const fillingStep = 500;
/** The system only counts the time that a thread has used when it stops. */
const restMs = 20;

interface Subject {
  readonly name: string;
  readonly server: Server;
  readonly client: RespClient;
  readonly addUs: number[];
  readonly searchUs: number[];
}

export async function measureVectors(contestants: readonly Contestant[], count: number, report: Report): Promise<void> {
  report.section(`Vector sets: ${grouped(count)} vectors of ${dimension} components, medians of ${rounds} rounds`);
  const subjects: Subject[] = [];
  try {
    for (const { name, start } of contestants) {
      const server = await start();
      subjects.push({ name, server, client: await connect(server, 'tcp', replyTimeoutMs), addUs: [], searchUs: [] });
    }
    const source = new VectorSource();
    const before = await Promise.all(subjects.map(usedBytes));
    for (let turn = 0; turn < rounds; turn++) {
      const first = Math.floor((turn * count) / rounds);
      const end = Math.floor(((turn + 1) * count) / rounds);
      const measuredFrom = Math.max(first, end - measuredPerRound);
      for (let at = first; at < measuredFrom; at += fillingStep) {
        const additions = addAll(source, at, Math.min(at + fillingStep, measuredFrom), ['EF', hurriedEffort]);
        await Promise.all(subjects.map(({ client }) => client.pipelineRaw(additions)));
      }
      const additions = addAll(source, measuredFrom, end);
      const queries = Array.from({ length: searchesPerRound }, () => source.next());
      for (const subject of turn % 2 === 0 ? subjects : subjects.toReversed()) {
        subject.addUs.push(await cost(subject, additions));
        subject.searchUs.push(await cost(subject, queries.map((query) => ['VSIM', 'v', 'FP32', query, 'COUNT', wanted, 'NOTHREAD'])));
      }
      console.log(`${turn + 1}/${rounds}  ${subjects.map(({ name, addUs, searchUs }) => `${name} VADD ${round(addUs.at(-1)!)} VSIM ${round(searchUs.at(-1)!)}`).join('  ')}`);
    }
    const queries = Array.from({ length: comparedSearches }, () => source.next());
    const rows: string[][] = [];
    for (const [i, subject] of subjects.entries()) {
      const bytes = (await usedBytes(subject) - before[i]!) / count;
      const found = await recall(subject.client, queries);
      rows.push([subject.name, round(median(subject.addUs)), round(subject.addUs.at(-1)!), round(median(subject.searchUs)), round(subject.searchUs.at(-1)!), round(bytes), `${(found * 100).toFixed(1)}%`]);
    }
    report.table(['server', 'VADD CPU µs', 'last round', 'VSIM CPU µs', 'last round', 'used_memory an element', `of the nearest ${wanted} found`], rows);
    for (const row of rows) console.log(row.join('  '));
  } finally {
    for (const { client, server } of subjects) {
      client.close();
      await server.kill();
    }
  }
}

/** Returns the commands that add the elements from one number up to another. */
function addAll(source: VectorSource, from: number, to: number, options: readonly Word[] = []): Word[][] {
  return Array.from({ length: to - from }, (_, i) => ['VADD', 'v', 'FP32', source.next(), `element:${from + i}`, ...options]);
}

class VectorSource {
  readonly #random = new Random(1);
  readonly #directions: number[][];

  constructor() {
    this.#directions = Array.from({ length: directionCount }, () => Array.from({ length: dimension }, () => this.#draw()));
  }

  /** Returns the bytes of a vector. */
  next(): Buffer {
    const shares = this.#directions.map(() => this.#draw());
    const vector = Float32Array.from(this.#directions[0]!, (_, i) => this.#directions.reduce((sum, direction, j) => sum + direction[i]! * shares[j]!, this.#draw() * noise));
    return Buffer.from(vector.buffer);
  }

  /** Returns a number around 0, where there are most. */
  #draw(): number {
    let sum = -1.5;
    for (let i = 0; i < 3; i++) sum += this.#random.below(2 ** 24) / 2 ** 24;
    return sum;
  }
}

/** Returns the microseconds of CPU time that the server takes for each command. */
async function cost({ client, server }: Subject, commands: readonly (readonly Word[])[]): Promise<number> {
  await delay(restMs);
  const before = processorSeconds(server.pid);
  for (let at = 0; at < commands.length; at += pipeline) await client.pipelineRaw(commands.slice(at, at + pipeline));
  await delay(restMs);
  return ((processorSeconds(server.pid) - before) * 1e6) / commands.length;
}

async function usedBytes({ client }: Subject): Promise<number> {
  return Number((await info(client, 'memory')).get('used_memory'));
}

/** Returns the share of the really nearest elements that searches find. */
async function recall(client: RespClient, queries: readonly Buffer[]): Promise<number> {
  let found = 0;
  for (const query of queries) {
    const nearest = new Set(await client.call('VSIM', 'v', 'FP32', query, 'COUNT', wanted, 'TRUTH') as string[]);
    for (const name of await client.call('VSIM', 'v', 'FP32', query, 'COUNT', wanted) as string[]) found += Number(nearest.has(name));
  }
  return found / queries.length / wanted;
}
