/** `tessera archive list` and `verify`. */
import type { Line, Point } from '../../archive/line.ts';
import { chooseMoment } from '../../archive/moment.ts';
import { folders, mainLine, termOfObject, timeText } from '../../archive/objects.ts';
import { readAll, readSnapshot } from '../../archive/playback.ts';
import type { Entry } from '../../archive/store.ts';
import type { Vault } from '../../archive/vault.ts';
import { formatAmount, plural } from '../amounts.ts';
import { rangesOf, rangesText } from '../slot-ranges.ts';
import { CommandError } from '../usage.ts';
import type { Place } from './archive-arguments.ts';
import { readMoment } from './read-moment.ts';
import { contentsText, nowhere } from './restore.ts';

/** The moments of a line without a gap between them. */
interface Span {
  readonly from: string;
  to: string;
  snapshots: number;
  /** Who has uploaded its end. */
  server: string;
}

export interface Listing {
  readonly objects: number;
  readonly bytes: number;
  readonly lines: readonly {
    readonly name: string; readonly slots: string | null; readonly isReleased: boolean; readonly spans: readonly Span[];
    /** The holes in the stream that the names of the objects show. */
    readonly problems: readonly string[];
  }[];
}

export async function listArchive(vault: Vault, lines: readonly Line[]): Promise<Listing> {
  const entries = await entriesOf(vault);
  return { objects: entries.length, bytes: entries.reduce((sum, { bytes }) => sum + bytes, 0), lines: await Promise.all(lines.map(listLine)) };
}

export function listingLines(url: string, { objects, bytes, lines }: Listing): string[] {
  return [`${url}: ${formatAmount(bytes)} in ${plural(objects, 'object')}`, ...lines.flatMap(({ name, slots, isReleased, spans, problems }) => [
    '',
    ...(name === mainLine ? [] : [`shard ${name}, ${slots ? `slots ${slots}` : 'no slots'}`]),
    ...spans.flatMap(({ from, to, snapshots, server }, index) => [
      ...(index === 0 ? [] : [`  gap of ${((Date.parse(from) - Date.parse(spans[index - 1]!.to)) / 1000).toFixed(1)} s`]),
      `  ${from} to ${to}  ${plural(snapshots, 'snapshot')}, last from ${server}`,
    ]),
    ...(spans.length === 0 ? ['  no snapshot yet'] : []),
    ...problems.map((problem) => `  NOT WHOLE: ${problem}`),
    ...(isReleased ? ['  released: any server may go on'] : []),
  ])];
}

/** Throws CommandError with all problems that it has found. */
export async function verifyArchive(place: Place, vault: Vault, lines: readonly Line[], signal: AbortSignal): Promise<string[]> {
  const problems = new Set<string>();
  const check = (work: Promise<unknown>): Promise<unknown> => work.catch(({ message }: Error) => problems.add(message));
  const entries = (await entriesOf(vault)).filter(({ name }) => !name.endsWith('.part'));
  const segments = entries.filter(({ name }) => name.startsWith('changes/'));
  const readToEnd = async (pieces: AsyncIterable<Uint8Array>): Promise<void> => { for await (const _ of pieces) signal.throwIfAborted(); };
  const atOnceCount = 4;
  for (let at = 0; at < segments.length && !signal.aborted; at += atOnceCount) {
    await Promise.all(segments.slice(at, at + atOnceCount).map((entry) => check(readToEnd(readAll(vault, [entry])))));
  }
  for (const line of lines) {
    await check(line.expectNothingLost());
    for (const term of line.grounded) {
      for (const snapshot of term.snapshots) await check(readSnapshot(vault, snapshot).then(({ pieces }) => readToEnd(pieces)));
      await check(line.endOf(term).then((end) => expectNoHole(line, end)));
    }
  }
  signal.throwIfAborted();
  if (problems.size > 0) throw new CommandError([...problems].join('\n'));
  const moment = await chooseMoment(lines, Infinity);
  if (moment.missingSlots.length > 0) throw new CommandError(`the archive has no data for the slots ${rangesText(rangesOf(moment.missingSlots))}`);
  const counts = await readMoment({ place, moment, pattern: undefined, sink: nowhere, signal });
  return [`${place.url}: all ${plural(entries.length, 'object')} are whole, and the latest moment loads.`, contentsText(moment, counts)];
}

async function listLine(line: Line): Promise<Listing['lines'][number]> {
  const spans: Span[] = [];
  const problems = new Set<string>();
  let end: Point | undefined;
  await line.expectNothingLost();
  for (const term of line.grounded) {
    if (end === undefined || !line.isSeamless(end.term, term)) spans.push({ from: timeText(line.sinceMsOf(term)), to: '', snapshots: 0, server: '' });
    end = await line.endOf(term);
    await expectNoHole(line, end).catch(({ message }: Error) => problems.add(message));
    const span = spans.at(-1)!;
    span.to = timeText(Math.max(end.atMs, line.sinceMsOf(term)));
    span.snapshots += term.snapshots.length;
    span.server = term.server;
  }
  const slots = end === undefined || line.name === mainLine ? null : (await line.slotsAt(end))!.owned;
  return { name: line.name, slots, isReleased: line.terms.at(-1)?.isRelease === true, spans, problems: [...problems] };
}

/** Rejects if a segment is missing between the first moment of a term and its end. */
async function expectNoHole(line: Line, end: Point): Promise<void> {
  await line.route(line.snapshotOf(line.startOf(end.term, line.sinceMsOf(end.term))), end);
}

async function entriesOf(vault: Vault): Promise<Entry[]> {
  return (await Promise.all(folders.map((folder) => vault.list({ prefix: `${folder}/` })))).flat().filter(({ name }) => termOfObject(name) !== undefined);
}
