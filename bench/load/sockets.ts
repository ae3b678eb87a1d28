/**
 * Measures what a request costs each kind of thread if clients send one command at a time, with and without threads for sockets,
 * and compares that with redis-server's and valkey-server's own. On a host with enough cores, the busiest thread is the limit, whatever this host
 * has. The table by cores follows from that; it is a model and not a measurement.
 */
import { usualShards, usualSocketThreads } from '../../src/config/thread-counts.ts';
import { redisVersion, valkeyVersion } from '../../test/support/redis-binary.ts';
import type { Server } from '../../test/support/server.ts';
import { startRedis, startTessera, startValkey } from '../../test/support/start-server.ts';
import { threadTimes } from '../support/processor-time.ts';
import { redisBenchmark } from '../support/redis-benchmark.ts';
import type { Load } from '../support/redis-benchmark.ts';
import { grouped, round } from '../support/report.ts';
import type { Report } from '../support/report.ts';
import { median } from '../support/statistics.ts';

interface Subject {
  readonly name: string;
  readonly start: () => Promise<Server>;
}

/** The microseconds of a request: of the main thread, of all other threads that serve sockets, and of the rest. */
interface Costs {
  readonly main: number;
  readonly sockets: number;
  readonly shards: number;
  readonly p50Ms: number;
}

const loads = [
  { clientCount: 1, test: 'get', overTls: false }, { clientCount: 50, test: 'get', overTls: false }, { clientCount: 50, test: 'set', overTls: false },
  { clientCount: 500, test: 'get', overTls: false }, { clientCount: 500, test: 'set', overTls: false }, { clientCount: 50, test: 'get', overTls: true },
] as const;
const modelledCores = [4, 8, 16];
/** The memory of the host in the model. It is small enough not to require more shards. */
const modelledBytes = 16 * 2 ** 30;

export async function measureSockets(rounds: number, requestCount: number, report: Report): Promise<void> {
  report.section('Sockets: processor µs a request by thread, one command at a time');
  const subjects = [tessera(1), tessera(2)];
  if (redisVersion() !== undefined) subjects.push(other('redis-server', startRedis, 1), other('redis-server', startRedis, 2));
  if (valkeyVersion() !== undefined) subjects.push(other('valkey-server', startValkey, 1), other('valkey-server', startValkey, 2));
  const costs = new Map<string, Costs>();
  const rows: string[][] = [];
  for (const subject of subjects) {
    const server = await subject.start();
    try {
      for (const load of loads) {
        const cost = await costsOf(server, { ...load, pipeline: 1, valueBytes: 64, keyCount: 100_000, requestCount: load.clientCount === 1 ? requestCount / 4 : requestCount }, rounds);
        costs.set(`${subject.name} ${load.clientCount} ${load.test} ${load.overTls}`, cost);
        rows.push([subject.name, load.test.toUpperCase(), String(load.clientCount), load.overTls ? 'TLS' : 'TCP', ...[cost.main, cost.sockets, cost.shards, cost.p50Ms].map(round)]);
      }
    } finally {
      await server.kill();
    }
  }
  report.table(['server', 'command', 'clients', 'over', 'main thread', 'socket threads', 'shards', 'p50 ms'], rows);
  model(costs.get('tessera, io-threads 2 500 get false')!, report);
}

function model({ main, sockets }: Costs, report: Report): void {
  const rows = modelledCores.map((cores) => {
    const host = { cores, memoryBytes: modelledBytes };
    const socketThreads = usualSocketThreads(host);
    const limits = [1e6 / main, (socketThreads * 1e6) / sockets];
    return [cores, socketThreads, usualShards(host, socketThreads), grouped(Math.round(Math.min(...limits) / 1000) * 1000)];
  });
  report.remark('What follows for clients on other hosts, if nothing but these threads is the limit (a model):');
  report.table(['cores', 'io-threads', 'shards', 'GET/s'], rows);
}

async function costsOf(server: Server, load: Load, rounds: number): Promise<Costs> {
  const port = load.overTls === true ? server.address.tlsPort! : server.address.port;
  await redisBenchmark(port, { ...load, requestCount: Math.ceil(load.requestCount / 2) });
  const done: Costs[] = [];
  for (let i = 0; i < rounds; i++) {
    const before = threadTimes(server.pid);
    const { p50Ms } = await redisBenchmark(port, load);
    const used = threadTimes(server.pid).map(({ name, seconds }, thread) => ({ name, us: ((seconds - (before[thread]?.seconds ?? 0)) * 1e6) / load.requestCount }));
    // Tessera's shards are started before its socket threads, and here there is only one shard.
    const workers = used.filter(({ name }) => name.startsWith('WorkerThread'));
    const io = [...workers.slice(1), ...used.filter(({ name }) => name.startsWith('io_thd'))];
    done.push({ main: used[0]!.us, sockets: sum(io), shards: sum(workers.slice(0, 1)), p50Ms });
  }
  const middle = (of: keyof Costs): number => median(done.map((cost) => cost[of]));
  return { main: middle('main'), sockets: middle('sockets'), shards: middle('shards'), p50Ms: middle('p50Ms') };
}

function sum(threads: readonly { readonly us: number }[]): number {
  return threads.reduce((total, { us }) => total + us, 0);
}

function tessera(socketThreads: number): Subject {
  return {
    name: `tessera, io-threads ${socketThreads}`,
    start: () => startTessera({ shards: 1, tls: true, config: { save: '', 'io-threads': String(socketThreads) } }),
  };
}

/**
 * Both count their main thread among them. All of them wait for each other without sleeping, so nothing works if there are more than
 * there are cores.
 */
function other(name: string, start: typeof startRedis, socketThreads: number): Subject {
  return {
    name: `${name}, io-threads ${socketThreads}`,
    start: () => start({ tls: true, config: { save: '', 'io-threads': String(socketThreads), 'io-threads-do-reads': 'yes' } }),
  };
}
