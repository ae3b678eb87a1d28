/** `tessera restore`: the data of one moment of an archive, into a file or a running server. */
import { createReadStream } from 'node:fs';
import type { Catalog } from '../../archive/catalog.ts';
import type { Moment } from '../../archive/moment.ts';
import { timeText } from '../../archive/objects.ts';
import { patternText } from '../../base/name-text.ts';
import { parseSavedSettings } from '../../persistence/rdb/saved-settings.ts';
import { formatAmount, plural } from '../amounts.ts';
import { type RestoreCounts, Restorer } from '../move/restorer.ts';
import { isStandardOutput, temporaryPath, writeOutput } from '../standard-streams.ts';
import { CommandError } from '../usage.ts';
import type { RestoreRequest } from './requests.ts';
import { FileSink } from './file-sink.ts';
import { type Counts, readMoment, type Sink } from './read-moment.ts';
import { settleMoment } from './settle-moment.ts';

const noMatch = 'no key of that moment matches: it may have been written later, or removed earlier. ' +
  'If a name has * ? [ or \\, put a backslash before each';

export const nowhere: Sink = { isSealed: false, define: () => undefined, add: () => undefined };

export async function restore(request: RestoreRequest, catalog: Catalog, signal: AbortSignal, say: (line: string) => void): Promise<void> {
  const { place, atMs, pattern, to, replaces, isDryRun } = request;
  const { moment, lacks, warnings } = await settleMoment(catalog, atMs, signal);
  if (lacks.length > 0 && !request.allowsMissingSlots) {
    throw new CommandError(`${lacks.join(', and ')}: choose another moment, or restore the rest with --partial`);
  }
  for (const warning of [...lacks, ...warnings]) say(`WARNING: ${warning}.`);
  const read = async (sink: Sink): Promise<void> => {
    const counts = await readMoment({ place, moment, pattern, sink, signal });
    say(contentsText(moment, counts, pattern && patternText(pattern)));
    // A pattern that matches nothing is the way to restore only users and settings.
    if (pattern !== undefined && counts.keys === 0 && request.settings === 'skip') throw new CommandError(noMatch);
  };
  const texts = request.settings === 'skip' ? [] : await Promise.all(moment.shares.map(({ line, point }) => line.settingsAt(point)));
  if ('address' in to) {
    const settings = { saved: texts.flatMap((text) => parseSavedSettings(text) ?? []), mode: request.settings };
    const note = (text: string): void => say(`Note: ${text}`);
    const counts = await Restorer.run({ ...to, name: 'the target', replaces, settings, isDryRun, signal, note }, read);
    say(outcomeText(request, counts));
    // What the target has already counts, so that a restore can be repeated.
    const foundCount = counts.restored + counts.otherItems + counts.kept + counts.keptDefinitions + settings.saved.length;
    if (!isDryRun && foundCount === 0) throw new CommandError('nothing was restored');
  } else if (isDryRun) {
    await read(nowhere);
    say(`Dry run: ${to.path} is not written.`);
  } else {
    const isPiped = isStandardOutput(to.path);
    const path = isPiped ? temporaryPath('dump.rdb') : to.path;
    const sink = new FileSink(path, replaces, texts[0]);
    await read(sink).then(() => sink.commit()).finally(() => sink.close());
    if (isPiped) await writeOutput(createReadStream(path), signal);
    say(`${isPiped ? 'Standard output' : to.path}: ${formatAmount(sink.byteCount)}`);
  }
}

export function contentsText({ atMs, shares }: Moment, { keys, expiredSince, functions, indexes }: Counts, pattern?: string): string {
  const lastMs = shares[0]?.point.atMs ?? atMs;
  const last = lastMs < atMs ? ` (the last change before it in the archive is of ${timeText(lastMs)})` : '';
  const rest = pattern === undefined ? `, ${plural(functions, 'function library', 'function libraries')}, ${plural(indexes, 'index', 'indexes')}` : ` matching ${pattern}`;
  return `As of ${timeText(atMs)}${last}: ${plural(keys, 'key')}${rest}. ${plural(expiredSince, 'key has', 'keys have')} expired since.`;
}

function outcomeText({ replaces, isDryRun }: RestoreRequest, counts: RestoreCounts): string {
  const { restored: sent, kept: there, keptDefinitions: definitionsThere } = counts;
  const kept = there === 0 ? '' : `; ${there} that the target has already ${isDryRun ? 'would stay' : 'stay'} (--replace overwrites them)`;
  if (isDryRun) return `Dry run: ${plural(sent, 'key')} would be added${replaces ? `, and ${there} overwritten` : kept}.`;
  return `Restored ${plural(sent, 'key')}${kept}.${definitionsThere === 0 ? '' : ` Libraries and indexes that the target has already, and that stay: ${definitionsThere}.`}`;
}
