/** `tessera check`: tells what of a server's modules, commands, settings and values Tessera lacks or treats otherwise, and how to set one up for it. */
import { printable } from '../../base/printable.ts';
import { fullNames } from '../../commands/table/table.ts';
import { redisVersion } from '../../config/version.ts';
import { moduleVersions } from '../../families/list.ts';
import { type Fields, pairsOf } from '../../health/info-fields.ts';
import { formatAmount, plural } from '../amounts.ts';
import { paintParts } from '../table.ts';
import type { Terminal } from '../terminal.ts';
import { configurationOf, type Findings, judgeSettings } from './check-settings.ts';
import { sampleDatabase, type Sample } from './key-sample.ts';
import type { CheckRequest } from './requests.ts';
import { pairsIn, type Value } from './resp-reader.ts';
import { Side } from './side.ts';

/** Commands that work, but not quite as in Redis or at another cost. */
const remarks: readonly (readonly [RegExp, string])[] = [
  [/^(?:eval|evalsha|fcall)$/, 'scripts that use keys which they do not declare, as those of BullMQ do, lock all shards: see "Queues on several shards" in docs/coming-from-redis.md'],
  [/^ft\./, 'search has some differences, and covers database 0 only: see docs/search.md'],
  [/^debug$/, 'DEBUG has only the subcommands that tools and tests use'],
  [/^(?:flushall|swapdb)$/, 'FLUSHALL and SWAPDB reach other databases, which matters once several servers have become one'],
  [/^(?:publish|subscribe|psubscribe)$/, 'channels belong to no database, so servers that become one share them'],
];
/** Commands that are known and refused. */
const refused = /^(?:script\|debug|module\|(?:load|loadex|unload))$/;

/** Resolves with whether nothing is missing. Throws CommandError. */
export async function check(request: CheckRequest, { say, paint }: Terminal): Promise<boolean> {
  const source = await Side.open(request.source, { patienceMs: 10_000 });
  try {
    const findings: Findings = { missing: [], different: [], unknown: [] };
    const [node] = source.nodes;
    const databases = request.databases ?? new Map([...source.databases.keys()].map((db) => [db, db]));
    const settings = await source.tryCall(node!, 0, 'CONFIG', 'GET', '*').then((reply) => reply && pairsIn(reply) as Map<string, string>);
    judgeVersion(source, findings);
    judgeModules(await source.tryCall(node!, 0, 'MODULE', 'LIST'), await source.infoOf(node!, 'modules'), findings);
    judgeCommands(await source.infos('commandstats'), findings);
    if (settings === undefined || settings === null) findings.unknown.push('CONFIG is barred, so the settings are those that INFO tells');
    else judgeSettings(settings as Map<string, string>, findings);
    const samples = new Map<number, Sample>();
    for (const db of databases.keys()) samples.set(db, await sampleDatabase(source, db, request.sampleSize, findings));

    say(`${source.name} is ${source.description}, and uses ${formatAmount(sumOf(source, 'used_memory'))}.`);
    for (const [db, { keyCount, sampledCount, types, expectedBytes }] of samples) {
      const shares = [...types].toSorted(([, a], [, b]) => b - a).map(([type, count]) => `${type} ${Math.max(1, Math.round(100 * count / sampledCount))}%`);
      say(`  database ${db}: ${plural(keyCount, 'key')}${shares.length === 0 ? '' : ` (${printable(shares.join(', '))})`}, about ${formatAmount(expectedBytes)} here`);
    }
    for (const [title, style, lines] of [['Missing here', 'red', findings.missing], ['Different here', 'yellow', findings.different], ['Not checked', 'dim', findings.unknown]] as const) {
      if (lines.length > 0) say(`\n${paint(style, title)}\n${[...new Set(lines)].map((line) => `  - ${printable(line)}`).join('\n')}`);
    }
    say(`\n${paint('bold', 'Memory to expect')}\n  ${memoryText(source, samples)}`);
    say(`\n${paint('bold', 'Configuration')}\n${configurationOf(source, settings as Map<string, string> | undefined, request.databases).map((line) => `  ${printable(line)}`).join('\n')}\n`);
    say(paintParts(findings.missing.length === 0 ? [['green', '✓'], ' Nothing that it uses is missing.'] : [['red', '✗'], ' It uses something that is missing.'], paint));
    return findings.missing.length === 0;
  } finally {
    source.close();
  }
}

function judgeVersion(source: Side, { missing, different }: Findings): void {
  if (source.majorVersion < 6) missing.push('"tessera import" needs Redis 6 or newer; "tessera --replicaof" takes the data of older ones');
  if (source.info.get('redis_version')?.split('.')[0] !== redisVersion.split('.')[0]) different.push(`clients are answered as by Redis ${redisVersion}`);
}

function judgeModules(listed: Value | undefined, info: Fields, { missing, unknown }: Findings): void {
  // Of several lines `module` INFO's fields keep one.
  const names = (listed as readonly Value[] | undefined)?.map((module) => pairsIn(module).get('name') as string) ?? [pairsOf(info.get('module') ?? '').get('name') ?? []].flat();
  if (listed === undefined) unknown.push('MODULE LIST is barred, so modules show only by their commands and keys');
  const own = new Set([...moduleVersions.keys(), 'json', 'lua'].map((name) => name.toLowerCase()));
  for (const name of names) if (!own.has(name.toLowerCase())) missing.push(`the module ${name}`);
}

/** Adds up the nodes' INFO commandstats, by the command's name in lower case. */
export function callCounts(infos: readonly Fields[]): Map<string, number> {
  const calls = new Map<string, number>();
  for (const [field, line] of infos.flatMap((info) => [...info]).filter(([name]) => name.startsWith('cmdstat_'))) {
    const name = field.slice('cmdstat_'.length).toLowerCase();
    calls.set(name, (calls.get(name) ?? 0) + Number(pairsOf(line).get('calls')));
  }
  return calls;
}

function judgeCommands(infos: readonly Fields[], { missing, different, unknown }: Findings): void {
  const calls = callCounts(infos);
  if (calls.size === 0) unknown.push('it tells no command statistics');
  const own = new Set(fullNames.map((name) => name.toLowerCase()));
  for (const [name, count] of [...calls].filter(([, each]) => each > 0)) {
    if (!own.has(name) || refused.test(name)) missing.push(`the command ${name.toUpperCase().replace('|', ' ')}, with ${plural(count, 'call')}`);
    for (const [form, remark] of remarks) if (form.test(name)) different.push(remark);
  }
}

function memoryText(source: Side, samples: ReadonlyMap<number, Sample>): string {
  const all = [...samples.values()];
  const [expected, theirs] = [all.reduce((sum, { expectedBytes }) => sum + expectedBytes, 0), all.reduce((sum, { sourceBytes }) => sum + sourceBytes, 0)];
  const isWhole = [...source.databases.keys()].every((db) => samples.has(db)) && all.some(({ sampledCount, keyCount }) => sampledCount < keyCount);
  const unseen = isWhole && theirs > 0 ? sumOf(source, 'used_memory_dataset') - 1.5 * theirs - 2 ** 22 : 0;
  const more = unseen > 0 ? ` The source has at least ${formatAmount(unseen)} more than the sample explains, as a few large keys would: add that, or raise --sample.` : '';
  const saved = all.reduce((sum, { savedBytes }) => sum + savedBytes, 0);
  const plain = saved > expected / 20 ? ` Without compression about ${formatAmount(expected)}.` : '';
  const beside = 'plus the process itself: see "Memory for the process" in docs/sizing.md.';
  return `About ${formatAmount(expected - saved)} of data (used_memory), ${beside}${plain}${more}`;
}

function sumOf({ nodes }: Side, field: string): number {
  return nodes.reduce((sum, { info }) => sum + Number(info.get(field) ?? 0), 0);
}
