/**
 * Divides the host's CPUs between the servers and the load generator, which needs about as much CPU time as a server.
 * Together they use no more CPUs than a container's quota pays for, so that neither is throttled.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { hostLimits, readText } from '../../base/host-limits.ts';
import { allowedCpus } from '../../benchmark/affinity.ts';
import { threadCountMax } from '../../config/thread-counts.ts';
import { formatAmount, plural } from '../amounts.ts';
import { CommandError } from '../usage.ts';

export interface Cpu {
  readonly id: number;
  readonly socket: number;
  /** The same for all hyperthreads of a physical core. */
  readonly core: number;
  /** The share of the time for which other programs use it. */
  readonly busy: number;
}

export interface Host {
  readonly cpus: readonly Cpu[];
  /** How many of the CPUs the quota pays for. */
  readonly cores: number;
  readonly freeBytes: number;
}

export interface Plan {
  /** The numbers of cores to measure, in ascending order. */
  readonly coreCounts: readonly number[];
  /** A server with N cores gets the first N. */
  readonly serverCpus: readonly number[];
  readonly generatorCpus: readonly number[];
  /** A server with more cores shares some with the load generator. */
  readonly unsharedCores: number;
  /** Whether other programs use enough of these CPUs to distort the results. */
  readonly isHostBusy: boolean;
  readonly notes: readonly string[];
}

/** More Tesseras cannot warm up in the default time. */
const coreCountsMax = 6;
/** A host of up to this size is also measured with all its cores, since half of them show little. */
const smallHostCores = 4;
const mebibytes = { commandAndPeers: 500, server: 200, serverCore: 60, generatorThread: 50 };
const sampleMs = 300;

export async function inspectHost(): Promise<Host> {
  const before = readText('/proc/stat');
  await sleep(sampleMs);
  const after = readText('/proc/stat');
  const cpus = allowedCpus().map((id): Cpu => {
    const topology = (name: string): string => readText(`/sys/devices/system/cpu/cpu${id}/topology/${name}`);
    const [start, end] = [ticksOf(before, id), ticksOf(after, id)];
    return {
      id,
      socket: Number(topology('physical_package_id')),
      core: Number.parseInt(topology('thread_siblings_list') || String(id), 10),
      busy: 1 - (end.idle - start.idle) / (end.all - start.all) || 0,
    };
  });
  const { cores, memoryBytes } = hostLimits();
  const availableKb = Number(/^MemAvailable:\s+(\d+)/m.exec(readText('/proc/meminfo'))?.[1] ?? Infinity);
  return { cpus, cores, freeBytes: Math.min(memoryBytes, availableKb * 1024) };
}

/** Throws CommandError if the host is too small. */
export function planFor(host: Host, wanted?: readonly number[]): Plan {
  const idlest = spread(host.cpus.toSorted((a, b) => Math.round(a.busy * 4) - Math.round(b.busy * 4)));
  const used = idlest.slice(0, host.cores).toSorted((a, b) => a.socket - b.socket || a.core - b.core);
  const unsharedCores = used.length >> 1;
  const [own, others] = [spread(used.slice(0, unsharedCores)), spread(used.slice(unsharedCores))];
  const asked = [...new Set(wanted ?? usualCoreCounts(used.length))].toSorted((a, b) => a - b);
  if (asked.at(-1)! > used.length) {
    throw new CommandError(`cannot measure ${asked.at(-1)} cores: this process may use ${used.length}`);
  }
  const generatorCpus = (counts: readonly number[]): Cpu[] => others.slice(0, 2 * counts.at(-1)!);
  const bytesOf = (counts: readonly number[]): number => neededBytes(counts, generatorCpus(counts).length);
  const coreCounts = asked.filter((_, i) => bytesOf(asked.slice(0, i + 1)) <= host.freeBytes);
  const shortage = (counts: readonly number[]): string =>
    `about ${formatAmount(bytesOf(counts))} of memory, and ${formatAmount(host.freeBytes)} are available`;
  const required = wanted === undefined ? asked.slice(0, 1) : asked;
  if (coreCounts.length < required.length) throw new CommandError(`it needs ${shortage(required)}`);

  const serverCpus = [...own, ...others].slice(0, coreCounts.at(-1));
  const physicalCount = new Set(own.map(({ core }) => core)).size;
  const busyCores = used.reduce((sum, { busy }) => sum + busy, 0);
  const isHostBusy = busyCores > 0.2 * used.length;
  const notes = [
    used.length < host.cpus.length && `A CPU quota allows ${used.length} of this host's ${host.cpus.length} cores.`,
    coreCounts.length < asked.length &&
      `It stops at ${plural(serverCpus.length, 'core')}: going up to ${asked.at(-1)} needs ${shortage(asked)}.`,
    physicalCount < Math.min(own.length, serverCpus.length) &&
      `Servers with more than ${plural(physicalCount, 'core')} use hyperthreads, which add less than whole cores.`,
    isHostBusy &&
      `Other programs keep ${busyCores.toFixed(1)} of ${used.length} cores busy, which distorts the results.`,
  ].filter((note) => note !== false);
  return {
    coreCounts,
    serverCpus: serverCpus.map(({ id }) => id),
    generatorCpus: generatorCpus(coreCounts).map(({ id }) => id),
    unsharedCores,
    isHostBusy,
    notes,
  };
}

function usualCoreCounts(cores: number): number[] {
  const most = Math.min(threadCountMax, cores <= smallHostCores ? cores : cores >> 1);
  const counts = [most];
  for (let count = 1; count < most; count *= 2) counts.splice(-1, 0, count);
  for (let at = 1; counts.length > coreCountsMax; at++) counts.splice(at, 1);
  return counts;
}

function neededBytes(coreCounts: readonly number[], generatorThreads: number): number {
  const servers = coreCounts.reduce((sum, cores) => sum + mebibytes.server + cores * mebibytes.serverCore, 0);
  return (mebibytes.commandAndPeers + servers + generatorThreads * mebibytes.generatorThread) * 2 ** 20;
}

/** Puts one hyperthread of each physical core first. */
function spread(cpus: readonly Cpu[]): Cpu[] {
  const cores = [...Map.groupBy(cpus, ({ core }) => core).values()];
  return [...cores.map(([first]) => first!), ...cores.flatMap((threads) => threads.slice(1))];
}

function ticksOf(stat: string, id: number): { all: number; idle: number } {
  const ticks = new RegExp(`^cpu${id} (.*)`, 'm').exec(stat)?.[1]!.split(' ').map(Number) ?? [];
  return { all: ticks.reduce((sum, count) => sum + count, 0), idle: (ticks[3] ?? 0) + (ticks[4] ?? 0) };
}
