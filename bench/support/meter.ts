/** Adds up what the watched servers use in each step of a part, for load/by-cores.ts. */
import type { Server } from '../../test/support/server.ts';
import { ioCount, threadSeconds, threadTimes, wholeProcessSeconds } from '../../src/benchmark/processor-time.ts';
import { SystemCalls } from './system-calls.ts';

export interface Usage {
  /** Without V8's background threads, whose compiling would outweigh a short step. */
  seconds: number;
  /** Read and written, which leaves out sockets under io_uring. */
  bytes: number;
  calls: number;
  /** The most that one server had. */
  residentBytes: number;
  /** 0 for a step whose work is fixed. */
  requestCount: number;
}

/** The step of all work that has no name. */
export const otherWork = 'other work';
export const usageByStep = new Map<string, Usage>();

const samplePeriodMs = 500;
const samplers = new Set<() => void>();
let current = usageOf(otherWork);

/** What follows a call without a name, such as a warm-up, is not counted. */
export function beginStep(name?: string): void {
  for (const sample of samplers) sample();
  current = usageOf(name);
}

/** A step that lasts a fixed time is compared by what it uses for each request. */
export function countRequests(count: number): void {
  current.requestCount += count;
}

/** Counts from now until the server is told to end. */
export function watch(server: Server): void {
  const calls = new SystemCalls(server.pid);
  const background = threadTimes(server.pid).filter(({ name }) => name.includes('V8')).map(({ id }) => Number(id));
  let before = totalsOf(server, calls, background);
  const sample = (): void => {
    const after = totalsOf(server, calls, background);
    if (after === undefined) return;
    for (const field of ['seconds', 'bytes', 'calls'] as const) current[field] += after[field] - (before ?? after)[field];
    current.residentBytes = Math.max(current.residentBytes, after.residentBytes || 0);
    before = after;
  };
  for (const method of ['stop', 'kill'] as const) {
    const end = server[method].bind(server);
    server[method] = () => {
      if (samplers.has(sample)) sample();
      return end();
    };
  }
  samplers.add(sample);
  const timer = setInterval(sample, samplePeriodMs).unref();
  void server.exited.finally(() => {
    clearInterval(timer);
    samplers.delete(sample);
    calls.close();
  });
}

function usageOf(name: string | undefined): Usage {
  const empty = { seconds: 0, bytes: 0, calls: 0, residentBytes: 0, requestCount: 0 };
  if (name === undefined) return empty;
  if (!usageByStep.has(name)) usageByStep.set(name, empty);
  return usageByStep.get(name)!;
}

/** Returns undefined if the process has ended. */
function totalsOf(server: Server, calls: SystemCalls, background: readonly number[]): Omit<Usage, 'requestCount'> | undefined {
  const { pid } = server;
  try {
    const seconds = background.reduce((left, thread) => left - threadSeconds(pid, thread), wholeProcessSeconds(pid));
    return { seconds, bytes: ioCount(pid, 'rchar', 'wchar'), calls: calls.count, residentBytes: server.residentBytes() };
  } catch {
    return undefined;
  }
}
