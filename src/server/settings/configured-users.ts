/** Gives a server the users of its files at the start, and keeps them in step with CONFIG SET and ACL LOAD. */
import { UserLineError } from '../../acl/user-lines.ts';
import type { Logger } from '../../base/logger.ts';
import { byteText, fromBytes } from '../../base/text-file.ts';
import { quoteReadably } from '../../base/words.ts';
import type { ConfigValues } from '../../config/options.ts';
import type { WrittenUser } from '../../config/user-lines.ts';
import { StartError } from '../../lifecycle/start-error.ts';
import { aclFileLines, readFiles, readUserLine } from './declared-items.ts';
import {
  defaultOf,
  defaultPasswords,
  defaultRules,
  type Items,
  itemsOfUsers,
  passwordDirectives,
  withChanges,
} from './items.ts';
import { type Resolution, resolveSettings } from './resolve-settings.ts';
import type { ItemsHost } from './running-items.ts';

type Surroundings = ItemsHost & { readonly logger: Pick<Logger, 'warning'> };

/** Throws StartError. */
export function openUsers(host: Surroundings): void {
  const { config, access } = host;
  const refusal = access.hasFile ? access.load() : undefined;
  if (refusal !== undefined) throw new StartError(`Aborting the start because of ACL errors: ${refusal}`);
  // Roles come first: a user's line may stand before those of the user's roles.
  for (const kind of ['role', 'user'] as const) {
    for (const line of config.userLines) if (line.kind === kind) readUserLine(line, (all) => access.addLine(kind, all));
  }
  const resolution = resolveSettings({ files: readFiles(config) });
  setPasswords(host, resolution.items);
  reportOverrides(host, resolution);
  warnOfLoneSecond(host);
  config.onAccepted = (before, { setsUsers }) => {
    if (setsUsers !== true) followDirectives(host, before);
  };
  config.users = () => (access.hasFile ? [] : writtenUsers(host));
  access.resolveFile = (content) => resolveAclFile(host, content);
}

/** Tells the log and INFO which sources of passwords have no effect. */
export function reportOverrides({ access, logger }: Surroundings, { overridden }: Resolution): void {
  access.overriddenCount = overridden.length;
  for (const { source, winner } of overridden) {
    logger.warning(`${source.replace(/^the/, 'The')} has no effect, since ${winner} overrides it`);
  }
}

function setPasswords({ access }: Surroundings, items: Items): void {
  for (const [name, present] of itemsOfUsers(access.lines())) {
    const [kind, user] = name.split(' ');
    const rules = items.get(name) ?? present;
    if (kind === 'passwords' && rules !== present) access.setUser(user!, ['resetpass', ...(rules.match(/\S+/g) ?? [])]);
  }
}

function followDirectives(host: Surroundings, before: Partial<ConfigValues>): void {
  const {
    config: { values },
    access,
  } = host;
  const [former, next] = [passwordsIn({ ...values, ...before }), passwordsIn(values)];
  if (passwordDirectives.every((name) => former.get(name) === next.get(name))) return;
  setPasswords(host, withChanges(new Map([...itemsOfUsers([access.defaultUser.line]), ...former]), next));
  warnOfLoneSecond(host);
}

function warnOfLoneSecond({ config, access, logger }: Surroundings): void {
  if (config.values['requirepass-second'] === '' || access.needsPassword) return;
  logger.warning('Clients need no password: requirepass-second counts only together with requirepass');
}

/** Returns the content that ACL LOAD is to load. Passwords that the aclfile does not decide stay as they are. */
function resolveAclFile(host: Surroundings, content: Uint8Array): Uint8Array {
  const {
    config: { values },
    access,
  } = host;
  let lines: string[];
  try {
    lines = aclFileLines(values, content);
  } catch (error) {
    // The load reports the errors.
    if (error instanceof UserLineError) return content;
    throw error;
  }
  const directives = passwordsIn(values);
  const secrets = values['requirepass-file'] === '' ? new Map<string, string>() : directives;
  const written = new Map([...itemsOfUsers(lines), ...directives]);
  const resolution = resolveSettings({ files: { written, secrets, hasAclFile: true } });
  reportOverrides(host, resolution);
  if (values.requirepass === '' && secrets.size === 0) return content;
  const passwords = (secrets.size === 0 ? resolution.items : itemsOfUsers([access.defaultUser.line])).get(
    defaultPasswords,
  );
  const defaultLine = `${defaultRules} ${resolution.items.get(defaultRules)} ${passwords}`;
  const others = lines.filter((line) => !line.startsWith(`${defaultRules} `));
  return Buffer.from([...others, defaultLine].join('\n'), 'latin1');
}

/** Returns the lines for CONFIG REWRITE. The default user needs none if requirepass says all about it. */
function writtenUsers({ config, access }: Surroundings): WrittenUser[] {
  const directives = passwordsIn(config.values);
  return access.lines().map((line) => {
    const words = fromBytes(line).split(' ');
    const isNeeded = [...itemsOfUsers([line])].some(([name, value]) => value !== defaultOf(name, directives));
    const kind = words[0] as WrittenUser['kind'];
    return { kind, name: words[1]!, line: words.map(quoteReadably).join(' '), isNeeded };
  });
}

function passwordsIn(values: ConfigValues): Items {
  return new Map((['requirepass', 'requirepass-second'] as const).map((name) => [name, byteText(values[name])]));
}
