/** `tessera memory`: asks each primary for its memory by prefix, and draws the sum. */
import { nameText, patternText } from '../../base/name-text.ts';
import { joinReports, type Prefix, type PrefixReport, sumOf, type Usage } from '../../observe/prefixes/report.ts';
import { formatAmount, formatCount, formatKeys } from '../amounts.ts';
import { shareBar } from '../bars.ts';
import { pairsIn } from '../move/resp-reader.ts';
import type { Side } from '../move/side.ts';
import { type Column, type Part, type StretchCell, tableLines } from '../table.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError } from '../usage.ts';
import type { MemoryRequest } from './requests.ts';

interface IndexUsage {
  readonly name: string;
  readonly bytes: number;
  readonly documentCount: number;
}

/** Of each level the first few prefixes are drawn, and all others that have this share of all bytes. */
const [alwaysShown, shownShare] = [5, 0.01];
const right = (title: string): Column => ({ title, align: 'right' });
const columns: readonly Column[] = [
  { title: 'prefix' }, right('memory'), { title: '', stretch: [10, 30] }, right('keys'), right('no expiry'), right('idle'),
];

export async function showMemory(side: Side, request: MemoryRequest, { say, width, paint }: Terminal): Promise<boolean> {
  const [report, indexes] = [await readPrefixes(side, request), await readIndexes(side)];
  if (request.asJson) {
    say(JSON.stringify({ ...report, idleSeconds: request.idleSeconds, indexes }, asText));
    return true;
  }
  say(`${side.name} (${side.description}): ${formatAmount(report.bytes)} in ${formatKeys(report.keyCount)}`);
  if (report.keyCount > 0) {
    say(['', ...tableLines(columns, rowsOf(report, report.prefixes, report.bytes, request.depth), width, paint), ''].join('\n'));
    const estimated = report.isExact ? '' : ' Prefixes are estimated from a sample.';
    say(paint('dim', `Shares are of bytes. Idle means not used for ${request.idleSeconds} s.${estimated}`));
  }
  const rows = indexes.map(({ name, bytes, documentCount }) => [nameText(name), formatAmount(bytes), formatCount(documentCount)]);
  if (rows.length > 0) say(['', ...tableLines([{ title: 'index' }, right('memory'), right('documents')], rows, width, paint)].join('\n'));
  return true;
}

async function readPrefixes(side: Side, { match, db, idleSeconds }: MemoryRequest): Promise<PrefixReport> {
  if (!side.info.has('tessera_version')) throw new CommandError(`${side.name} is ${side.description}, and only Tessera tells its memory by prefix`);
  const words = ['MEMORY', 'PREFIXES', 'MATCH', match, 'IDLE', String(idleSeconds), ...(db === undefined ? [] : ['DB', String(db)])];
  const replies = await Promise.all(side.nodes.map((node) => side.call(node, 0, ...words)));
  return joinReports(replies.map((reply) => JSON.parse(reply as string) as PrefixReport));
}

/** Resolves with the indexes that the user may ask about. Any node of a cluster answers for all. */
async function readIndexes(side: Side): Promise<IndexUsage[]> {
  const node = side.nodes[0]!;
  const indexes: IndexUsage[] = [];
  // FT._LIST would have a node without indexes load the code of search.
  if ((await side.infoOf(node, 'search')).get('search_number_of_indexes') === '0') return [];
  for (const name of await side.tryCall(node, 0, 'FT._LIST') as string[] | undefined ?? []) {
    const info = pairsIn(await side.tryCall(node, 0, 'FT.INFO', name));
    const bytes = Math.round(Number(info.get('total_index_memory_sz_mb')) * 2 ** 20);
    if (info.size > 0) indexes.push({ name, bytes, documentCount: Number(info.get('num_docs')) });
  }
  return indexes.toSorted((a, b) => b.bytes - a.bytes);
}

function rowsOf(whole: Usage, prefixes: readonly Prefix[], allBytes: number, depth: number, indent = ''): StretchCell[][] {
  const shown = prefixes.filter(({ bytes }, i) => i < alwaysShown || bytes >= shownShare * allBytes);
  const rows = shown.flatMap((prefix) => [
    rowOf(indent + patternText(prefix.pattern), prefix, allBytes),
    ...(depth > 1 && prefix.children.length > 0 ? rowsOf(prefix, prefix.children, allBytes, depth - 1, `${indent}  `) : []),
  ]);
  const rest = sumOf(shown);
  for (const field of Object.keys(rest) as (keyof Usage)[]) rest[field] = Math.max(0, whole[field] - rest[field]);
  return rest.bytes < shownShare * allBytes ? rows : [...rows, rowOf(['dim', `${indent}other keys`], rest, allBytes)];
}

function rowOf(name: Part, { bytes, keyCount, persistentBytes, idleBytes }: Usage, allBytes: number): StretchCell[] {
  const percent = (part: number): string => `${Math.min(100, Math.round(100 * part / bytes))}%`;
  const bar = (width: number): Part[] => shareBar(Math.min(1, bytes / allBytes), width, 'cyan');
  return [name, formatAmount(bytes), bar, formatCount(keyCount), percent(persistentBytes), percent(idleBytes)];
}

function asText(field: string, value: unknown): unknown {
  if (typeof value !== 'string') return value;
  return field === 'pattern' ? patternText(value) : nameText(value);
}
