/**
 * Compares the CPU time of each command of the table on servers with different numbers of shards. A command is sent in the shortest form of its
 * syntax, with small values of its type under keys without a hash tag.
 */
import { fullNames, rows } from '../../src/commands/table/table.ts';
import type { CommandRow } from '../../src/commands/table/command.ts';
import type { RespClient } from '../../test/support/resp-client.ts';
import { connect } from '../../test/support/start-server.ts';
import { type Contestant, withServers } from '../support/contestants.ts';
import { threadTimes } from '../../src/benchmark/processor-time.ts';
import { type Report, round, times } from '../support/report.ts';
import { median } from '../../src/benchmark/statistics.ts';
import type { Effort } from '../support/workloads.ts';

const clientCount = 10;
const ratioMax = 1.5;
/** These change the connection or the node, or need a cluster or another server. So do all commands with the flag `admin`. */
const leftOut = /^(_|ft\._|cluster|client\|(reply|tracking|caching|relay|capa)|sentinel|group)|subscribe$|\|help$|^(quit|reset|multi|migrate|select)$/;
/** The value of a key, by the beginning of the command's name or else by its group. */
const makers: Readonly<Record<string, string>> = {
  'list': 'RPUSH @ 1 2 3', 'set': 'SADD @ 1 a b', 'hash': 'HSET @ 1 1 a b', 'sorted-set': 'ZADD @ 1 1 2 a', 'geo': 'GEOADD @ 1 1 1',
  'stream': 'XADD @ 1-0 a b;XGROUP CREATE @ 1 0', 'hyperloglog': 'PFADD @ a b', 'json.': 'JSON.SET @ $ [1,2]', 'ts.': 'TS.ADD @ 0 1',
  'bf.': 'BF.ADD @ 1', 'cf.': 'CF.ADD @ 1', 'cms.': 'CMS.INITBYDIM @ 9 3', 'topk.': 'TOPK.RESERVE @ 3', 'ft.': 'FT.SUGADD @ 1 1',
  'tdigest.': 'TDIGEST.CREATE @;TDIGEST.ADD @ 1 2', 'v': 'VADD @ VALUES 1 1 1', 'ar': 'ARSET @ 0 1 2', 'ph': 'PHSET @ 1 FIELDS 1 1 1',
  'sor': 'RPUSH @ 2 1',
};
/** The arguments of commands whose syntax does not tell enough. */
const examples: readonly (readonly [RegExp, string])[] = [
  [/^(mget|del|unlink|exists|touch|watch|sinter|sunion|sdiff|pfcount|pfmerge)$/, '@ @'], [/^mset(nx)?$/, '@ 1 @ 1'], [/^scan$/, '0'],
  [/^z(rev|rem)?(rangebylex|lexcount)$/, '@ - +'], [/^eval(_ro)?$/, 'return(1) 1 @'], [/^vadd$/, '@ VALUES 1 2 2'], [/^ts.m(rev)?range$/, '- + FILTER a=b'],
  [/^ts.mget$/, 'FILTER a=b'], [/^ts.queryindex$/, 'a=b'], [/^bf.reserve$/, '@ 0.1 9'], [/^cf.reserve$/, '@ 64'], [/^cms.initbyprob$/, '@ 0.1 0.1'],
];

interface Subject {
  readonly pid: number;
  readonly clients: readonly RespClient[];
}

export function measureEachCommand(contestants: readonly Contestant[], { rounds, hurry, only }: Effort, report: Report): Promise<void> {
  const turns = Math.ceil(20 / hurry);
  return withServers(contestants, {}, async (servers) => {
    const subjects = await Promise.all(servers.map(async (server) =>
      ({ pid: server.pid, clients: await Promise.all(Array.from({ length: clientCount }, () => connect(server, 'tcp', 120_000))) })));
    const results: { name: string; us: number[] }[] = [];
    const refused: string[] = [];
    for (const [id, row] of rows.entries()) {
      const name = fullNames[id]!.toLowerCase();
      if ('subcommands' in row || row.flags.includes('admin') || leftOut.test(name) || !name.includes(only)) continue;
      const measure = (): Promise<number[]> => Promise.all(subjects.map((subject) => microseconds(subject, name, row, turns)));
      let us = await measure();
      // The first round is the warm-up. A command that looks slow gets further rounds, of which the best counts.
      for (let i = 0; i < rounds && !us.some(Number.isNaN) && (i === 0 || ratioOf(us) > ratioMax); i++) {
        us = (await measure()).map((each, column) => Math.min(each, us[column]!));
      }
      if (us.some(Number.isNaN)) refused.push(name);
      else results.push({ name, us });
    }
    for (const client of subjects.flatMap(({ clients }) => clients)) client.close();
    const slow = results.filter(({ us }) => ratioOf(us) > ratioMax).toSorted((one, other) => ratioOf(other.us) - ratioOf(one.us));
    report.section(`Commands that take over ${ratioMax} times the CPU time of one shard, in µs`);
    report.table(['command', ...contestants.map(({ name }) => name)], slow.map(({ name, us }) => [name.replace('|', ' '), ...us.map(round)]));
    report.remark(`The median of ${results.length} commands is ${times(median(results.map(({ us }) => ratioOf(us))))}.`);
    report.remark(`Not compared, since their shortest form is refused: ${refused.join(', ').replaceAll('|', ' ')}.`);
  });
}

function ratioOf([one, ...others]: readonly number[]): number {
  return Math.max(...others) / one!;
}

/** Returns the CPU time of a call without that of V8's compiler, or NaN if the command is refused. Each call has keys of its own. */
async function microseconds({ pid, clients }: Subject, name: string, row: CommandRow, turns: number): Promise<number> {
  const keys: string[] = [];
  const words = exampleOf(name, row);
  const calls = Array.from({ length: turns * clientCount }, () => words.map((word) => (word === '@' ? keys[keys.push(`k${keys.length}`) - 1]! : word)));
  const maker = makers[/^(\w+\.|v|ar|ph|sor)/.exec(name)?.[0] ?? row.text.group] ?? 'SET @ 1';
  const lines = /\.(reserve|create|initby\w+)$/.test(name) ? [] : keys.flatMap((key) => maker.replaceAll('@', key).split(';'));
  if (name.startsWith('ft.')) lines.push('FT.CREATE 1 SCHEMA 1 TAG text TEXT', 'HSET note text 1', 'FT.SEARCH 1 1');
  await clients[0]!.pipelineRaw(['FLUSHALL', ...lines].map((line) => line.split(' ')));
  const before = new Map(threadTimes(pid).map(({ id, seconds }) => [id, seconds]));
  let isRefused = false;
  await Promise.all(clients.map(async (client) => {
    for (let turn = 0; turn < turns; turn++) if ((await client.callRaw(...calls.pop()!))[0] === 0x2d) isRefused = true;
  }));
  const tookSeconds = threadTimes(pid).filter((thread) => !thread.name.includes('V8'))
    .reduce((sum, { id, seconds }) => sum + seconds - (before.get(id) ?? 0), 0);
  if (name === 'watch') await Promise.all(clients.map((client) => client.call('UNWATCH')));
  return isRefused ? Number.NaN : (tookSeconds / turns / clientCount) * 1e6;
}

/** Leaves out all that is optional, and takes the first of each choice. `@` stands for a key. */
function exampleOf(name: string, { text }: CommandRow): string[] {
  const given = examples.find(([names]) => names.test(name));
  if (given !== undefined) return [name, ...given[1].split(' ')];
  let { syntax } = text;
  for (let before = ''; before !== syntax;) {
    before = syntax;
    syntax = syntax.replace(/\[[^[\]]*\]/, '').replace(/<([^<>|[]*)[^<>[]*>/, '$1');
  }
  return syntax.trim().split(/ +/).map((word) => {
    if (/^((new|dest|source|src)?-?key\d?|source|destination(-key)?)$/.test(word)) return '@';
    if (word === 'path' && name.startsWith('json.')) return '$';
    return /[a-z]/.test(word) ? '1' : word;
  });
}
