/**
 * Divides the limit of the process between the data and all else (docs/internals/eviction.md). It goes by the limit and
 * the configuration alone. So the data that one process has accepted fits each other one with the same settings,
 * although their heaps and buffers differ.
 */
import { overflowLogBytesMin, overflowLogsBytes, snapshotLogBytes } from '../base/capacities.ts';
import type { ConfigValues } from '../config/options.ts';
import { tightPercent } from '../shard/compaction.ts';
import { doorThreadCount, type DoorSettings } from './doors/door-count.ts';

export type BudgetSettings = Required<DoorSettings> &
  Pick<ConfigValues, 'shards' | 'io-threads-always-active' | 'repl-backlog-size' | 'appendonly'>;

const mib = 2 ** 20;
/** The reserve is for what comes between two measurements, such as large replies, and for the system's page tables. */
export const reserveBytesMin: number = 32 * mib;
export const reserveShare: number = 1 / 32;
/** Writes wait once this share of the reserve is used. */
export const waitingShare: number = 1 / 4;
/** The data takes so many times its size: with its fragmentation, and half of the margin of its limit. */
export const dataFactor: number = 1 + (tightPercent + 1) / 100;
/** What a further I/O thread or worker takes under load, and what the thread of a snapshot takes. */
export const threadBytes: number = 36 * mib;
const snapshotThreadBytes = 24 * mib;
/** Each kind of a snapshot's logs takes this share of the limit, unless a log would get under a quarter of its size. */
const [snapshotLogsShare, leastLogShare] = [1 / 64, 1 / 4];
/** What an idle process with one worker takes, and the partly used slabs of a shard. */
const [idleBytes, shardBytes] = [85 * mib, 1.5 * mib];
/** What the first threads add under load: compiled code, garbage and buffers. */
const loadBytes = 40 * mib;
/** Further threads leave the rest of the process at least this, since they start before it has grown. */
export const busyBytesMin: number = idleBytes + loadBytes;
/** The default backlog of synchronous replication is about this share of the limit in a full process. */
const backlogShare = 1 / 32;
/** The headroom takes at most this share of what an idle process leaves beyond the first bytes for the data. */
const [headroomShare, firstDataBytes] = [1 / 8, 128 * mib];
/** With an AOF, whose thread, logs and rewrites come on top, the first threads get theirs up to this share of all. */
const loggingShare = 1 / 2;

export function reserveOf(limitBytes: number): number {
  return reserveBytesMin + limitBytes * reserveShare;
}

/** Returns the sizes of each shard's two logs for a snapshot. Large values fill them all. */
export function snapshotLogsWithin(
  limitBytes: number,
  shardCount: number,
): { logBytes: number; overflowBytes: number } {
  const fittingBytes = Math.max(snapshotLogBytes * leastLogShare, (limitBytes * snapshotLogsShare) / shardCount);
  const within = (wantedBytes: number): number => 2 ** Math.floor(Math.log2(Math.min(wantedBytes, fittingBytes)));
  const wantedOverflowBytes = Math.max(overflowLogBytesMin, overflowLogsBytes / shardCount);
  return { logBytes: within(snapshotLogBytes), overflowBytes: within(wantedOverflowBytes) };
}

/** Returns what a snapshot adds to the process. Second logs that are larger than the first fit into the reserve. */
export function snapshotBytesWithin(limitBytes: number, shardCount: number): number {
  return snapshotThreadBytes + 2 * shardCount * snapshotLogsWithin(limitBytes, shardCount).logBytes;
}

/** Returns the most that the data may take. */
export function dataBudgetBytes(limitBytes: number, settings: BudgetSettings): number {
  const doorCount = doorThreadCount(settings);
  const runningDoorCount = settings['io-threads-always-active'] ? doorCount : Math.min(1, doorCount);
  const restingBytes = idleBytes + runningDoorCount * threadBytes + settings.shards * shardBytes;
  const leftBytes = limitBytes - reserveOf(limitBytes) - restingBytes;

  const furtherThreadCount = doorCount - runningDoorCount + settings.shards - 1;
  const isSynchronous = settings.group.length > 0 || settings['sync-replication'] === 'yes';
  const backlogBytes = Math.max(settings['repl-backlog-size'], isSynchronous ? limitBytes * backlogShare : 0);
  const snapshotBytes = snapshotBytesWithin(limitBytes, settings.shards);
  const wantedBytes = loadBytes + snapshotBytes + furtherThreadCount * threadBytes + backlogBytes;
  const leastBytes = settings.appendonly ? Math.min(loadBytes + snapshotBytes, leftBytes * loggingShare) : 0;
  const headroomBytes = Math.min(wantedBytes, Math.max(0, leastBytes, (leftBytes - firstDataBytes) * headroomShare));
  return Math.max(mib, Math.floor((leftBytes - headroomBytes) / dataFactor));
}
