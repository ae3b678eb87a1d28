/**
 * Decides how a host's cores are divided among threads. If clients send one command at a time, each request costs some 16 µs of
 * system calls for its socket, and about 1 µs each at the front door and in a shard. So most cores serve sockets, once there are
 * enough cores to separate the tasks.
 */
import { type HostLimits, hostLimits } from '../base/host-limits.ts';

export const threadCountMax = 128;

/** The number of cores below which the front door serves the sockets itself. */
const coresForSocketThreads = 4;
/** The front door can keep no more socket threads busy than these. */
const socketThreadsMax = 16;
/** The bytes of memory for which there is a shard. A shard holds 16 GiB, so data as large as the memory fits with room to spare. */
const shardBytes = 12 * 2 ** 30;
/** The memory that it takes to use one more core. A thread has about 30 MB of its own, so threads leave three quarters to the data. */
const memoryBytesPerCore = 128 * 2 ** 20;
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

/**
 * Returns the default of io-threads, for the given number of `shards` if there is one. With 1, the front door serves the sockets
 * itself.
 */
export function usualSocketThreads({ cores }: Host, shards?: number): number {
  if (cores < coresForSocketThreads) return 1;
  const forOthers = shards ?? 2 + Math.floor(cores / 16);
  return Math.max(1, Math.min(socketThreadsMax, cores - forOthers));
}

/** Returns the default of shards for the given number of io-threads. */
export function usualShards({ cores, memoryBytes }: Host, socketThreads: number): number {
  const left = socketThreads === 1 ? cores - 1 : Math.max(cores - socketThreads, Math.ceil(memoryBytes / shardBytes));
  return Math.max(1, Math.min(threadCountMax, cores - 1, left));
}
