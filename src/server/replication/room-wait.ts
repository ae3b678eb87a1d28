/**
 * Spaces out the full syncs of a replica that has no room for them on its disk or in memory, since each costs the
 * primary a snapshot. A pause ends early once the disk has more room.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { fileSystem } from '../../base/lazy-modules.ts';
import { noMemory } from '../../persistence/file-error.ts';
import { isFullDisk } from '../../persistence/full-disk.ts';

const lookMs = 1000;
const [looksFactor, looksMax] = [4, 60];
/** Smaller changes of the free space come from other files' ups and downs. */
const [growthFactor, growthBytesMin] = [1.25, 64 * 1024];

export class RoomWait {
  /** The full syncs in a row that have failed for lack of room. */
  #failureCount = 0;

  /** Takes the error with which a link has ended. */
  noteFailure(error: Error): void {
    const causes = error.cause instanceof Error ? [error, error.cause] : [error];
    const lacksRoom = causes.some(isFullDisk) || error.message.includes(noMemory);
    this.#failureCount = lacksRoom ? this.#failureCount + 1 : 0;
  }

  /** The second attempt does not wait: it asks for a compressed data set, which may fit. */
  async pause(directory: string, signal: AbortSignal): Promise<void> {
    if (this.#failureCount < 2) return;
    const neededBytes = (await freeBytesOf(directory)) * growthFactor + growthBytesMin;
    for (let looks = Math.min(looksMax, looksFactor ** (this.#failureCount - 1)); looks > 0; looks--) {
      await delay(lookMs, undefined, { signal });
      if ((await freeBytesOf(directory)) >= neededBytes) return;
    }
  }
}

function freeBytesOf(directory: string): Promise<number> {
  return fileSystem()
    .statfs(directory)
    .then(
      ({ bavail, bsize }) => bavail * bsize,
      () => 0,
    );
}
