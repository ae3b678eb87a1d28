/**
 * Takes all logs back to before the first batch that is not whole in all of its logs, before they are loaded. A transaction of several
 * shards outside of a batch is treated as a batch of its own. Each log is cut at its first batch with that id or a higher one. Why that is right:
 *
 * 1. No reply to that batch, or to anything after it on any shard, leaves before the batch is whole, and WAITAOF syncs all logs. So nothing
 *    that is cut was confirmed as synced, or even acknowledged, unless the power has failed under a policy that may lose that.
 * 2. What stays of a log is a beginning of it, and no batch stays in one log and is cut from another. So each effect is replayed on the state
 *    on which it was executed. That would not hold if a log were given a transaction that it lacks from another log's copy: nothing tells
 *    whether it has also lost writes before that transaction.
 * 3. No base holds anything that has to be cut, since all logs are synced before a base comes into force.
 * 4. The logs in which that batch begins are cut last, and each cut is synced. So a start after a crash in between finds the same batch.
 *
 * A log that was damaged and then shortened looks like one after a crash, but takes far more of the others with it. So what is cut is
 * kept aside, and beyond a limit nothing is cut.
 */
import { selectCommand } from '../effects/effect-writer.ts';
import type { BatchSurvey } from './batch-survey.ts';
import { type FileJob, sideBySide, withSyncedFile } from './file-job.ts';
import type { Files } from './files.ts';
import { dropTornEnd, keepAside } from './log-end.ts';
import { type LogPosition, MarkStream } from './mark-stream.ts';
import { PersistenceError } from './persistence-error.ts';
import type { OwnPlan } from './recovery-plan.ts';
import { chunksOf, sizeOfFile } from './with-file.ts';
import { writeFully } from './write-fully.ts';

/** What was done to the logs. Plain data. */
export interface BatchCut {
  /** The last files of the logs that lack their part of the first incomplete batch. */
  readonly shortPaths: readonly string[];
  /** Empty if the logs were left as they are, because of aof-load-incomplete. */
  readonly dropped: readonly DroppedTail[];
}

export interface DroppedTail {
  readonly path: string;
  readonly offset: number;
  readonly writeCount: number;
  /** Undefined if there were no writes, or the disk did not take the copy. */
  readonly keptIn: string | undefined;
}

/** The part of a log from the batch or transaction `id` on. */
interface Tail extends LogPosition {
  readonly log: number;
  readonly id: number;
  readonly writeCount: number;
  /** What those count as towards the limit. */
  readonly weight: number;
}

/** What has to be done to the logs, in rounds of which each is synced before the next. Plain data. */
export interface CutPlan extends Pick<BatchCut, 'shortPaths'> {
  readonly tails: readonly (readonly Tail[])[];
  readonly declaredWhole: readonly (readonly BatchSurvey[])[];
}

/** Far more writes than wait for their replies at any moment. A MULTI block counts as one. */
export const droppedWritesMax = 1_000_000;
/** A part of a batch counts as so many writes at most, since one script may have made them all. */
const partWeightMax = 1000;

/** Returns undefined if all batches are whole. `surveys` are those of all logs. Throws PersistenceError. */
export function planCut(files: Files, plan: OwnPlan, surveys: readonly BatchSurvey[]): CutPlan | undefined {
  const byLog = surveys.toSorted((a, b) => a.log - b.log);
  const lacking = (named: Float64Array): BatchSurvey[] => byLog.filter(({ log, wholeId }) => named[log]! > wholeId);
  const [first] = byLog.flatMap((survey) => firstIncomplete(files, plan, survey, lacking) ?? []).toSorted((a, b) => a.id - b.id);
  if (first === undefined) return undefined;
  const shortPaths = first.short.map(({ log }) => plan.logs[log]!.paths.at(-1)!);
  const tails = byLog.flatMap((survey) => tailFrom(files, plan, survey, first.id) ?? []);
  if (tails.reduce((sum, { weight }) => sum + weight, 0) <= droppedWritesMax) {
    return { shortPaths, tails: [tails.filter(({ id }) => id !== first.id), tails.filter(({ id }) => id === first.id)], declaredWhole: [] };
  }
  if (plan.loadIncomplete !== true) {
    throw new PersistenceError(
      `The append only files of other shards go on for more than ${droppedWritesMax} writes after the end of ${shortPaths.join(' and ')}: `
      + 'bring back what was cut off there, or set the \'aof-load-incomplete\' option to yes to load all that is left');
  }
  // As with the cuts, the logs that show the first incomplete batch come last.
  const others = new Set(byLog.flatMap(({ named }) => lacking(named)).filter((survey) => !first.short.includes(survey)));
  return { shortPaths, tails: [], declaredWhole: [[...others], first.short] };
}

export function* makeCut(files: Files, plan: OwnPlan, surveys: readonly BatchSurvey[], cut: CutPlan): FileJob<BatchCut> {
  const dropped: DroppedTail[] = [];
  for (const round of cut.tails) dropped.push(...yield* sideBySide(round.map((tail) => drop(files, plan, tail))));
  const id = highestKnownId(plan, surveys) + 1;
  for (const round of cut.declaredWhole) yield* sideBySide(round.map((survey) => declareWhole(files, plan, survey, id)));
  return { shortPaths: cut.shortPaths, dropped };
}

/** Returns an id that is at least that of any batch in the logs or their bases, before or after `makeCut`. */
export function highestBatchId(plan: OwnPlan, surveys: readonly BatchSurvey[], cut: BatchCut | undefined): number {
  return highestKnownId(plan, surveys) + (cut === undefined ? 0 : 1);
}

function highestKnownId({ logs }: OwnPlan, surveys: readonly BatchSurvey[]): number {
  return Math.max(...logs.map(({ foldedId }) => foldedId), ...surveys.map(({ highestId }) => highestId));
}

/** Returns the first batch that begins in a log and that some logs lack, with these logs. */
function firstIncomplete(
  files: Files, plan: OwnPlan, survey: BatchSurvey, lacking: (named: Float64Array) => BatchSurvey[],
): { id: number; short: BatchSurvey[] } | undefined {
  if (lacking(survey.named).length === 0) return undefined;
  const start = survey.landmarks.findLast(({ named }) => lacking(named).length === 0) ?? survey.landmarks[0];
  const marks = new MarkStream(files, plan, survey.log, start);
  try {
    for (let mark = marks.next(); mark !== undefined; mark = marks.next()) {
      if (mark !== 'write' && lacking(marks.named).length > 0) return { id: marks.id, short: lacking(marks.named) };
    }
    return undefined;
  } finally {
    marks.stream.close();
  }
}

/** Returns what a log has from `id` on, if anything. Its writes are counted only until they are too many. */
function tailFrom(files: Files, plan: OwnPlan, { log, highestId, landmarks }: BatchSurvey, id: number): Tail | undefined {
  if (highestId < id) return undefined;
  const marks = new MarkStream(files, plan, log, landmarks.findLast(({ idBefore }) => idBefore < id));
  try {
    let mark = marks.next();
    while (mark !== undefined && marks.id < id) mark = marks.next();
    const tail = { ...marks.position, log, id: marks.id, writeCount: 0, weight: 0 };
    for (let weightLeft = Infinity; mark !== undefined && tail.weight <= droppedWritesMax; mark = marks.next()) {
      if (mark === 'begin' || mark === 'end') {
        weightLeft = mark === 'begin' ? partWeightMax : Infinity;
        continue;
      }
      tail.writeCount++;
      if (weightLeft-- > 0) tail.weight++;
    }
    return tail;
  } finally {
    marks.stream.close();
  }
}

function* drop(files: Files, plan: OwnPlan, tail: Tail): FileJob<DroppedTail> {
  const { offset, writeCount } = tail;
  const paths = plan.logs[tail.log]!.paths.slice(tail.fileIndex);
  const keptIn = writeCount === 0 ? undefined : yield* keepAside(files, plan.root, `shard-${tail.log}.aof`, piecesOf(files, paths, tail));
  yield* truncateLog(files, paths, offset);
  return { path: paths[0]!, offset, writeCount, keptIn };
}

/** Cuts the first file at `offset` and empties the others, from the last backwards, so that no crash leaves a gap. */
export function* truncateLog(files: Files, paths: readonly string[], offset: number): FileJob {
  for (const [i, path] of [...paths.entries()].toReversed()) {
    yield* withSyncedFile(files, path, 'write', (file) => files.truncate(file, i === 0 ? offset : 0));
  }
}

/** Returns a tail as an append-only file of its own. */
export function* piecesOf(
  files: Files, paths: readonly string[], { offset, db }: LogPosition,
): Iterable<{ bytes: Uint8Array }> {
  yield { bytes: selectCommand(db) };
  for (const [i, path] of paths.entries()) yield* chunksOf(files, path, i === 0 ? offset : 0);
}

/** Ends a log with an empty batch of its own, so that no later start misses the parts before `id`. */
function* declareWhole(files: Files, plan: OwnPlan, { log, endOffset }: BatchSurvey, id: number): FileJob {
  const path = plan.logs[log]!.paths.at(-1)!;
  if (sizeOfFile(files, path) > endOffset) yield* dropTornEnd(files, plan.root, { path, offset: endOffset });
  yield* withSyncedFile(files, path, 'write', (file) => {
    writeFully(files, file, Buffer.from(`#B:${id}:${(1n << BigInt(log)).toString(16)}\r\n#E\r\n`), endOffset);
  });
}
