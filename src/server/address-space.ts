/**
 * Divides the address space that `ulimit -v` allows. V8 aborts the process if a thread or a heap finds no room, also long after the
 * start, so the shards reserve only what is left when those have theirs.
 */
import { arenaBytesMax, threadReservedBytes } from '../base/capacities.ts';
import { hostLimits } from '../base/host-limits.ts';
import type { ConfigValues } from '../config/options.ts';
import { type DoorSettings, doorThreadCount } from './doors/door-count.ts';

type ThreadCounts = Pick<ConfigValues, 'shards'> & DoorSettings;

const megabyte = 2 ** 20;
/** What Node and the main thread reserve. */
const processBytes = 1400 * megabyte;
/** The thread for the append-only files, which CONFIG SET can start, and those for two snapshots at a time. */
const laterThreadCount = 3;
/** A shard's log of effects. */
const logBytes = 64 * megabyte;
/** The rings between a door and a shard. */
const laneBytes = 6 * megabyte;
/** The share of what is left that is for data. The rest is for the buffers of clients, replicas and snapshots. */
const dataShare = 0.5;
const arenaBytesMin = 64 * megabyte;

/** Returns how many bytes of data a shard can hold. */
export function arenaBytes(counts: ThreadCounts, limitBytes = hostLimits().addressSpaceBytes): number {
  const share = ((limitBytes - ownBytes(counts)) * dataShare) / counts.shards;
  return Math.min(arenaBytesMax, Math.floor(share / megabyte) * megabyte);
}

/** Returns why the server cannot start, if there is no room for data. */
export function tooLittleAddressSpace(counts: ThreadCounts, limitBytes = hostLimits().addressSpaceBytes): string | undefined {
  if (arenaBytes(counts, limitBytes) >= arenaBytesMin) return undefined;
  const neededBytes = ownBytes(counts) + (counts.shards * arenaBytesMin) / dataShare;
  const otherWay = counts.shards + counts['io-threads'] > 2 ? ', or lower shards and io-threads' : '';
  return `Your current 'ulimit -v' of ${limitBytes / 1024} is not enough for the server to start. ` +
    `Please increase it to at least ${neededBytes / 1024}${otherWay}. Exiting.`;
}

/** Returns a warning for the log if shards hold less than they would without a limit. */
export function addressSpaceWarnings(counts: ThreadCounts, limitBytes = hostLimits().addressSpaceBytes): string[] {
  const bytes = arenaBytes(counts, limitBytes);
  return bytes === arenaBytesMax ? [] : [`Your current 'ulimit -v' of ${limitBytes / 1024} leaves room for ${bytes / megabyte} MB of data in each shard.`];
}

function ownBytes(counts: ThreadCounts): number {
  const { shards } = counts;
  const doorThreads = doorThreadCount(counts);
  return processBytes + shards * (logBytes + doorThreads * laneBytes) + threadReservedBytes * (shards + doorThreads + laterThreadCount);
}
