/** Runs redis-benchmark, the load generator that comes with Redis, and reads what it measured. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { certificates } from '../../test/support/certificates.ts';
import { processorSeconds } from '../../src/benchmark/processor-time.ts';

export interface Load {
  /** The name of one of its tests, or the words of a command, in which `__rand_int__` stands for a random number. */
  readonly test: string | readonly string[];
  readonly pipeline: number;
  readonly valueBytes: number;
  readonly requestCount: number;
  readonly clientCount: number;
  /** The number of keys from which random ones are used. */
  readonly keyCount: number;
  /** Whether to use TLS, with the client certificate for tests. */
  readonly overTls?: boolean;
  /** The user as whom the clients log in. */
  readonly user?: { readonly name: string; readonly password: string };
  /** Further options of redis-benchmark. */
  readonly options?: readonly string[];
}

export interface Measured {
  readonly requestsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The share of the time in which redis-benchmark itself used a processor. From about 0.95 on, no server could be faster. */
  readonly loadBusy: number;
}

const sampleMs = 20;

/** Runs redis-benchmark. Throws if it fails, which it does at the first error reply. */
export async function redisBenchmark(port: number, load: Load): Promise<Measured> {
  const args = [
    '-h', '127.0.0.1', '-p', port, '-n', load.requestCount, '-c', load.clientCount,
    '-P', load.pipeline, '-d', load.valueBytes, '-r', load.keyCount, '--csv', ...(load.options ?? []),
    ...(load.overTls === true ? tlsArguments() : []),
    ...(load.user === undefined ? [] : ['--user', load.user.name, '-a', load.user.password]),
    ...(typeof load.test === 'string' ? ['-t', load.test] : load.test),
  ];
  const running = promisify(execFile)('redis-benchmark', args.map(String));
  const busyShare = watchProcessor(running.child.pid!);
  const { stdout, stderr } = await running;
  const loadBusy = busyShare();
  const [headings, ...lines] = stdout.trim().split('\n').map((line) => line.split(',').map(unquoted));
  const values = lines.at(-1);
  // Fields are counted from the end, since the first is the command, which may have commas.
  const field = (name: string): number => Number(values?.at(headings!.indexOf(name) - headings!.length));
  const measured = { requestsPerSecond: field('rps'), p50Ms: field('p50_latency_ms'), p99Ms: field('p99_latency_ms'), loadBusy };
  if (!(measured.requestsPerSecond > 0)) throw new Error(`redis-benchmark ${args.join(' ')} said:\n${stdout}\n${stderr}`);
  return measured;
}

function tlsArguments(): string[] {
  const { caFile, clientCertFile, clientKeyFile } = certificates();
  return ['--tls', '--cacert', caFile, '--cert', clientCertFile, '--key', clientKeyFile];
}

/**
 * Watches a process. The returned function returns the share of the time in which it has used a processor so far, or NaN if it
 * ended at once.
 */
function watchProcessor(pid: number): () => number {
  const samples: { readonly atMs: number; readonly seconds: number }[] = [];
  const timer = setInterval(() => {
    const sample = { atMs: performance.now(), seconds: processorSeconds(pid) };
    if (!Number.isNaN(sample.seconds)) samples.push(sample);
  }, sampleMs);
  return () => {
    clearInterval(timer);
    const [first, last] = [samples[0], samples.at(-1)];
    return first === undefined || last === undefined ? Number.NaN : ((last.seconds - first.seconds) * 1000) / (last.atMs - first.atMs);
  };
}

function unquoted(field: string): string {
  return field.replaceAll('"', '');
}
