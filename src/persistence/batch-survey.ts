/**
 * Finds out, before anything is loaded, which batches and transactions the logs have. One of several shards counts only if each of their
 * logs has its whole part. Ids ascend in a log and a crash takes only its end, so one number tells which parts a log has, and one for each
 * shard which parts it expects of others.
 */
import { landmarkBytes } from '../base/capacities.ts';
import type { Files } from './files.ts';
import { type LogPosition, MarkStream } from './mark-stream.ts';
import type { OwnPlan } from './recovery-plan.ts';

/** Plain data. */
export interface BatchSurvey {
  readonly log: number;
  /** The log has all its parts up to this id, in its base or its increments. */
  readonly wholeId: number;
  /** The highest id of a batch or transaction that begins in the increments. */
  readonly highestId: number;
  /** For each shard, the id of the last batch or transaction that begins in this log and has a part for that shard. */
  readonly named: Float64Array;
  /** Beginnings of batches or transactions, some megabytes apart, at which a search can begin. */
  readonly landmarks: readonly Landmark[];
  /** The offset at which the last file's whole part ends. */
  readonly endOffset: number;
}

export interface Landmark extends LogPosition {
  /** The id of the batch or transaction before this one. */
  readonly idBefore: number;
  /** As in the survey, up to and with this one. */
  readonly named: Float64Array;
}

/** Surveys the shard's share of the logs. A single log is tied to no other, and is not read. Throws PersistenceError. */
export function surveyShard(files: Files, plan: OwnPlan, shard: number): BatchSurvey[] {
  if (plan.logs.length === 1) return [];
  return plan.logs.flatMap((_, log) => (log % plan.shardCount === shard ? [surveyLog(files, plan, log)] : []));
}

function surveyLog(files: Files, plan: OwnPlan, log: number): BatchSurvey {
  const marks = new MarkStream(files, plan, log);
  const { stream, named } = marks;
  const landmarks: Landmark[] = [];
  let wholeId = plan.logs[log]!.foldedId;
  let highestId = 0;
  let nextLandmarkBytes = 0;
  let isInBatch = false;
  try {
    for (let mark = marks.next(); mark !== undefined; mark = marks.next()) {
      if (mark === 'write') continue;
      if (mark !== 'transaction') isInBatch = mark === 'begin';
      // A transaction in a batch has a higher id than the batch, and is whole only with it.
      if (!isInBatch) wholeId = Math.max(wholeId, named[log]!);
      if (mark === 'end') continue;
      if (stream.readBytes >= nextLandmarkBytes) {
        landmarks.push({ ...marks.position, idBefore: highestId, named: named.slice() });
        nextLandmarkBytes = stream.readBytes + landmarkBytes;
      }
      highestId = Math.max(highestId, marks.id);
    }
    return { log, wholeId, highestId, named, landmarks, endOffset: stream.endOffset };
  } finally {
    stream.close();
  }
}
