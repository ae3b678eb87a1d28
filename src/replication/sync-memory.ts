/** How much memory replication may take: for a second copy of the data, for the backlog, and for a replica's lag. */

const mib = 2 ** 20;
/** Freeing less data than this gains nothing that counts. */
const worthFreeingBytes = 8 * mib;
/** What a load takes beside the data: buffers, and a share of the data for further workers and free blocks. */
const loadBytes = 64 * mib;
const loadShare = 1 / 4;
/** What the process takes beside `maxmemory`. */
const processBytes = 256 * mib;
/** A restart takes some seconds, and longer with more data. */
const restartBytes = 64 * mib;
const restartShare = 1 / 8;

export interface Copies {
  readonly oldBytes: number;
  /** The expected size of the new data, and how much of it is in memory already. */
  readonly newBytes: number;
  readonly loadedBytes: number;
  readonly availableBytes: number;
}

/** Whether a full sync can keep the old data until the new is complete. */
export function fitsBeside({ oldBytes, newBytes, loadedBytes, availableBytes }: Copies): boolean {
  const missingBytes = Math.max(0, newBytes - loadedBytes);
  return oldBytes < worthFreeingBytes || availableBytes >= missingBytes * (1 + loadShare) + loadBytes;
}

/** Returns the size of a backlog that outlasts the restart of a node with `usedBytes` of data, as far as it fits. */
export function restartBacklogBytes(usedBytes: number, maxmemory: number, limitBytes: number): number {
  const spareBytes = limitBytes - processBytes - (maxmemory > 0 && maxmemory < limitBytes ? maxmemory : usedBytes);
  const bytes = Math.min(restartBytes + usedBytes * restartShare, limitBytes / 16, spareBytes / 4);
  return Math.max(1, Math.floor(bytes / mib)) * mib;
}

/** Returns the most of the stream that a primary which is short of memory keeps for a replica. */
export function owedBytesMax(limitBytes: number, hasCaughtUp: boolean): number {
  return limitBytes / (hasCaughtUp ? 16 : 4);
}

/** Whether a primary can keep `owedBytes` of the stream for a replica that is catching up. */
export function canKeep(owedBytes: number, availableBytes: number, limitBytes: number): boolean {
  return owedBytes < owedBytesMax(limitBytes, false) && availableBytes > owedBytes / 4;
}
