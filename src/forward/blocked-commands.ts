/**
 * Blocking commands that go on waiting at the next primary. They get the rest of their timeout. XREAD gets the ids that its streams had at the
 * former primary in place of `$` and `+`, or it would miss what is added before it arrives.
 */
import { fullNames, rows } from '../commands/table/table.ts';
import { Request } from '../protocol/request.ts';
import { wordsOf } from './command.ts';

const xreadId = fullNames.indexOf('xread');
const seriesReadId = fullNames.indexOf('ts.read');

/** The argument that is each command's timeout: -1 for the last one, and 0 if it has none or names it by BLOCK. */
const timeoutPlace = Int8Array.from(rows, ({ text: { syntax } }) => {
  const words = syntax.replaceAll(/<[^>]*>/g, 'choice').split(' ');
  return words.at(-1) === 'timeout' ? -1 : Math.max(0, words.indexOf('timeout'));
});

/** The milliseconds in a unit of each command's timeout. */
const unitMs = Uint16Array.from(fullNames, (name, id) => (timeoutPlace[id] === 0 || name.startsWith('wait') ? 1 : 1000));

export function timeoutMsOf(request: Request): number {
  return Number(request.text(timeoutAt(request))) * unitMs[request.id]!;
}

/** Returns the keys of the streams whose ends a command asks for. */
export function openEndedKeys(request: Request): string[] {
  return openEnds(request).map(([keyAt]) => request.text(keyAt));
}

/** Returns the command with `leftMs` as its timeout, unless that is Infinity, and with `ends` for its open-ended keys; undefined if some are missing. */
export function resumed(request: Request, leftMs: number, ends: readonly string[]): Request | undefined {
  const words = wordsOf(request);
  const open = openEnds(request);
  // Nobody tells where a time series has ended.
  if (open.length !== ends.length || (request.id === seriesReadId && /^[$+]$/.test(request.text(2)))) return undefined;
  for (const [i, [, idAt]] of open.entries()) words[idAt] = Buffer.from(ends[i]!);
  const wholeMs = Math.max(1, Math.ceil(leftMs));
  if (Number.isSafeInteger(wholeMs)) words[timeoutAt(request)] = Buffer.from(String(wholeMs / unitMs[request.id]!));
  return Request.of(request.id, words);
}

function timeoutAt(request: Request): number {
  const at = timeoutPlace[request.id]!;
  return at === 0 ? optionAt(request, 'BLOCK') + 1 : (at + request.argc) % request.argc;
}

function openEnds(request: Request): (readonly [keyAt: number, idAt: number])[] {
  if (request.id !== xreadId) return [];
  const first = optionAt(request, 'STREAMS') + 1;
  const count = (request.argc - first) / 2;
  return Array.from({ length: count }, (_, i) => [first + i, first + count + i] as const).filter(([, idAt]) => /^[$+]$/.test(request.text(idAt)));
}

/** Returns where a command about streams has an option for the last time, or the word STREAMS that ends the options. */
function optionAt(request: Request, option: 'BLOCK' | 'STREAMS'): number {
  let found = 0;
  for (let i = 1; i < request.argc; i++) {
    const word = request.text(i).toUpperCase();
    if (word === option) found = i;
    if (word === 'STREAMS') break;
    if (word === 'GROUP') i += 2;
  }
  return found;
}
