/**
 * Draws the capacities of a seed (src/base/capacities.ts). Each seed makes a share of them small, so that one that is
 * full meets both full and roomy neighbours. The types see to it that each capacity has a row here.
 */
import * as real from '../../../src/base/capacities.ts';
import type { Capacities } from '../platform/platform.ts';
import type { Scheduler } from '../platform/scheduler.ts';

const [kb, mb] = [2 ** 10, 2 ** 20];

/** These are the same in all seeds. A real node hardly touches this memory, but V8 collects its heap for each 64 MB. */
export const reserves = {
  arenaBytesMax: 512 * mb,
  arenaGrowthPages: 16,
  threadReservedBytes: 0,
  clientCountMax: 1024,
  allowanceBytes: 4 * kb,
  userLinesBytes: 64 * kb,
  audiencePlacesMax: 1024,
  audienceListBytesMax: 16 * kb,
  trackedHashBits: 6,
  scriptRecordsBytes: mb,
  librariesBytes: 64 * kb,
  definitionsBytes: 64 * kb,
} satisfies Partial<Capacities>;

/** What a capacity is unless the seed makes it small, where the real value would cost too much or never be reached. */
const roomy = {
  requestRingBytes: mb,
  replyRingBytes: 512 * kb,
  effectLogBytes: mb,
  snapshotLogBytes: 256 * kb,
  overflowLogBytesMin: 512 * kb,
  overflowLogsBytes: mb,
  streamLogBytes: 512 * kb,
  initialArenaBytes: 2 * mb,
  routedCommandsMin: 4,
} satisfies Partial<Capacities>;

const small: Record<Exclude<keyof Capacities, keyof typeof reserves>, readonly number[]> = {
  requestRingBytes: [32 * kb, 128 * kb],
  replyRingBytes: [16 * kb, 128 * kb],
  maxLaneParts: [8, 64],
  maxBatchRuns: [6, 30],
  maxRingCommandBytes: [kb, 16 * kb],
  // A ReplySink has to make room for 4 KB at once.
  replyRecordBytesMin: [4 * kb, 5 * kb],
  replyRecordBytesMax: [4 * kb, 16 * kb],
  maxRunBytes: [32, 500],
  directRunCommandsMax: [1, 3],
  directReplyBytesMax: [0, 40],
  writesPerHoldMax: [1, 3],
  pipelineCommandsMin: [1, 3],
  partKeptBytes: [512, 4 * kb],
  sharedCommandsMax: [2, 16],
  sharedBytesMax: [100, 4 * kb],
  privateBatchesMax: [1, 2],
  pooledBatchesMax: [0, 2],
  pooledMarksMax: [0, 2],
  keptLocalBytes: [0, 256],
  slabBytes: [64, kb],
  sharedArgcMax: [3, 8],
  partsInRowMax: [1, 3],
  quickPartsMax: [1, 4],
  shortElements: [128, 2048],
  unseenArgumentsMax: [0, 8],
  lentBytesMax: [0, 4 * kb],
  unseenBytesMax: [0, 16 * kb],
  effectBytesMin: [2 * kb, 32 * kb],

  initialWindow: [1, 4],
  maxWindow: [2, 16],
  windowReplyBytes: [256, 16 * kb],
  maxLocalBytes: [16, kb],
  maxWaitingInputBytes: [64, 4 * kb],
  pacedBytes: [256, 16 * kb],
  completedBytes: [1, 64],
  prefetchedBytesMax: [64, kb],
  waitKeptBytes: [0, 64],
  waiterKeptBytes: [0, 256],
  transactionKeptBytes: [0, 2 * kb],
  movedClientBytesMax: [64, 4 * kb],
  movedClientsMax: [1, 3],
  forwardedBytesMax: [64, 4 * kb],
  relayedBytesMax: [64, 4 * kb],
  forwardedReportBytes: [1, kb],
  forwardedDeferredBytes: [16, kb],
  forwardedLocalBytesMax: [16, kb],
  linkCopiedBytesMax: [0, 256],
  linkCompactedCount: [1, 8],
  relayPendingBytesMax: [64, 4 * kb],

  mailboxRingBytes: [4 * kb, 64 * kb],
  reportQueueBytes: [64, 2 * kb],
  answerFirstBytes: [16, 256],
  answerKeptBytes: [0, kb],
  newsKeptBytes: [0, 4 * kb],
  calmSamples: [5, 30],

  cachedArgumentCount: [1, 4],
  cachedArgumentBytesMax: [40, 200],
  compiledScriptsMax: [2, 8],
  givenScriptsMax: [1, 4],
  madeCommandKeptBytes: [0, 16 * kb],
  scriptReplyKeptBytes: [256, 16 * kb],

  effectLogBytes: [4 * kb, 64 * kb],
  snapshotLogBytes: [16 * kb, 64 * kb],
  overflowLogBytesMin: [16 * kb, 128 * kb],
  overflowLogsBytes: [16 * kb],
  lockedBaseBytesMax: [0],
  snapshotChunkBytes: [kb, 4 * kb],
  walkStepKeys: [2, 8],
  walkStepBytes: [256, 256, 4 * kb],
  spoolBytesMax: [kb],
  mergedBytesAtOnce: [1, 4 * kb],
  packedBatchBytes: [256, 4 * kb],
  bytesPerPackingThread: [4 * kb],
  snapshotPausingBytes: [0, 16 * kb],
  receiverJudgedBytes: [kb],
  baseRingBytes: [256, 4 * kb],
  fileWindowBytes: [256, 4 * kb],
  landmarkBytes: [64, 4 * kb],
  loadStepBytes: [256, 4 * kb],
  loadSectionsMax: [1, 4],
  loadShareBytes: [kb, 16 * kb],
  loadThreadBytesMin: [16 * kb],
  foreignChunkBytes: [64, kb],
  coldQueueLength: [4, 32],
  coldBytesAtHandMax: [0, kb],
  archiveObjectBytes: [16 * kb, 256 * kb],
  archiveMarksMax: [4, 50],
  archiveSliceBytes: [kb],
  archiveCopiedBytesMax: [4 * kb],

  streamLogBytes: [4 * kb, 64 * kb],
  doorLogBytes: [4 * kb, 64 * kb],
  streamMarksMax: [8, 16, 64],
  backlogBlockBytes: [100, 4 * kb],
  backlogSpareBlocksMax: [0, 2],
  feedPieceBytes: [500, 4 * kb],
  feedWaitingBytesMax: [kb, 16 * kb],
  syncWaitingBytesMax: [0, 16 * kb],
  streamFilePieceBytes: [kb],
  roundsInFlightMax: [1, 3],
  busyRoundBytes: [1, 200],
  receivedAtOnceBytesMax: [0, 300],
  primaryWaitingBytesMax: [4 * kb, 64 * kb],
  primaryReadBytes: [kb, 16 * kb],
  receivedPieceBytes: [256, 16 * kb],
  receivedFirstBytes: [64, 4 * kb],
  receivedKeptBytes: [4 * kb, 64 * kb],
  parsedBytesMax: [100, 4 * kb],
  streamCopiedBytesMax: [500, 16 * kb],
  routedCommandsMin: [1, 2],
  routedBytesMin: [64, kb],
  hashedHereMax: [0, 4],
  routedStretch: [1, 4],

  tapBytes: [16 * kb, 256 * kb],
  migrationPieceBytes: [256, 4 * kb],
  migrationWindowBytes: [4 * kb],
  importWaitingBytesMax: [0, 4 * kb],
  importBatchCommands: [1, 20],
  droppedKeysAtOnce: [2, 10],
  migratedKeyPieceBytes: [256, 4 * kb],

  initialArenaBytes: [mb],
  victimsMax: [2, 16],
  freedBlocksPerStep: [4, 32],
  movedBytesPerStep: [4 * kb],
  ampleCandidateCount: [256],
};

/** The proportions that the code relies on: a capacity is at most this share of another. A row sees those above it. */
const bounds: readonly (readonly [keyof Capacities, number, keyof Capacities])[] = [
  ['maxRingCommandBytes', 1 / 8, 'requestRingBytes'],
  ['prefetchedBytesMax', 1, 'maxRingCommandBytes'],
  ['maxRunBytes', 1 / 32, 'requestRingBytes'],
  ['replyRecordBytesMax', 1 / 4, 'replyRingBytes'],
  ['replyRecordBytesMin', 1, 'replyRecordBytesMax'],
  ['maxBatchRuns', 0.49, 'streamMarksMax'],
  ['sharedCommandsMax', 1 / 2, 'maxBatchRuns'],
  ['routedStretch', 1, 'maxBatchRuns'],
  ['initialWindow', 1, 'maxWindow'],
  ['effectBytesMin', 1 / 2, 'effectLogBytes'],
  ['effectBytesMin', 1 / 2, 'streamLogBytes'],
  ['shortElements', 1 / 8, 'snapshotLogBytes'],
  ['snapshotLogBytes', 1, 'overflowLogBytesMin'],
  ['snapshotChunkBytes', 1 / 4, 'snapshotLogBytes'],
  ['walkStepBytes', 1 / 4, 'snapshotLogBytes'],
  ['receivedPieceBytes', 1 / 2, 'primaryWaitingBytesMax'],
];

/** `given` has the capacities that are not to be drawn. */
export function drawCapacities(scheduler: Scheduler, given: Partial<Capacities> = {}): Capacities {
  const share = scheduler.pick([0.15, 0.5, 0.85]);
  const drawn = Object.entries(small)
    .filter(() => scheduler.chance(share))
    .map(([name, values]) => [name, scheduler.pick(values)]);
  const capacities: Capacities = { ...real, ...reserves, ...roomy, ...Object.fromEntries(drawn), ...given };
  for (const [name, most, other] of bounds) {
    capacities[name] = Math.min(capacities[name], Math.floor(most * capacities[other]));
  }
  return capacities;
}
