/**
 * Tells whether the disk has room for slots that come from another node. An import ends while the logs can still be written,
 * since this node's own clients go on writing, and the keys that have come must be deleted again.
 */
import { statfsSync } from 'node:fs';
import type { ConfigValues } from '../../../config/options.ts';

const reservedBytesMax = 64 * 1024 * 1024;
/** The share of a small disk that is reserved at most. */
const reservedShare = 1 / 16;

/** Returns why there is no room for `byteCount` more, or undefined if there is, or if nothing is logged. */
export function lackOfRoom({ appendonly, dir }: ConfigValues, byteCount: number): string | undefined {
  if (!appendonly) return undefined;
  const { bavail, blocks, bsize } = statfsSync(dir);
  const reservedBytes = Math.min(reservedBytesMax, blocks * bsize * reservedShare);
  return bavail * bsize - byteCount > reservedBytes
    ? undefined
    : 'No space left on device: the disk of the destination is nearly full';
}
