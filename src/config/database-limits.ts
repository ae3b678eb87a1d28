/** The kind of database-maxmemory: for each database that is named, a limit and a policy. */
import { evictionPolicies, limitedDatabasesMax } from '../base/eviction-policy.ts';
import { parseMemorySize } from '../base/memory-size.ts';
import { memoryText } from './kinds.ts';
import { defineOption, type Option, OptionError, type Traits } from './option.ts';

export interface DatabaseLimit {
  readonly db: number;
  /** 0 for no limit but maxmemory. */
  readonly limitBytes: number;
  readonly policy: string;
}

/** In the place of a policy, this takes a database's limit and policy away. */
const removal = 'default';

/** `<database> <bytes> <policy>`, once or several times. Databases that are not named keep what they have, unless the first word is empty. */
export function databaseLimits(traits: Traits<readonly DatabaseLimit[]> = {}): Option<readonly DatabaseLimit[]> {
  return defineOption<readonly DatabaseLimit[]>({
    fallback: [],
    domain: 'database, memory, policy',
    variadic: true,
    parse: (words, { current }) => ((words[0] ?? '') === '' ? changed([], words.slice(1)) : changed(current, words)),
    format: (value) => value.map(({ db, limitBytes, policy }) => `${db} ${limitBytes} ${policy}`).join(' '),
    lines: (value) => (value.length === 0 ? [{ key: '', text: '""', isDefault: true }]
      : value.map(({ db, limitBytes, policy }) => ({ key: String(db), text: `${db} ${memoryText(limitBytes)} ${policy}`, isDefault: false }))),
    lineKey: ([db]) => db ?? '',
  }, traits);
}

/** Returns why the limits do not fit a server with so many databases; undefined if they do. */
export function misfitOf(limits: readonly DatabaseLimit[], databaseCount: number): string | undefined {
  const beyond = limits.find(({ db }) => db >= databaseCount);
  return beyond && `there is no database ${beyond.db}: 'databases' is ${databaseCount}`;
}

function changed(current: readonly DatabaseLimit[], words: readonly string[]): DatabaseLimit[] {
  if (words.length % 3 !== 0) throw new OptionError('expected a database, a memory value and a policy, such as 1 2gb allkeys-lru');
  const limits = new Map(current.map((limit) => [limit.db, limit]));
  for (let at = 0; at < words.length; at += 3) {
    const limit = limitOf(words[at]!, words[at + 1]!, words[at + 2]!.toLowerCase());
    if (limit.policy === removal) limits.delete(limit.db);
    else limits.set(limit.db, limit);
  }
  return [...limits.values()].toSorted((a, b) => a.db - b.db);
}

function limitOf(db: string, size: string, policy: string): DatabaseLimit {
  if (!/^(?:0|[1-9]\d*)$/.test(db) || Number(db) >= limitedDatabasesMax) throw new OptionError(`the database must be between 0 and ${limitedDatabasesMax - 1} inclusive`);
  const bytes = parseMemorySize(size);
  if (bytes === undefined || bytes < 0) throw new OptionError('the limit must be a memory value');
  const names = evictionPolicies.map(({ name }) => name);
  if (policy !== removal && !names.includes(policy)) throw new OptionError(`the policy must be one of the following: ${names.join(', ')}`);
  if (policy === removal && Number(bytes) !== 0) throw new OptionError(`a limit needs a policy; '${db} 0 ${removal}' removes both`);
  return { db: Number(db), limitBytes: Number(bytes), policy };
}
