/** Draws the capacities of a seed (src/base/capacities.ts). */
import * as real from '../../../src/base/capacities.ts';
import type { Capacities } from '../platform/platform.ts';
import type { Scheduler } from '../platform/scheduler.ts';

const [kb, mb] = [2 ** 10, 2 ** 20];

/** A real node reserves this memory and hardly touches it, but V8 collects its whole heap for each 64 MB of it. */
const reserves = {
  clientCountMax: 1024,
  audiencePlacesMax: 1024,
  audienceListBytesMax: 16 * kb,
  trackedHashBits: 6,
  allowanceBytes: 4 * kb,
  scriptRecordsBytes: mb,
  librariesBytes: 64 * kb,
  definitionsBytes: 64 * kb,
  userLinesBytes: 64 * kb,
  threadReservedBytes: 0,
  arenaBytesMax: 512 * mb,
  arenaGrowthPages: 16,
};

export function drawCapacities(scheduler: Scheduler): Capacities {
  const pick = (...values: number[]): number => scheduler.pick(values);
  const [effectLogBytes, streamLogBytes] = [pick(4 * kb, 64 * kb, 256 * kb, mb), pick(4 * kb, 64 * kb, 512 * kb)];
  const replyRingBytes = pick(128 * kb, 512 * kb);
  return {
    ...real,
    ...reserves,
    effectLogBytes,
    effectBytesMin: Math.min(effectLogBytes, streamLogBytes) / 2,
    requestRingBytes: mb,
    replyRingBytes,
    replyRecordBytesMax: replyRingBytes / 8,
    initialArenaBytes: pick(1, 2, 2) * mb,
    snapshotLogBytes: 256 * kb,
    spoolBytesMax: pick(kb, 16 * mb),
    walkStepBytes: pick(256, 64 * kb),
    streamLogBytes,
    migrationWindowBytes: pick(4, 128) * kb,
    routedCommandsMin: 2,
  };
}
