/** `tessera restore`: the data of one moment of an archive, into a file or a running server. */
import type { Line } from '../../archive/line.ts';
import { chooseMoment, type Moment } from '../../archive/moment.ts';
import { timeText } from '../../archive/objects.ts';
import { formatAmount, plural } from '../amounts.ts';
import { rangesOf, rangesText } from '../slot-ranges.ts';
import { CommandError } from '../usage.ts';
import type { RestoreRequest } from './archive-arguments.ts';
import { FileSink } from './file-sink.ts';
import { type Counts, readMoment, type Sink } from './read-moment.ts';
import { ServerSink } from './server-sink.ts';

export const nowhere: Sink = { isSealed: false, define: () => undefined, add: () => undefined };

export async function restore(request: RestoreRequest, lines: readonly Line[], signal: AbortSignal, say: (line: string) => void): Promise<void> {
  const { place, atMs, pattern, to, replaces, isDryRun } = request;
  const moment = await chooseMoment(lines, atMs);
  if (moment.missingSlots.length > 0) {
    const lack = `at ${timeText(moment.atMs)} the archive has no data for the slots ${rangesText(rangesOf(moment.missingSlots))}`;
    if (!request.allowsMissingSlots) throw new CommandError(`${lack}: choose another moment, or restore the rest with --partial`);
    say(`WARNING: ${lack}.`);
  }
  const read = async (sink: Sink): Promise<void> => say(contentsText(moment, await readMoment({ place, moment, pattern, sink, signal }), pattern));
  if ('address' in to) {
    const sink = await ServerSink.open({ ...to, replaces, isDryRun });
    await read(sink).then(() => sink.flush()).finally(() => sink.close());
    say(outcomeText(request, sink.counts));
  } else if (isDryRun) {
    await read(nowhere);
    say(`Dry run: ${to.path} is not written.`);
  } else {
    const sink = new FileSink(to.path, replaces);
    await read(sink).then(() => sink.commit()).finally(() => sink.close());
    say(`${to.path}: ${formatAmount(sink.byteCount)}`);
  }
}

export function contentsText({ atMs, shares }: Moment, { keys, expiredSince, functions, indexes }: Counts, pattern?: string): string {
  const lastMs = shares[0]?.point.atMs ?? atMs;
  const last = lastMs < atMs ? ` (the last change before it in the archive is of ${timeText(lastMs)})` : '';
  const rest = pattern === undefined ? `, ${plural(functions, 'function library', 'function libraries')}, ${plural(indexes, 'index', 'indexes')}` : ` matching ${pattern}`;
  return `As of ${timeText(atMs)}${last}: ${plural(keys, 'key')}${rest}. ${plural(expiredSince, 'key has', 'keys have')} expired since.`;
}

function outcomeText({ replaces, isDryRun }: RestoreRequest, { sent, there, definitionsThere }: ServerSink['counts']): string {
  const kept = there === 0 ? '' : `; ${there} that the target has already ${isDryRun ? 'would stay' : 'stay'} (--replace overwrites them)`;
  if (isDryRun) return `Dry run: ${plural(sent, 'key')} would be added${replaces ? `, and ${there} overwritten` : kept}.`;
  return `Restored ${plural(sent, 'key')}${kept}.${definitionsThere === 0 ? '' : ` Libraries and indexes that the target has already, and that stay: ${definitionsThere}.`}`;
}
