/**
 * Finds where each shard's log ends if the writes from some second on are dropped: at its first `#TS` line of that
 * second or later. The parts of a batch may lie on both sides of that line. Then the batch is dropped from all logs,
 * with everything behind it, as after a crash (batch-cut.ts).
 */
import { AofStream } from './aof-stream.ts';
import type { Files } from './files.ts';
import { baseName } from './manifest.ts';
import { type LogPosition, MarkStream } from './mark-stream.ts';
import { PersistenceError } from './persistence-error.ts';
import type { OwnPlan } from './recovery-plan.ts';

export interface LogCut extends LogPosition {
  readonly log: number;
  /** The file that is cut at `offset`, and the later files, which are emptied. */
  readonly paths: readonly string[];
  /** A MULTI block counts as one. */
  readonly writeCount: number;
}

interface LogTimes {
  /** The first timestamp, or Infinity. */
  firstSecond: number;
  hasEarlierWrites: boolean;
  /** The id of the first batch that does not end before the wanted second, or Infinity. */
  firstLateId: number;
}

/** Throws PersistenceError unless every log is known to reach back that far. */
export function planRewind(files: Files, plan: OwnPlan, second: number): LogCut[] {
  const times = plan.logs.map((_, log) => readTimes(new MarkStream(files, plan, log), second));
  const startSecond = latestStart(files, plan, times);
  if (startSecond === Infinity) {
    throw new PersistenceError('The files lack timestamps: they were written without aof-timestamp-enabled');
  }
  if (startSecond >= second) {
    const earliest = new Date((startSecond + 1) * 1000).toISOString();
    throw new PersistenceError(`The files go back only to ${earliest}, their last rewrite or first timestamp`);
  }
  const firstLateId = Math.min(...times.map((each) => each.firstLateId));
  if (plan.logs.some(({ foldedId }) => foldedId >= firstLateId)) {
    throw new PersistenceError('A rewrite was under way at that time: choose a later one');
  }
  return plan.logs.flatMap((_, log) => findCut(files, plan, log, second, firstLateId) ?? []);
}

function readTimes(marks: MarkStream, second: number): LogTimes {
  const times: LogTimes = { firstSecond: Infinity, hasEarlierWrites: false, firstLateId: Infinity };
  let openId = Infinity;
  let isLate = false;
  try {
    for (let mark = marks.nextOrTime(); mark !== undefined; mark = marks.nextOrTime()) {
      if (times.firstSecond === Infinity) {
        if (mark === 'time') times.firstSecond = marks.second;
        else times.hasEarlierWrites = true;
      }
      if (mark === 'begin') openId = marks.id;
      else if (mark === 'end') openId = Infinity;
      isLate ||= marks.second >= second;
      const id = mark === 'transaction' ? Math.min(openId, marks.id) : openId;
      if (isLate && id !== Infinity) return { ...times, firstLateId: id };
    }
    return times;
  } finally {
    marks.stream.close();
  }
}

/**
 * Returns a second by the end of which all bases and all writes without a timestamp were made. A log's first timestamp
 * is such a bound, but a late one for an idle shard if the increment does not begin with it.
 */
function latestStart(files: Files, plan: OwnPlan, times: readonly LogTimes[]): number {
  const stampedSince = Math.min(...times.map(({ firstSecond }) => firstSecond));
  return Math.max(
    ...times.map(({ firstSecond, hasEarlierWrites }, log) => {
      const { paths, firstIncrement } = plan.logs[log]!;
      // The first bases of a generation are all of one moment, which is before any of its timestamps.
      const isRewritten = firstIncrement > 0 && !paths[0]!.endsWith(`/${baseName(plan.appendFilename, 1)}`);
      const baseSecond = isRewritten ? creationSecond(files, paths[0]!) : stampedSince;
      return Math.min(firstSecond, Math.max(baseSecond, hasEarlierWrites ? stampedSince : 0));
    }),
  );
}

/** Only a base in RDB format has its time. Returns Infinity for others. */
function creationSecond(files: Files, basePath: string): number {
  const stream = new AofStream(files, [basePath], { loadTruncated: false });
  try {
    stream.next();
    return Number(stream.facts['ctime']) || Infinity;
  } finally {
    stream.close();
  }
}

function findCut(files: Files, plan: OwnPlan, log: number, second: number, firstLateId: number): LogCut | undefined {
  const marks = new MarkStream(files, plan, log);
  try {
    let mark = marks.nextOrTime();
    while (mark !== undefined && marks.second < second && marks.id < firstLateId) mark = marks.nextOrTime();
    if (mark === undefined) return undefined;
    const { position } = marks;
    let writeCount = 0;
    for (; mark !== undefined; mark = marks.next()) if (mark === 'write' || mark === 'transaction') writeCount++;
    return { ...position, log, paths: plan.logs[log]!.paths.slice(position.fileIndex), writeCount };
  } finally {
    marks.stream.close();
  }
}
