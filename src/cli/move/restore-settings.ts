/**
 * Gives a running target the users and settings of a backup, with ACL SETUSER and CONFIG SET. The default user, and the one that this command
 * logs in as, stay as they are. Nothing is removed.
 */
import { fromBytes } from '../../base/text-file.ts';
import { findOption } from '../../config/options.ts';
import type { SavedSettings } from '../../persistence/rdb/saved-settings.ts';
import { nameOf, noAddress } from '../cluster/cluster-view.ts';
import { type Client, isErrorReply, memberAccess, withClient } from '../connect.ts';
import { reasonOf } from '../reason.ts';
import { isMyself, parseNodeLines, parsePairs } from '../replies.ts';
import { CommandError } from '../usage.ts';
import type { RestoreTarget } from './restorer.ts';
import type { SettingsMode } from '../arguments.ts';

export interface SettingsRestore extends RestoreTarget {
  readonly saved: readonly SavedSettings[];
  readonly mode: SettingsMode;
  /** The target's INFO before the restore. */
  readonly info: ReadonlyMap<string, string>;
}

/** A user, a role or a directive in which the target differs. */
interface Step {
  readonly name: string;
  readonly words: readonly string[];
  /** Whether that changes nothing that the target has. */
  readonly onlyAdds: boolean;
}

/**
 * Resolves with the number of restored users, roles and directives. What the target refuses is noted, since it may be
 * a Redis or give few rights. With `replace` that throws CommandError.
 */
export async function restoreSettings(restore: SettingsRestore): Promise<number> {
  const { address, access, info, mode, isDryRun = false, note } = restore;
  const [restored, kept, failures] = [new Set<string>(), new Set<string>(), new Set<string>()];
  if (mode === 'skip' || usersIn(restore).size + directivesIn(restore).length === 0) return 0;
  const restoreAt = async (client: Client): Promise<void> => {
    for (const { name, words, onlyAdds } of [...await userSteps(restore, client), ...await directiveSteps(restore, client)]) {
      const isDue = onlyAdds || mode === 'replace';
      try {
        if (isDue && !isDryRun) await client.call(...words.map((word) => Buffer.from(word, 'latin1')));
        (isDue ? restored : kept).add(fromBytes(name));
      } catch (error) {
        if (!isErrorReply(error)) throw error;
        failures.add(`${fromBytes(name)}: ${reasonOf(error)}`);
      }
    }
  };
  await withClient(address, access, async (client) => {
    await restoreAt(client);
    for (const failure of await atOtherNodes(restore, client, restoreAt)) failures.add(failure);
  }).catch((error: unknown) => failures.add(reasonOf(error)));

  const advice = info.has('group_state') ? '' : '. ACL SAVE or CONFIG REWRITE keeps them beyond a restart';
  if (restored.size > 0) note(`${restore.name} ${isDryRun ? 'would get' : 'has got'} ${[...restored].join(', ')}${advice}`);
  if (kept.size > 0) note(`these differ in the backup, and stay as they are without --settings replace: ${[...kept].join(', ')}`);
  if (failures.size === 0) return restored.size;
  const text = `not all users and settings were restored: ${[...failures].join('; ')}`;
  if (mode === 'replace') throw new CommandError(text);
  note(text);
  return restored.size;
}

/** Throws CommandError if `restoreSettings` would, once the keys are loaded, because a node does not answer. */
export async function expectAllNodes(restore: SettingsRestore): Promise<void> {
  if (!needsAllNodes(restore) || restore.info.get('cluster_enabled') !== '1') return;
  const { address, access } = restore;
  const [failure] = await withClient(address, access, (first) => atOtherNodes(restore, first, async () => {}))
    .catch((error: unknown) => [reasonOf(error)]);
  if (failure !== undefined) throw new CommandError(`--settings replace has to reach every node, but ${failure}`);
}

export function needsAllNodes(settings: Pick<SettingsRestore, 'saved' | 'mode'>): boolean {
  return settings.mode === 'replace' && usersIn(settings).size > 0;
}

/** Each node of a cluster has users of its own. Resolves with the failures. */
async function atOtherNodes(
  { access, info }: SettingsRestore, first: Client, use: (client: Client) => Promise<void>,
): Promise<string[]> {
  const nodes = info.get('cluster_enabled') === '1' ? parseNodeLines(await first.text('CLUSTER', 'NODES')) : [];
  const failures: string[] = [];
  for (const node of nodes.filter((line) => !isMyself(line) && !line.flags.includes('handshake'))) {
    const { id, host, port } = node;
    const fail = (error: unknown): void => void failures.push(`${nameOf(node)}: ${reasonOf(error)}`);
    if (host === '') fail(new Error(noAddress));
    else await withClient({ host, port }, memberAccess(access, { is: 'node', id }), use).catch(fail);
  }
  return failures;
}

/** Returns the lines by `user NAME` and `role NAME`. */
function usersIn({ saved }: Pick<SettingsRestore, 'saved'>): Map<string, string> {
  const byName = Map.groupBy(saved.flatMap(({ users }) => users), nameIn);
  return new Map([...byName].filter(([name]) => name !== 'user default').map(([name, [line]]) => [name, line!]));
}

function directivesIn({ saved, info }: SettingsRestore): [name: string, value: string][] {
  const all = info.has('group_state') ? Object.entries(saved[0]?.directives ?? {}) : [];
  return all.filter(([name]) => findOption(name)?.option.groupWide === true);
}

async function userSteps(restore: SettingsRestore, client: Client): Promise<Step[]> {
  const listed = (await client.call('ACL', 'LIST') as readonly unknown[]).map(String);
  const [lines, names, me] = [new Set(listed), new Set(listed.map(nameIn)), `user ${await client.text('ACL', 'WHOAMI')}`];
  return [...usersIn(restore)].filter(([item, line]) => asListed(item) !== me && !lines.has(asListed(line))).map(([item, line]) => {
    const [kind, name, ...rules] = line.split(' ');
    const start = kind === 'user' ? ['SETUSER', name!, 'reset'] : ['SETROLE', name!, 'resetkeys', 'resetchannels', 'alldbs', 'clearselectors'];
    return { name: item, words: ['ACL', ...start, ...rules], onlyAdds: !names.has(asListed(item)) };
  });
}

/** A limit from the backup must not evict the keys that a group had before. */
async function directiveSteps(restore: SettingsRestore, client: Client): Promise<Step[]> {
  const directives = directivesIn(restore);
  if (directives.length === 0) return [];
  const wasEmpty = ![...restore.info.keys()].some((field) => /^db\d+$/.test(field)) && restore.info.get('group_state') === 'leading';
  const present = parsePairs(await client.call('CONFIG', 'GET', ...directives.map(([name]) => name)));
  return directives.filter(([name, value]) => String(present.get(name)) !== asListed(value)).map(([name, value]) => {
    const { format, fallback, variadic } = findOption(name)!.option;
    return { name, words: ['CONFIG', 'SET', name, variadic ? ` ${value}` : value], onlyAdds: wasEmpty && String(present.get(name)) === format(fallback) };
  });
}

function nameIn(line: string): string {
  return line.split(' ', 2).join(' ');
}

/** Returns bytes as the client decodes them in replies. */
function asListed(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString();
}
