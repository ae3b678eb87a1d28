/** `tessera archive history`: reads an archive's streams, and dates each change of one key by the mark behind it. */
import type { Line, Point } from '../../archive/line.ts';
import { flagsOf } from '../../archive/moment.ts';
import { type Mark, type SegmentHeader, type Snapshot, timeText } from '../../archive/objects.ts';
import { readObjects } from '../../archive/playback.ts';
import type { Vault } from '../../archive/vault.ts';
import { wholeToMsOf } from '../../archive/wholeness.ts';
import { CommandError } from '../usage.ts';
import type { HistoryQuestion } from './requests.ts';
import { type KeyChange, KeyChanges } from './key-changes.ts';

export interface DatedChange extends Pick<KeyChange, 'kind' | 'command'> {
  readonly time: string;
  /** How often the command came in a row before that mark. */
  count: number;
  /** The last moment that can be restored without it. */
  readonly before: string;
}

export interface History {
  /** The times that were read, for each line. Between two of a line is a gap. */
  readonly spans: readonly { readonly line: string; readonly from: string; readonly to: string }[];
  /** The oldest comes first. */
  readonly changes: readonly DatedChange[];
  readonly omittedCount: number;
  /** The other databases in which a key of that name has changed. */
  readonly otherDatabases: readonly number[];
}

/** A mark stands for the writes of such a step of the clock (server/archive/tape.ts). */
const stepMs = 100;

export function isRemoval({ kind }: Pick<KeyChange, 'kind'>): boolean {
  return kind === 'deleted' || kind === 'flushed';
}

/** Rejects if an object is missing. */
export async function readHistory(vault: Vault, lines: readonly Line[], question: HistoryQuestion): Promise<History> {
  const readers: RunReader[] = [];
  const spans = [];
  for (const line of lines) {
    await line.wholeTip();
    for (const { start, end } of await runsOf(line, question.sinceMs)) {
      const reader = new RunReader(question, start.atMs);
      await reader.read(vault, await line.route(start, end));
      readers.push(reader);
      const fromMs = Math.max(start.atMs, question.sinceMs);
      spans.push({ line: line.name, from: timeText(fromMs), to: timeText(Math.max(fromMs, wholeToMsOf(end))) });
    }
  }
  if (spans.length === 0) throw new CommandError(question.sinceMs === 0 ? 'the archive has no snapshot yet' : 'the archive ends before that time');
  const changes = newest(readers.flatMap((reader) => reader.changes).toSorted((a, b) => Date.parse(a.time) - Date.parse(b.time)), question.limit);
  return {
    spans, changes, omittedCount: readers.reduce((sum, { count }) => sum + count, -changes.length),
    otherDatabases: [...new Set(readers.flatMap(({ otherDatabases }) => [...otherDatabases]))],
  };
}

/** Returns the stretches of a line in which the stream goes on without a break. Each begins at a snapshot, where no database is selected yet. */
async function runsOf(line: Line, sinceMs: number): Promise<{ start: Snapshot; end: Point }[]> {
  const runs = [];
  for (const last of line.grounded.filter(({ id }) => !line.grounded.some(({ base }) => base?.term === id))) {
    const chain = line.chainOf(last).filter((term) => line.grounded.includes(term));
    const first = chain.findLast((term) => line.sinceMsOf(term) <= sinceMs) ?? chain[0]!;
    const end = await line.endOf(last);
    if (wholeToMsOf(end) >= sinceMs) runs.push({ start: line.snapshotOf(line.startOf(first, Math.max(sinceMs, line.sinceMsOf(first)))), end });
  }
  return runs;
}

/** Removals have a limit of their own, so that the writes to a busy key do not hide them. */
function newest(changes: readonly DatedChange[], limit: number): DatedChange[] {
  const kept = new Set([...Map.groupBy(changes, isRemoval).values()].flatMap((some) => some.slice(-limit)));
  return changes.filter((change) => kept.has(change));
}

class RunReader {
  changes: DatedChange[] = [];
  /** Counts those that have been dropped too. */
  count = 0;
  readonly otherDatabases = new Set<number>();
  readonly #question: HistoryQuestion;
  readonly #stream: KeyChanges;
  #markedMs: number;

  constructor(question: HistoryQuestion, startMs: number) {
    this.#question = question;
    this.#stream = new KeyChanges(question.key);
    this.#markedMs = startMs;
  }

  async read(vault: Vault, steps: Awaited<ReturnType<Line['route']>>): Promise<void> {
    const wanted = steps.map((step) => ({ ...step, name: step.segment.name, bytes: step.segment.to - step.segment.from }));
    for await (const [{ segment, from, to }, { header, body }] of readObjects(vault, wanted)) {
      let at = from;
      const readTo = (offset: number): void => {
        this.#stream.read(body.subarray(at - segment.from, offset - segment.from));
        at = offset;
      };
      // The stream may end before a mark, at a snapshot. That mark still dates what comes before.
      for (const mark of (header as SegmentHeader).marks.filter(({ offset }) => offset > from)) {
        if (at === to) break;
        readTo(Math.min(mark.offset, to));
        this.#date(mark);
      }
      readTo(to);
    }
  }

  #date({ atMs, slots }: Mark): void {
    const { db, sinceMs, limit } = this.#question;
    const found = this.#stream.take();
    const beforeMs = Math.max(this.#markedMs, (Math.ceil(atMs / stepMs) - 1) * stepMs);
    this.#markedMs = atMs;
    if (found.length === 0 || atMs < sinceMs) return;
    // What a shard of a cluster does with the slots of others is no change of the key.
    if (slots !== undefined && flagsOf(`${slots.owned},${slots.importing}`)[this.#stream.slot] === 0) return;
    const [time, before] = [timeText(atMs), timeText(beforeMs)];
    for (const { kind, command, db: changedDb } of found) {
      if ((changedDb ?? db) === db) this.#add({ time, kind, command, count: 1, before });
      else if (kind !== 'flushed' && kind !== 'swapped') this.otherDatabases.add(changedDb!);
    }
    if (this.changes.length > 4 * limit) this.changes = newest(this.changes, limit);
  }

  #add(change: DatedChange): void {
    const last = this.changes.at(-1);
    // A flush does nothing to a key that is gone.
    if (change.kind === 'flushed' && last !== undefined && isRemoval(last)) return;
    if (last?.time === change.time && last.command === change.command && last.kind === change.kind) {
      last.count++;
      return;
    }
    this.changes.push(change);
    this.count++;
  }
}
