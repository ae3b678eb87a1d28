/**
 * Measures work on a whole data set: a snapshot, a restart, two full syncs, and the eviction of a fifth. Another client
 * sends an MGET of 20 keys every 5 ms. It needs Linux, three times the data's memory, and twice its size on disk.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { Random } from '../../src/base/random.ts';
import { childSeconds, wholeProcessSeconds } from '../../src/benchmark/processor-time.ts';
import { byTurns, median } from '../../src/benchmark/statistics.ts';
import type { Server } from '../../test/support/server.ts';
import { until } from '../../test/support/until.ts';
import { type Contestant, withClient } from '../support/contestants.ts';
import { info } from '../support/info.ts';
import { grouped, percent, type Report, round, spread, times } from '../support/report.ts';
import { ThreadWatch } from '../support/thread-watch.ts';

const timeoutMs = 900_000;
const config = { 'repl-diskless-sync-delay': '0' };
/** The threads of which a larger host has more. */
const pooledThread = /^shard-|^compress|V8/;

/** A unit of 15 keys is ten short strings, three texts of 2 KB that expire, and two hashes. */
const [unitsPerGb, keysPerUnit, unitsPerCall] = [100_000, 15, 1000];
const fillScript = `
local function text(n, length) return ARGV[2]:sub(n % 5000 + 1, n % 5000 + length) end
for unit = tonumber(ARGV[1]), ARGV[1] + ${unitsPerCall - 1} do
  for n = unit * 10, unit * 10 + 9 do redis.call('SET', 'flag:' .. n, 'a short value of about forty bytes ' .. n) end
  for n = unit * 3, unit * 3 + 2 do redis.call('SET', 'page:' .. n, text(n, 2000), 'EX', 86400) end
  for n = unit * 2, unit * 2 + 1 do
    redis.call('HSET', 'session:' .. n, 'user', n, 'seen', unit, 'context', text(n, 600))
  end
end`;

const titles = {
  seconds: 'seconds',
  cpuSeconds: 'CPU seconds',
  peakMb: "the replica's peak, MB",
  waitMs: 'longest wait, ms',
};
const shown = {
  BGSAVE: ['seconds', 'cpuSeconds', 'waitMs'],
  restart: ['seconds', 'cpuSeconds'],
  'full sync': ['seconds', 'cpuSeconds', 'waitMs'],
  'second full sync': ['seconds', 'cpuSeconds', 'peakMb'],
  'a fifth is evicted': ['seconds', 'cpuSeconds', 'waitMs'],
} as const;
type Step = keyof typeof shown;
type Figures = Record<keyof typeof titles | 'busiestShare' | 'singleShare' | 'secondsPerGb', number>;

/** The first contestant is Tessera. */
export async function measureSize(
  contestants: readonly Contestant[],
  gb: number,
  rounds: number,
  report: Report,
): Promise<void> {
  const unitCount = Math.ceil((gb * unitsPerGb) / unitsPerCall) * unitsPerCall;
  const runs = await byTurns(contestants, rounds, (contestant) => new Run(contestant, unitCount).measure());
  const of = (step: Step, field: keyof Figures): number[][] =>
    runs.map((own) => own.map(({ steps }) => steps.get(step)![field]));
  const ours = (step: Step, field: keyof Figures): number => median(of(step, field)[0]!);
  const row = (step: Step, field: keyof typeof titles): string[] => {
    const values = of(step, field);
    const ratios = values.slice(1).map((peer) => times(ours(step, field) / median(peer)));
    return [`${step}: ${titles[field]}`, ...values.map((own) => spread(own)), ...ratios];
  };

  report.section(
    `${grouped(unitCount * keysPerUnit)} keys in ${round(runs[0]![0]!.usedGb)} GB when plain, rounds: ${rounds}`,
  );
  report.table(
    ['', ...contestants.map(({ name }) => name), ...contestants.slice(1).map(() => 'ratio')],
    Object.entries(shown).flatMap(([step, fields]) => fields.map((field) => row(step as Step, field))),
  );
  report.remark("CPU time includes forks, and both sides of a sync. Waits are those of the primary's other client.");

  const bulkSteps = ['BGSAVE', 'restart', 'full sync'] as const;
  report.section("The busiest thread's share of Tessera's CPU time");
  report.table(
    ['', 'of all threads', 'without workers, compressing threads and V8, of which a larger host has more'],
    bulkSteps.map((step) => [step, percent(ours(step, 'busiestShare')), percent(ours(step, 'singleShare'))]),
  );
  for (const step of bulkSteps) report.figure(`${step}, seconds per GB`, ours(step, 'secondsPerGb').toFixed(0));
}

class Run {
  readonly steps = new Map<Step, Figures>();
  /** Without compression. */
  usedGb = 0;
  readonly #contestant: Contestant;
  readonly #unitCount: number;
  readonly #random = new Random(1);
  /** The primary, and for a while its replica. */
  readonly #servers: Server[] = [];

  constructor(contestant: Contestant, unitCount: number) {
    this.#contestant = contestant;
    this.#unitCount = unitCount;
  }

  async measure(): Promise<this> {
    const servers = this.#servers;
    try {
      const first = await this.#start();
      await this.#fill(first);
      await this.#step('BGSAVE', () => save(first));
      await servers.pop()!.kill();
      await this.#step('restart', () => this.#start({ dir: first.dir }));
      const [primary, replica] = [servers[0]!, await this.#start()];
      await this.#step('full sync', () => sync(replica, primary));
      await this.#step('second full sync', () => sync(replica, primary));
      const keyCount = Number(await ask(replica, 'DBSIZE'));
      if (keyCount !== this.#unitCount * keysPerUnit) throw new Error(`the replica has ${keyCount} keys`);
      await servers.pop()!.kill();
      await this.#step('a fifth is evicted', () => evict(primary));
      return this;
    } finally {
      await Promise.all(servers.map((server) => server.kill()));
    }
  }

  async #start(more: Record<string, string> = {}): Promise<Server> {
    this.#servers.push(await this.#contestant.start({ ...config, ...more }));
    return this.#servers.at(-1)!;
  }

  async #fill(server: Server): Promise<void> {
    const random = this.#random;
    const words = Array.from({ length: 300 }, () =>
      random
        .uint32()
        .toString(16)
        .slice(-2 - 2 * random.below(4)),
    );
    const text = Array.from({ length: 2000 }, () => words[random.below(words.length)]).join(' ');
    for (let at = 0; at < this.#unitCount; at += unitsPerCall)
      await ask(server, 'EVAL', fillScript, '0', `${at}`, text);
    const memory = await withClient(server, (client) => info(client, 'everything'));
    this.usedGb = (Number(memory.get('used_memory')) + Number(memory.get('compression_saved_bytes') ?? 0)) / 2 ** 30;
  }

  async #step(step: Step, act: () => Promise<unknown>): Promise<void> {
    const servers = this.#servers;
    const cpuNow = (): number =>
      servers.reduce((sum, { pid }) => sum + wholeProcessSeconds(pid) + childSeconds(pid), 0);
    // This resets the peak of resident memory.
    for (const { pid } of servers) writeFileSync(`/proc/${pid}/clear_refs`, '5');
    const [watch, cpuBefore, startMs] = [new ThreadWatch(), cpuNow(), performance.now()];
    const ended = new AbortController();
    const [waitMs] = await Promise.all([
      servers.length === 0 ? Number.NaN : this.#longestWaitMs(ended.signal),
      act().finally(() => ended.abort()),
    ]);
    const [seconds, cpuSeconds, threads] = [(performance.now() - startMs) / 1000, cpuNow() - cpuBefore, watch.stop()];
    const shareOf = (some: typeof threads): number => Math.max(...some.map((thread) => thread.seconds)) / cpuSeconds;
    this.steps.set(step, {
      seconds,
      cpuSeconds,
      waitMs,
      secondsPerGb: seconds / this.usedGb,
      peakMb: Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${servers.at(-1)!.pid}/status`, 'latin1'))![1]) / 1024,
      busiestShare: shareOf(threads),
      singleShare: shareOf(threads.filter(({ name }) => !pooledThread.test(name))),
    });
  }

  #longestWaitMs(ended: AbortSignal): Promise<number> {
    return withClient(this.#servers[0]!, async (client) => {
      let longestMs = 0;
      while (!ended.aborted) {
        const keys = Array.from({ length: 20 }, () => `flag:${this.#random.below(this.#unitCount * 10)}`);
        const sentMs = performance.now();
        await client.callRaw('MGET', ...keys);
        longestMs = Math.max(longestMs, performance.now() - sentMs);
        await delay(5);
      }
      return longestMs;
    });
  }
}

async function save(server: Server): Promise<void> {
  await ask(server, 'BGSAVE');
  await untilField(server, 'persistence', 'rdb_bgsave_in_progress', (value) => value === '0');
}

async function sync(replica: Server, primary: Server): Promise<void> {
  await ask(replica, 'REPLICAOF', 'NO', 'ONE');
  // A write of its own rules out a partial sync.
  await ask(replica, 'SET', 'own', '1');
  await ask(replica, 'REPLICAOF', '127.0.0.1', `${primary.address.port}`);
  await untilField(replica, 'replication', 'master_link_status', (value) => value === 'up');
}

async function evict(server: Server): Promise<void> {
  const limitBytes = Math.floor((await usedBytes(server)) * 0.8);
  await ask(server, 'CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru', 'maxmemory', `${limitBytes}`);
  await untilField(server, 'memory', 'used_memory', (value) => Number(value) < limitBytes * 1.02);
}

function usedBytes(server: Server): Promise<number> {
  return withClient(server, async (client) => Number((await info(client, 'memory')).get('used_memory')));
}

function untilField(server: Server, section: string, name: string, holds: (value?: string) => boolean): Promise<true> {
  return withClient(server, (client) =>
    until(name, async () => holds((await info(client, section)).get(name)), timeoutMs),
  );
}

function ask(server: Server, ...words: string[]): Promise<unknown> {
  return withClient(server, (client) => client.call(...words));
}
