/** Judges a source's settings by our table of options, and writes the configuration of a Tessera that takes its place. */
import { memoryText } from '../../config/kinds.ts';
import { type Option, OptionError } from '../../config/option.ts';
import { findOption, isSensitive } from '../../config/options.ts';
import type { DatabaseMap } from './requests.ts';
import type { Side } from './side.ts';

/** Sentences for people. */
export interface Findings {
  readonly missing: string[];
  readonly different: string[];
  /** What could not be looked at. */
  readonly unknown: string[];
}

/** The settings that say how data is kept and clients are treated. Others belong to the host, or are secret. */
const carried = new RegExp(`^(?:${[
  'databases', 'appendonly', 'appendfsync', 'save', 'notify-keyspace-events', 'timeout', 'maxclients', 'proto-max-bulk-len', 'maxmemory-samples', 'lfu-.*',
  'list-compress-depth',
  '(?:hash|set|zset)-max-(?:listpack|ziplist|intset)-.*', 'stream-node-max-.*', 'slowlog-.*', 'busy-reply-threshold', 'lua-time-limit', 'client-query-buffer-limit',
].join('|')})$`);
/** These differ between versions and builds without anybody having chosen them. */
const incidental = /^(?:lazyfree-|jemalloc-|rdma-|locale-|oom-score|crash-|io-threads|dynamic-hz|tls-|.*cpulist$|hash-seed|hide-user-data|prefetch-)/;
const usualDatabaseCount = 16;

export function judgeSettings(settings: ReadonlyMap<string, string>, { missing, different }: Findings): void {
  for (const [name, text] of settings) {
    const found = findOption(name);
    if (found === undefined || text === '' || isSensitive(name) || incidental.test(name) || (found.name !== name && settings.has(found.name))) continue;
    const { option } = found;
    const { value, refusal } = parsed(option, text);
    const isDefault = refusal === undefined && option.format(value) === option.format(option.fallback);
    const reason = refusal === undefined && !isDefault ? option.ignoredReason(value) : undefined;
    if (refusal !== undefined && option.unused !== undefined) missing.push(`${name} ${text}: ${refusal}`);
    if (reason !== undefined) different.push(`${name} ${text} has no effect: ${reason}`);
  }
}

/** Returns the lines. With `databases` the source becomes a part of a server, and its limit that of a database. */
export function configurationOf(source: Side, settings: ReadonlyMap<string, string> | undefined, databases: DatabaseMap): string[] {
  const { info, nodes } = source;
  const limit = memoryText(nodes.reduce((sum, node) => sum + Number(node.info.get('maxmemory') ?? 0), 0));
  const policy = info.get('maxmemory_policy') ?? 'noeviction';
  const lines = databases === undefined ? [`maxmemory ${limit}`, `maxmemory-policy ${policy}`] : [...databases.values()].map((db) => `database-maxmemory ${db} ${limit} ${policy}`);
  if (databases !== undefined && databases.size > 1 && limit !== '0') lines.unshift('# The source has one limit for all its databases: divide it.');
  if (databases === undefined && source.kind === 'cluster') lines.push('# That is the sum of its primaries. Clients of a cluster need:', 'cluster-enabled yes');
  for (const [name, text] of settings ?? [['appendonly', info.get('aof_enabled') === '1' ? 'yes' : 'no']]) {
    const found = carried.test(name!) ? findOption(name!) : undefined;
    const { value, refusal } = found === undefined ? { refusal: '' } : parsed(found.option, text!);
    if (refusal === undefined) lines.push(...found!.option.lines(value).filter(({ isDefault }) => !isDefault).map((line) => `${found!.name} ${line.text}`));
  }
  const lastDb = Math.max(0, ...databases?.values() ?? []);
  if (lastDb >= Number(settings?.get('databases') ?? usualDatabaseCount)) lines.push(`databases ${lastDb + 1}`);
  return [...new Set(lines), '# Add the port, the directory, and the users or the password.'];
}

function parsed(option: Option<unknown>, text: string): { readonly value?: unknown; readonly refusal?: string } {
  try {
    return { value: option.parse(option.variadic ? text.split(' ') : [text], { current: option.fallback, isFirst: true, directory: '/' }) };
  } catch (error) {
    if (!(error instanceof OptionError)) throw error;
    return { refusal: error.message };
  }
}
