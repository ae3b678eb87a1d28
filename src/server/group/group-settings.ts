/**
 * The users and directives that a group keeps for all its members. They are a part of the roster, so a majority stores them, and whoever is
 * elected has the newest. The primary executes a change like any server, and then stores all that it has; the others take that over.
 *
 * Members log in at each other with a key that is kept with them, so no password can lock one out. Whoever has lost a password may know the
 * key, so it is replaced then, in steps that each wait for all members: all accept the next key, all use it, none accepts the former.
 */
import type { AccessControl } from '../../acl/access-control.ts';
import { hashRuleOf } from '../../acl/second-password.ts';
import type { Logger } from '../../base/logger.ts';
import { randomHexId } from '../../base/random-hex.ts';
import { byteText, fromBytes } from '../../base/text-file.ts';
import type { Client, Login } from '../../commands/call/client.ts';
import { ConfigError } from '../../config/config-error.ts';
import type { Config } from '../../config/config.ts';
import { groupWideNames } from '../../config/options.ts';
import {
  type Cutoffs, cutoffsOf, escaped, escapedNames, type Settings, unescaped, unescapedNames,
} from '../../group/status.ts';
import { isOutdated } from '../doors/provisional-logins.ts';
import {
  changesTo, defaultOf, defaultPasswords, type Digests, isPasswordRule, itemsOfUsers, namesText, passwordDirectives,
} from '../settings/items.ts';
import { retiredAfter } from '../settings/logins.ts';
import { changeItems, runningItems, setDirectives } from '../settings/running-items.ts';
import { directivesOf, withHashes, withoutStandIns } from './stored-passwords.ts';

export interface SettingsHost {
  readonly config: Config;
  readonly logger: Pick<Logger, 'notice' | 'warning'>;
  readonly access: AccessControl;
}

const stampDigits = 16;
/**
 * The defaults that rc.5 and rc.6 have changed, by the `defaultsVersion` that had them. Stored settings
 * have a value for each directive, also if nobody has set it.
 */
const formerDefaults: readonly Settings['directives'][] = [
  {
    'value-compression': 'no',
    'search-on-timeout': 'return', 'search-max-prefix-expansions': '200', 'search-min-prefix': '2',
  },
  { 'value-compression-idle': '5' },
];
const defaultsVersion = formerDefaults.length;

export class GroupSettings {
  /** The stamp of the settings that are in force here; '' while each member has its own. */
  applied = '';
  /** These parts of the settings in force are changed here, as users and directives are in the server. */
  declared: Digests | undefined;
  revision: number | undefined;
  retired: readonly string[] = [];
  /** Those of the settings in force. */
  cutoffs: Cutoffs | undefined;
  /** Called when other settings are in force. */
  onApplied: () => void = () => {};
  /** The clients that wait for their changes. If one is closed by its own change, it gets the reply first. */
  readonly callers = new Set<Client>();
  /** Whether the group lets anybody in, so that this member keeps the password of its configuration in force until the group has it. */
  lacksPassword = false;
  readonly #host: SettingsHost;
  readonly #ownFiles: () => Digests;
  /** The settings of this member's configuration, while it insists on their password. */
  #configured: Settings | undefined;
  /** This member's own values of the directives for which it could not take the group's. */
  readonly #unshared = new Map<string, string>();

  constructor(host: SettingsHost, ownFiles: () => Digests) {
    this.#host = host;
    this.#ownFiles = ownFiles;
  }

  /** Keeps the group's settings from opening a member that was started with a password. Called before the first `apply`. */
  insistOnPassword(): void {
    const { config, access } = this.#host;
    if (config.values.requirepass !== '' && access.needsPassword) this.#configured = this.current();
  }

  /** Called while the settings in force are those of a primary. Once they have a password, commands may take it away again. */
  confirm(): void {
    if (!this.lacksPassword) this.#configured = undefined;
  }

  /** Whether a login has to be checked again, and fails with the users in force. */
  refuses(login: Login | undefined, cutoffMs: number | undefined): boolean {
    return isOutdated(login, this.#host.access, cutoffMs);
  }

  /** Returns the lines of the group's users, which lack a password on which only this member insists. */
  userLines(): readonly string[] {
    const lines = this.#host.access.lines();
    return this.lacksPassword ? withoutPasswords(lines, () => true) : lines;
  }

  /**
   * Makes a change on the primary, and resolves with the settings after it. A password on which only this member
   * insists must not get into them, unless the change sets that very password. So a random one stands in for it
   * meanwhile, which keeps the port closed and can be told from all that the change sets.
   */
  async after(former: Settings, execute: () => Promise<unknown>): Promise<Settings> {
    if (!this.lacksPassword) return await execute().then(() => this.current(former));
    const own = changesTo(runningItems(this.#host), [...passwordDirectives, defaultPasswords]);
    const [standIn, second] = [randomHexId(), unescaped(directivesOf(former)['requirepass-second'] ?? '')];
    let next = former;
    try {
      await changeItems(this.#host, new Map([
        ['requirepass', standIn], ['requirepass-second', second], [defaultPasswords, hashRuleOf(standIn)],
      ]));
      await execute();
      const items = runningItems(this.#host);
      const [isKept, nextSecond] = [items.get('requirepass') === standIn, items.get('requirepass-second')!];
      // A second password has no effect without a first.
      const idle = (isKept && nextSecond !== second ? [standIn, nextSecond] : [standIn]).map(hashRuleOf);
      const lines = withoutPasswords(this.#host.access.lines(), (rule) => idle.includes(rule));
      return next = this.current(former, lines, isKept ? { requirepass: '' } : {});
    } finally {
      if (isOpen(next)) await changeItems(this.#host, own);
    }
  }

  /** Returns what is in force here as the settings after `former`, or `former` itself if nothing has changed. */
  current(former?: Settings, lines = this.#host.access.lines(), overrides: Settings['directives'] = {}): Settings {
    const users = lines.map(escaped);
    const shared = this.#host.config.configGet(groupWideNames)
      .filter(([name, text]) => former === undefined || this.#unshared.get(name) !== text)
      .map(([name, text]) => [name, escaped(byteText(text))] as const);
    const values = withoutStandIns({
      directives: { ...former?.directives, ...Object.fromEntries(shared), ...overrides },
      passwordHashes: former?.passwordHashes,
    });
    const digests = former === undefined ? this.declared ?? this.#ownFiles() : this.declared;
    const declared = digests && escapedNames(digests);
    const formerUsers = itemsOfUsers(former?.users.map(unescaped) ?? []);
    const retired = retiredAfter(this.retired, formerUsers, itemsOfUsers(lines));
    const content = { users, ...values, declared, retired, revision: this.revision ?? 0 };
    if (former === undefined) return { stamp: newStamp(), key: randomHexId(), defaultsVersion, ...content };
    const before = JSON.stringify([former.users, comparable(former), former.declared, former.revision]);
    if (JSON.stringify([users, comparable(values), declared, this.revision]) === before) return former;
    const revision = (this.revision ?? 0) + 1;
    const kept = new Set(users.flatMap(passwordsOf));
    const hasLostPassword = former.users.flatMap(passwordsOf).some((password) => !kept.has(password));
    return { ...former, stamp: newStamp(), ...content, revision, ...(hasLostPassword && { nextKey: randomHexId() }) };
  }

  /** Puts the group's settings in force. What this release does not know is left out with a warning. */
  async apply(stored: Settings | undefined): Promise<void> {
    const { access, logger } = this.#host;
    const settings = stored && this.#configured && isOpen(stored) ? withPasswordOf(this.#configured, stored) : stored;
    this.lacksPassword = settings !== stored;
    const isFirst = this.applied === '';
    if (settings === undefined && isFirst) return;
    access.setMemberKeys([settings?.key, settings?.nextKey, settings?.formerKey].filter((key) => key !== undefined));
    if (settings === undefined) {
      logger.notice('Each member has its own users and directives from now on');
    } else {
      const known = this.#host.config.configGet(passwordDirectives).map(([, text]) => byteText(text));
      const directives = await this.#setDirectives(directivesOf(settings, known));
      const { changed, errors } = access.become(settings.users.map(unescaped));
      for (const error of errors) logger.warning(`One of the group's users cannot be made here: ${error}`);
      // The default user takes the group's passwords even if its line has a rule that this release does not know.
      if (errors.length > 0) access.setUser('default', ['resetpass', ...settings.users.find(isDefault)!.split(' ').filter(isPasswordRule)]);
      const names = [...directives, ...changed.map((name) => `user ${name}`)];
      if (isFirst && names.length > 0) {
        logger.notice(`The group's settings replace those of this member's configuration: ${namesText(names)}. What has changed in it is applied next`);
      }
    }
    this.declared = settings?.declared && unescapedNames(settings.declared);
    this.revision = settings?.revision;
    this.retired = settings?.retired ?? [];
    this.cutoffs = cutoffsOf(settings);
    this.applied = settings?.stamp ?? '';
    this.onApplied();
  }

  /** Resolves with the names of the directives that had other values. */
  async #setDirectives(directives: Settings['directives']): Promise<string[]> {
    const { config, logger } = this.#host;
    const changed: string[] = [];
    this.#unshared.clear();
    for (const [name, own] of config.configGet(groupWideNames.filter((known) => known in directives))) {
      const text = fromBytes(unescaped(directives[name]!));
      if (text === own) continue;
      changed.push(name);
      try {
        await setDirectives(config, [[name, text]], { setsUsers: true });
      } catch (error) {
        if (!(error instanceof ConfigError)) throw error;
        this.#unshared.set(name, own);
        logger.warning(`The group's ${name} cannot be set here: ${error.message}`);
      }
    }
    return changed;
  }
}

/** Returns the settings after the next step of replacing the key; undefined if none is due. All members have to have these. */
export function withNextKey({ nextKey, formerKey, ...rest }: Settings): Settings | undefined {
  if (nextKey !== undefined) return { ...rest, stamp: newStamp(), key: nextKey, formerKey: rest.key };
  return formerKey === undefined ? undefined : { ...rest, stamp: newStamp() };
}

/** Without `declared` it cannot be told yet which values are those of files. */
export function hasFormerDefaults(settings: Settings): boolean {
  return (settings.defaultsVersion ?? 0) < defaultsVersion && settings.declared !== undefined;
}

/** Replaces the former defaults that no file has named. */
export function withPresentDefaults(settings: Settings): Settings {
  const directives = { ...settings.directives };
  for (const [name, former] of Object.entries(formerDefaults[settings.defaultsVersion ?? 0] ?? {})) {
    if (directives[name] === former && !(name in settings.declared!)) directives[name] = defaultOf(name, new Map())!;
  }
  return { ...settings, stamp: newStamp(), directives, defaultsVersion };
}

/** Returns the directives in one form, whether their passwords are known or not. */
function comparable(settings: Pick<Settings, 'directives' | 'passwordHashes'>): unknown {
  return Object.entries(directivesOf(withHashes(settings))).toSorted(([one], [other]) => (one < other ? -1 : 1));
}

function isOpen({ directives, users }: Settings): boolean {
  return directives['requirepass'] === '' && users.flatMap(passwordsOf).includes('default nopass');
}

function withPasswordOf(own: Settings, settings: Settings): Settings {
  const hashes = own.users.find(isDefault)!.split(' ').filter((rule) => rule.startsWith('#'));
  const passwords = directivesOf(own);
  return {
    ...settings,
    directives: {
      ...settings.directives,
      requirepass: passwords['requirepass']!,
      'requirepass-second': passwords['requirepass-second']!,
    },
    users: settings.users.map((line) => (isDefault(line) ? line.replace(' nopass', ['', ...hashes].join(' ')) : line)),
  };
}

/** Takes passwords away from the default user, who needs none if those were all. */
function withoutPasswords(lines: readonly string[], isMeant: (rule: string) => boolean): string[] {
  return lines.map((line) => {
    const words = line.split(' ');
    const kept = words.filter((word) => !word.startsWith('#') || !isMeant(word));
    if (!isDefault(line) || kept.length === words.length) return line;
    // The line begins with `user default on` or `off`.
    return (kept.some(isPasswordRule) ? kept : kept.toSpliced(3, 0, 'nopass')).join(' ');
  });
}

function isDefault(line: string): boolean {
  return line.startsWith('user default ');
}

function newStamp(): string {
  return randomHexId().slice(0, stampDigits);
}

/** Returns each password of a user's line, with the user's name. A user who is off has none. */
function passwordsOf(line: string): string[] {
  const [kind, name, ...rules] = line.split(' ');
  return kind === 'user' && rules.includes('on') ? rules.filter(isPasswordRule).map((rule) => `${name} ${rule}`) : [];
}
