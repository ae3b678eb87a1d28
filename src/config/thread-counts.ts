/**
 * Decides how many doors a host may get, and how many shards. Front doors do nearly all the work of short commands, so there may be one for each core.
 * There is a shard for each door, since pipelines keep a door in a shard for most of its time (bench/results/notes.md). The load decides how many threads run (server/threads/thread-rule.ts).
 */
import { type HostLimits, hostLimits } from '../base/host-limits.ts';

export const threadCountMax = 128;

/** On fewer cores the main thread is the only front door, since clients often share those cores. */
const coresForDoors = 4;
/** More shards than these only take memory, unless the data needs them. */
const usualShardsMax = 32;
/** The bytes of data for which there is a shard. A shard holds 16 GiB, which leaves room for free blocks and for uneven shares. */
const shardBytes = 12 * 2 ** 30;
const shardBytesMax = 16 * 2 ** 30;
/** The memory that it takes to use one more core. A door and a worker have 50 MB of their own, 90 MB under load, and leave the rest to the data. */
const memoryBytesPerCore = 256 * 2 ** 20;
/** The same for address space, of which a thread reserves about 500 MB. */
const addressSpaceBytesPerCore = 2 * 2 ** 30;

export interface Host {
  /** The number of cores that this process may use. A container may have only a part of the host's. */
  readonly cores: number;
  readonly memoryBytes: number;
}

/** Counts only the cores for whose threads there is room. */
export function thisHost({ cores, memoryBytes, addressSpaceBytes }: HostLimits = hostLimits()): Host {
  const affordable = Math.floor(Math.min(memoryBytes / memoryBytesPerCore, addressSpaceBytes / addressSpaceBytesPerCore));
  return { cores: Math.max(1, Math.min(cores, affordable)), memoryBytes: Math.min(memoryBytes, addressSpaceBytes) };
}

/** Returns the default of io-threads. With 1 the main thread is the front door. */
export function usualDoors({ cores }: Host): number {
  return cores < coresForDoors ? 1 : Math.min(threadCountMax, cores);
}

/** Returns the default of shards. Tests ignore the memory, so that they have the same servers on all small hosts. */
export function usualShards(
  { cores, memoryBytes }: Host, ignoresMemory = process.env['TESSERA_SHARDS_BY_CORES'] === 'yes',
): number {
  const forCores = cores < coresForDoors ? cores - 1 : Math.min(cores, usualShardsMax);
  // A single shard has no uneven share to leave room for.
  const forMemory = ignoresMemory || memoryBytes <= shardBytesMax ? 1 : Math.ceil(memoryBytes / shardBytes);
  return Math.min(threadCountMax, Math.max(forCores, forMemory));
}

/** Returns how many shards it takes to hold `maxmemory` bytes, as far as the host has those. */
export function shardsToHold(maxmemory: number, { memoryBytes }: Host = thisHost()): number {
  return Math.min(threadCountMax, Math.ceil(Math.min(maxmemory, memoryBytes) / shardBytes));
}

/** Returns the defaults that follow from the directive `cores`. */
export function usualCounts(cores: number): { readonly shards: number; readonly 'io-threads': number } {
  const host = { cores, memoryBytes: thisHost().memoryBytes };
  return { 'shards': usualShards(host), 'io-threads': usualDoors(host) };
}
