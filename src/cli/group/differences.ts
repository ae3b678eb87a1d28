/** Finds the members whose version or settings differ from the primary's. That is usual during an upgrade, so it is no problem of health. */
import { groupWideNames, isSensitive } from '../../config/options.ts';
import type { GroupState } from '../../health/group-state.ts';
import type { Fields } from '../../health/info-fields.ts';
import { type Client, isErrorReply } from '../connect.ts';
import { figuresOf } from '../cluster/node-figures.ts';
import { parsePairs } from '../replies.ts';

/** What a member has answered. */
interface Answer {
  readonly group: GroupState;
  readonly info: Fields;
  readonly settings?: ReadonlyMap<string, string>;
}

/** Directives that each member has for itself, and that should be alike. A witness ignores those about data. */
const ofData = ['appendonly', 'appendfsync', 'save', 'databases', 'archive-url'];
const ofElections = ['group-timeout', 'sync-replication'];
const users = 'users';

/** Resolves with the directives that should be alike, and the users. What the caller may not read is left out. */
export async function askSettings(client: Client): Promise<ReadonlyMap<string, string>> {
  const directives = parsePairs(await client.call('CONFIG', 'GET', ...groupWideNames, ...ofData, ...ofElections).catch(emptyIfRefused));
  const lines = String(await client.call('ACL', 'LIST').catch(emptyIfRefused));
  return new Map([...Array.from(directives, ([name, value]) => [name, String(value)] as const), ...(lines === '' ? [] : [[users, lines] as const])]);
}

export function differencesFrom(model: Answer, others: readonly Answer[]): string[] {
  const version = figuresOf(model.info).server;
  return others.filter((other) => other !== model).flatMap((other) => {
    const { myself } = other.group;
    const own = figuresOf(other.info).server;
    const settings = [...other.settings ?? []].filter(([name, value]) => (model.settings?.get(name) ?? value) !== value)
      .filter(([name]) => !ofData.includes(name) || (!isWitness(other) && !isWitness(model)))
      .map(([name, value]) => (name === users || isSensitive(name) ? name : `${name} "${value}" (not "${model.settings!.get(name)}")`));
    return [
      ...(own === version ? [] : [`${myself} runs ${own}, and ${model.group.myself} ${version}`]),
      ...(settings.length === 0 ? [] : [`${myself} differs from ${model.group.myself} in ${settings.join(', ')}`]),
    ];
  });
}

function emptyIfRefused(error: unknown): [] {
  if (isErrorReply(error)) return [];
  throw error;
}

function isWitness({ group: { members, myself } }: Answer): boolean {
  return members.some(({ address, role }) => address === myself && role === 'witness');
}
