/** Reads and changes the items that are in force on this server. */
import type { AccessControl } from '../../acl/access-control.ts';
import { readUsers } from '../../acl/user-lines.ts';
import { byteText, fromBytes } from '../../base/text-file.ts';
import { ConfigError } from '../../config/config-error.ts';
import type { Config } from '../../config/config.ts';
import { findOption, groupWideNames } from '../../config/options.ts';
import {
  type Changes, changesTo, differingNames, isDirective, type Items, itemsOfUsers, namesIn, userLinesOf, withChanges,
} from './items.ts';
import type { State } from './resolve-settings.ts';

export interface ItemsHost {
  readonly config: Config;
  readonly access: AccessControl;
}

export function runningItems({ config, access }: ItemsHost): Items {
  const items = itemsOfUsers(access.lines());
  for (const name of groupWideNames) {
    const found = findOption(name)!;
    items.set(name, byteText(found.option.format(config.values[found.name])));
  }
  return items;
}

export function runningState(host: ItemsHost, retired: readonly string[] = []): State {
  const hasCertificateLogins = host.config.values['tls-auth-clients-user'] !== 'off';
  return { items: runningItems(host), retired, hasCertificateLogins };
}

/** Puts exactly these items in force. Settles as `changeItems` does. */
export function setItems(host: ItemsHost, items: Items): Promise<string[]> {
  return changeItems(host, changesTo(items, namesIn(items, runningItems(host))));
}

/** Makes all changes, or rejects with ConfigError and makes none. Resolves with the names of the items that had other values. */
export async function changeItems(host: ItemsHost, changes: Changes): Promise<string[]> {
  const before = runningItems(host);
  const after = withChanges(before, changes);
  const names = differingNames(before, after);
  if (names.length === 0) return [];
  const foreign = names.find((name) => isDirective(name) && !before.has(name));
  if (foreign !== undefined) throw new ConfigError(`ERR ${foreign} is none of a group's directives in the primary's release`);
  const lines = userLinesOf(after);
  const { users, roles, errors: [error] } = readUsers('', Buffer.from(lines.join('\n'), 'latin1'), false);
  if (error !== undefined) throw new ConfigError(`ERR ${error.replace(/^:(\d+)/, (_, number) => lines[number - 1]!.split(' ', 2).join(' '))}`);
  await setDirectives(host.config, names.filter(isDirective).map((name) => [name, fromBytes(after.get(name)!)]), { setsUsers: true });
  host.access.become([...roles.values(), ...users.values()].map(({ line }) => line));
  return names;
}

/** Gives directives exactly these values. Rejects with ConfigError. */
export async function setDirectives(
  config: Config, pairs: readonly (readonly [name: string, text: string])[], { setsUsers = false } = {},
): Promise<void> {
  // A list would be merged with the present one, unless it begins with an empty word.
  const exact = pairs.map(([name, text]) => [name, findOption(name)!.option.variadic ? ` ${text}`.trimEnd() : text] as const);
  await config.configSet(exact, { isLocal: true, isLoading: false, setsUsers });
}
