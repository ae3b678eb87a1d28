/** Reads the size and the free space of the file system that holds the server's directory. */
import type { StatsFs } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';

const waitMsMax = 1000;
/** Callers share one system call, so that a disk that hangs blocks one thread of the pool at most. */
let pending: Promise<StatsFs | undefined> | undefined;

/** Resolves with undefined if the disk fails, or does not answer within a second. */
export async function diskSpace(dir: string): Promise<{ freeBytes: number; sizeBytes: number } | undefined> {
  pending ??= statfs(dir)
    .catch(() => undefined)
    .finally(() => {
      pending = undefined;
    });
  const disk = await Promise.race([pending, delay(waitMsMax, undefined, { ref: false })]);
  return disk && { freeBytes: disk.bavail * disk.bsize, sizeBytes: disk.blocks * disk.bsize };
}
