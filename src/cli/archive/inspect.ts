/** `tessera archive list` and `verify`. */
import type { Catalog } from '../../archive/catalog.ts';
import type { Line, Point } from '../../archive/line.ts';
import { chooseMoment } from '../../archive/moment.ts';
import { folders, mainLine, type Snapshot, termOfObject, timeText } from '../../archive/objects.ts';
import { readSnapshot } from '../../archive/playback.ts';
import { type Entry, ignoreMissing, missingObject } from '../../archive/store.ts';
import type { Vault } from '../../archive/vault.ts';
import { shortfallsOf, wholeToMsOf } from '../../archive/wholeness.ts';
import { formatAmount, plural } from '../amounts.ts';
import { CommandError } from '../usage.ts';
import type { Place } from './requests.ts';
import { besideRetention } from './beside-retention.ts';
import { readMoment } from './read-moment.ts';
import { contentsText, nowhere } from './restore.ts';
import { settleMoment, shortfallText } from './settle-moment.ts';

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
    /** Up to when it is known to have all writes; null if it has no latest moment. */
    readonly wholeTo: string | null;
    /** What the names of the objects and the heartbeats show to be missing. */
    readonly problems: readonly string[];
  }[];
}

export async function listArchive(catalog: Catalog): Promise<Listing> {
  const entries = await entriesOf(catalog.vault);
  const lines = await besideRetention(catalog, listLines, (listed) => listed.every(({ problems }) => problems.length === 0));
  return { objects: entries.length, bytes: entries.reduce((sum, { bytes }) => sum + bytes, 0), lines };
}

export function listingLines(url: string, { objects, bytes, lines }: Listing): string[] {
  const title = `${url}: ${formatAmount(bytes)} in ${plural(objects, 'object')}`;
  return [title, ...lines.flatMap(({ name, slots, isReleased, spans, wholeTo, problems }) => [
    '',
    ...(name === mainLine ? [] : [`replica set ${name}, ${slots ? `slots ${slots}` : 'no slots'}`]),
    ...spans.flatMap(({ from, to, snapshots, server }, index) => [
      ...(index === 0 ? [] : [`  gap of ${((Date.parse(from) - Date.parse(spans[index - 1]!.to)) / 1000).toFixed(1)} s`]),
      `  ${from} to ${to}  ${plural(snapshots, 'snapshot')}, last from ${server}`,
    ]),
    ...(spans.length === 0 ? ['  no snapshot yet'] : []),
    ...(wholeTo !== null && wholeTo > spans.at(-1)!.to ? [`  no writes from then to ${wholeTo}`] : []),
    ...problems.map((problem) => `  NOT WHOLE: ${problem}`),
    ...(isReleased ? ['  released: any server may go on'] : []),
  ])];
}

/** Throws CommandError with all problems that it has found. */
export async function verifyArchive(place: Place, catalog: Catalog, signal: AbortSignal): Promise<string[]> {
  const count = await verifyObjects(catalog, signal);
  return await besideRetention(catalog, async () => {
    const { moment, lacks, warnings } = await settleMoment(catalog, Infinity, signal);
    if (lacks.length > 0) throw new CommandError(lacks.join('\n'));
    const counts = await readMoment({ place, moment, pattern: undefined, sink: nowhere, signal });
    const outcome = `${place.url}: all ${plural(count, 'object')} are whole, and the latest moment loads.`;
    return [...warnings.map((warning) => `WARNING: ${warning}.`), outcome, contentsText(moment, counts)];
  });
}

/** Reads all objects once, and resolves with their number. Throws CommandError with all problems that it has found. */
export async function verifyObjects(catalog: Catalog, signal: AbortSignal): Promise<number> {
  const { vault } = catalog;
  const entries = (await entriesOf(vault)).filter(({ name }) => !name.endsWith('.part'));
  const singles = entries.filter(({ name }) => /^(changes|terms)\//.test(name));
  const damaged: string[] = [];
  // One that has gone since the list shows as a hole below, if it is still needed.
  const read = ({ name }: Entry): Promise<unknown> => vault.get(name).catch(ignoreMissing).catch(({ message }: Error) => damaged.push(message));
  const atOnceCount = 4;
  for (let at = 0; at < singles.length && !signal.aborted; at += atOnceCount) await Promise.all(singles.slice(at, at + atOnceCount).map(read));
  const wholeSnapshots = new Set<string>();
  const readToEnd = async (snapshot: Snapshot): Promise<void> => {
    if (wholeSnapshots.has(snapshot.name)) return;
    for await (const _ of (await readSnapshot(vault, snapshot)).pieces) signal.throwIfAborted();
    wholeSnapshots.add(snapshot.name);
  };
  const problems = await besideRetention(catalog, async (lines) => {
    const found: string[] = [];
    const note = ({ message }: Error): unknown => found.push(message);
    for (const line of lines) {
      await listLine(line, []).then((listed) => found.push(...listed.problems), note);
      for (const snapshot of line.grounded.flatMap(({ snapshots }) => snapshots)) await readToEnd(snapshot).catch(note);
    }
    return found;
  }, (found) => found.length === 0);
  signal.throwIfAborted();
  if (damaged.length + problems.length > 0) throw new CommandError([...new Set([...damaged, ...problems])].join('\n'));
  return entries.length;
}

async function listLines(lines: readonly Line[]): Promise<Listing['lines']> {
  // Why there is no latest moment shows in the lines.
  const shortfalls = await chooseMoment(lines, Infinity).then((moment) => shortfallsOf(moment, Infinity), () => []);
  const stalled = shortfalls.filter(({ isStalled }) => isStalled);
  return await Promise.all(lines.map((line) => listLine(line, stalled.filter(({ share }) => share.line === line).map(shortfallText))));
}

async function listLine(line: Line, knownProblems: readonly string[]): Promise<Listing['lines'][number]> {
  const spans: Span[] = [];
  const problems = new Set([...knownProblems, ...line.lostIds.map((id) => missingObject(`terms/${id}`).message)]);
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
  const tip = await line.wholeTip().catch(({ message }: Error) => void problems.add(message));
  const wholeTo = tip === undefined ? null : timeText(wholeToMsOf(tip));
  const slots = end === undefined || line.name === mainLine ? null : (await line.slotsAt(end))!.owned;
  return { name: line.name, slots, isReleased: line.terms.at(-1)?.isRelease === true, spans, wholeTo, problems: [...problems] };
}

/** Rejects if a segment is missing between the first moment of a term and its end. */
async function expectNoHole(line: Line, end: Point): Promise<void> {
  await line.route(line.snapshotOf(line.startOf(end.term, line.sinceMsOf(end.term))), end);
}

async function entriesOf(vault: Vault): Promise<Entry[]> {
  return (await Promise.all(folders.map((folder) => vault.list({ prefix: `${folder}/` })))).flat().filter(({ name }) => termOfObject(name) !== undefined);
}
