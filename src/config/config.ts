/**
 * The configuration of a running server: the values by option name, and the commands CONFIG GET, SET and REWRITE. CONFIG SET is
 * atomic: all values are checked, then set, and then the hooks run. If one of them refuses, all values are restored and the hooks
 * run again with those. Only one CONFIG SET is under way at a time.
 */
import { closeSync, openSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { isDefect } from '../base/assert.ts';
import { OneAtATime } from '../base/one-at-a-time.ts';
import { decodeText, encodeText } from '../base/text-file.ts';
import { lacksBusProtection, openBusAtStart, openBusRefusals } from './bus-protection.ts';
import { ConfigError, ConfigFileError } from './config-error.ts';
import { appendOptions, rewriteConfigText } from './config-file-rewrite.ts';
import { fatal, readConfigFile, readConfigText, ReadState } from './config-reader.ts';
import type { CommandLine } from './command-line.ts';
import { misfitOf } from './database-limits.ts';
import { ignoredText, ignoredTexts } from './ignored.ts';
import { isPattern, matcherOf } from './name-pattern.ts';
import { OptionError } from './option.ts';
import type { Option } from './option.ts';
import { defaultValues, findOption, isSensitive, options, optionsByName } from './options.ts';
import type { ConfigValues, NamedOption, OptionName } from './options.ts';
import { replaceFile } from './replace-file.ts';
import { readSecret, readUserPasswords, SecretFileError, secretPaths } from './secret-files.ts';
import { systemReason } from './system-reason.ts';
import { opensWhatIsClosed, plainPassword } from './user-lines.ts';
import type { UserLine, WrittenUser } from './user-lines.ts';
import { shardsToHold, usualCounts } from './thread-counts.ts';

const optionNames = Object.keys(options) as OptionName[];
const visibleNames = [...optionsByName].filter(([, { option }]) => !option.hidden).map(([name]) => name);

/** Called after values have changed. If it throws or rejects, the change is refused with the error's message as the reason. */
export type ChangeHook = (values: ConfigValues) => void | Promise<void>;

/**
 * Called with the proposed values before they are set, and may reject like a ChangeHook. It changes nothing itself, but
 * resolves with a commit function, which is called once all hooks have accepted the change and must not throw.
 */
export type PrepareHook = (values: ConfigValues, changed: ReadonlySet<OptionName>) => Promise<() => void>;

const loneSecond = 'requirepass-second without requirepass would let everybody in: set requirepass, or empty both';

export interface Setter {
  /** Whether the client is connected through the loopback interface or a unix socket. */
  readonly isLocal: boolean;
  /** Whether the data set is being loaded. */
  readonly isLoading: boolean;
  /** Whether the caller replaces the users next, so that `requirepass` is to leave the default user alone. */
  readonly setsUsers?: boolean;
}

export interface LoadedConfig {
  readonly config: Config;
  /** Texts for the log, one for each reason why directives have no effect here. */
  readonly warnings: readonly string[];
}

export interface LoadInput {
  readonly commandLine: Extract<CommandLine, { action: 'run' }>;
  /** Returns the whole of standard input. It is called only if the command line asks for it. */
  readonly readStandardInput: () => string | Uint8Array;
}

/** The origin of a configuration, as far as it matters while the server runs. */
interface Origin {
  readonly filePath?: string | undefined;
  readonly startDirectory?: string;
  readonly commandNames?: ReadonlyMap<string, string>;
  readonly userLines?: readonly UserLine[];
  readonly included?: Included;
  readonly secrets?: Secrets;
  readonly givenNames?: ReadonlySet<string>;
  readonly readAgain?: () => Config;
  /** Reads what follows the file at a start: standard input and the command line. */
  readonly readOverrides?: (state: ReadState) => void;
}

/** What included files have that CONFIG REWRITE must not copy: secrets with their values, and users and roles as `KIND NAME`. */
interface Included {
  readonly secrets: readonly (readonly [OptionName, unknown])[];
  readonly users: readonly string[];
}

/** The results of reading the files with secrets. */
interface Secrets {
  /** The directives that have their values from such files, each with the value that the configuration gave it. */
  readonly replaced: ReadonlyMap<string, string>;
  /** The passwords of user-password-file, by their users. */
  readonly userPasswords: ReadonlyMap<string, readonly string[]>;
}

export class Config {
  /** The current values. CONFIG SET changes the object in place. It can be cloned to other threads. */
  readonly values: ConfigValues;
  /** The values as they were read, and the directives that were given then, also by files with secrets. */
  readonly readValues: ConfigValues;
  readonly givenNames: ReadonlySet<string>;
  /** Returns the configuration that a start with the same command line would have now. Throws ConfigFileError. */
  readonly readAgain: () => Config;
  /** The absolute path of the configuration file; undefined if the server runs without one. */
  readonly filePath: string | undefined;
  /**
   * The names that clients use for commands, by the commands' original names, where rename-command has changed them. The name is
   * empty if nobody may call the command.
   */
  readonly commandNames: ReadonlyMap<string, string>;
  /** The users and roles that the configuration describes. */
  readonly userLines: readonly UserLine[];
  readonly secrets: Secrets;
  /** Returns the current roles and users for CONFIG REWRITE. */
  users: () => readonly WrittenUser[] = () => [];
  /** Called with what the log should say about a CONFIG SET. */
  onIgnored: (text: string) => void = () => {};
  /** Called with the former values once no hook can refuse a change any more, for effects that could not be taken back. */
  onAccepted: (before: Partial<ConfigValues>, setter: Setter) => void = () => {};
  readonly #startDirectory: string;
  readonly #included: Included;
  readonly #readOverrides: (state: ReadState) => void;
  readonly #hooks: { readonly names: readonly OptionName[]; readonly hook: ChangeHook }[] = [];
  readonly #prepareHooks: { readonly names: readonly OptionName[]; readonly hook: PrepareHook }[] = [];
  readonly #changes = new OneAtATime();
  readonly #setNames = new Set<OptionName>();
  /** The values that `adjust` has replaced, until CONFIG SET names their options. */
  readonly #asked = new Map<OptionName, unknown>();

  constructor(
    values: ConfigValues = defaultValues(),
    {
      filePath, startDirectory = process.cwd(), commandNames = new Map(), userLines = [], included = { secrets: [], users: [] },
      givenNames = new Set(), readAgain, secrets = { replaced: new Map(), userPasswords: new Map() },
      readOverrides = () => {},
    }: Origin = {},
  ) {
    this.values = values;
    this.readValues = { ...values };
    this.givenNames = givenNames;
    this.readAgain = readAgain ?? (() => new Config(this.readValues));
    this.filePath = filePath;
    this.commandNames = commandNames;
    this.userLines = userLines;
    this.secrets = secrets;
    this.#startDirectory = startDirectory;
    this.#included = included;
    this.#readOverrides = readOverrides;
  }

  /** Reads the file, then standard input, then the options of the command line. Throws ConfigFileError. */
  static load({ commandLine, readStandardInput }: LoadInput): LoadedConfig {
    let input: string | Uint8Array | undefined;
    const loaded = Config.#load({ commandLine, readStandardInput: () => (input ??= readStandardInput()) }, process.cwd());
    checkLogFile(loaded.config.values);
    return loaded;
  }

  static #load(input: LoadInput, startDirectory: string): LoadedConfig {
    const { commandLine, readStandardInput } = input;
    const state = new ReadState(defaultValues(), startDirectory);
    const filePath = commandLine.configFile === undefined ? undefined : resolve(startDirectory, commandLine.configFile);
    if (filePath !== undefined) readConfigFile(filePath, state);
    const readOverrides = (into: ReadState): void => {
      if (commandLine.readsStandardInput) readConfigText('standard input', readStandardInput(), into);
      readConfigText('command line', commandLine.lines.join('\n'), into);
    };
    readOverrides(state);
    const secrets = readSecrets(state);
    const values = completeValues(state);
    const config = new Config(values, {
      filePath, startDirectory, commandNames: state.renames.changed, userLines: state.userLines, included: includedIn(state),
      givenNames: new Set([...state.places.keys(), ...secretPaths(values).keys(), ...values.requirepass === '' ? [] : ['requirepass']]),
      readAgain: () => Config.#load(input, startDirectory).config, secrets, readOverrides,
    });
    return { config, warnings: ignoredTexts(state) };
  }

  /** Runs `hook` once whenever CONFIG SET has changed any of `names`. Hooks run in the order in which they were added. */
  onChange(names: readonly OptionName[], hook: ChangeHook): void {
    this.#hooks.push({ names, hook });
  }

  /** Like `onChange`, for effects that a second run with the old values would not undo, such as reading a file. */
  onPrepare(names: readonly OptionName[], hook: PrepareHook): void {
    this.#prepareHooks.push({ names, hook });
  }

  /** Runs `action` while no CONFIG SET is under way. */
  exclusively(action: () => Promise<void>): Promise<void> {
    return this.#changes.use(action);
  }

  /** Returns the names and values that match any of the patterns. A name that is no pattern is returned as it was written. */
  configGet(patterns: readonly string[]): [name: string, value: string][] {
    const matches = new Map<string, [name: string, value: string]>();
    for (const pattern of patterns) {
      for (const name of isPattern(pattern) ? visibleNames.filter(matcherOf(pattern)) : [pattern]) {
        const key = name.toLowerCase();
        const found = optionsByName.get(key);
        if (found !== undefined && !matches.has(key)) matches.set(key, [name, this.#text(found)]);
      }
    }
    return [...matches.values()];
  }

  /** Whether the configuration or CONFIG SET has named an option, be it with its default. */
  isGiven(name: OptionName): boolean {
    return this.givenNames.has(name) || this.#setNames.has(name);
  }

  /**
   * Puts values in force that the server has to use instead of the configured ones, such as fewer clients under a low
   * limit of files. They are nobody's choice, so CONFIG REWRITE does not write them. No hook runs.
   */
  adjust(changes: Partial<ConfigValues>): void {
    for (const name of Object.keys(changes) as OptionName[]) {
      if (!this.#asked.has(name)) this.#asked.set(name, this.values[name]);
    }
    Object.assign(this.values, changes);
  }

  /** Whether the value of an option must be kept out of logs. */
  isSensitive(name: string): boolean {
    return isSensitive(name);
  }

  /** Returns the rows of the options that CONFIG GET finds. */
  configInfo(patterns: readonly string[]): NamedOption[] {
    return this.configGet(patterns).map(([name]) => findOption(name)!);
  }

  /** Carries out CONFIG SET. Rejects with ConfigError; nothing has changed then. */
  async configSet(pairs: readonly (readonly [name: string, value: string])[], setter: Setter): Promise<void> {
    await this.exclusively(() => this.#set(pairs, setter));
  }

  /** Brings the configuration file up to date, atomically. Throws ConfigError. */
  async rewrite(): Promise<void> {
    if (this.filePath === undefined) throw new ConfigError('ERR The server is running without a config file');
    try {
      const { text, form } = decodeText(readIfThere(this.filePath));
      await replaceFile(this.filePath, () => encodeText(this.#rewritten(text), form));
    } catch (error) {
      throw new ConfigError(`ERR Rewriting config file: ${systemReason(error)}`, { cause: error });
    }
  }

  /**
   * Returns the new text of the file. If an include sets an option to another value after its own line, the option is set once
   * more at the end.
   */
  #rewritten(content: string): string {
    // Included files may have changed since the start, so what they had then counts as well as what they have now.
    const included = [this.#included, includedIn(this.#read(content).state)];
    const secrets = included.flatMap((some) => some.secrets).filter(([name, value]) => isSame(name, value, this.values[name])).map(([name]) => name);
    const unwritten = new Set<OptionName>([...secrets, ...secretPaths(this.values).keys()]);
    const fallbacks = Array.from(unwritten, (name) => [name, options[name].fallback] as const);
    const values = { ...this.values, ...Object.fromEntries([...this.#asked, ...fallbacks]) };
    const allUsers = this.users();
    const lineOf = (user: string): string | undefined =>
      allUsers.find(({ kind, name }) => kind === 'user' && name === user)?.line;
    // ACL commands may have left these directives without effect, and a start refuses them then.
    if (/^user default (\S+ )*?nopass( |$)/.test(lineOf('default') ?? '')) values.requirepass = '';
    values['user-password-file'] = values['user-password-file'].filter(([user]) => lineOf(user) !== undefined);
    // A start also refuses a second line for a user of the command line.
    const given = this.userLines.filter(({ place }) => ['command line', 'standard input'].includes(place.source))
      .map(({ kind, name }) => `${kind} ${name}`);
    const elsewhere = new Set([...included.flatMap((some) => some.users), ...given]);
    const users = allUsers.filter(({ kind, name }) => !elsewhere.has(`${kind} ${name}`));
    const derived = optionNames.filter((name) => options[name].isDerived && !this.isGiven(name));
    const text = rewriteConfigText(content, values, users, derived);
    const { state, isWhole } = this.#read(text);
    const isStated = (name: OptionName): boolean =>
      isSame(name, state.values[name], values[name]) && (state.places.has(name) || !options[name].isDerived);
    const names = optionNames.filter((name) => !unwritten.has(name) && !derived.includes(name) && !isStated(name));
    if (!isWhole) return text;
    const completed = appendOptions(text, names, values);
    this.#checkUsers(completed);
    return completed;
  }

  /** Throws ConfigError if the users of a text conflict with sources that CONFIG REWRITE cannot change. */
  #checkUsers(text: string): void {
    const { state, isWhole } = this.#read(text, this.#readOverrides);
    if (!isWhole) return;
    const values = state.values as unknown as ConfigValues;
    const lineOf = (user: string): UserLine | undefined =>
      state.userLines.find(({ kind, name }) => kind === 'user' && name === user);
    const defaultUser = lineOf('default');
    const source = values['requirepass-file'] === '' ? 'requirepass' : 'requirepass-file';
    if (defaultUser !== undefined && opensWhatIsClosed(defaultUser, values[source])) {
      throw new ConfigError(`the server would not start, since the user 'default' has nopass and ${source} is set`);
    }
    for (const [user] of values['user-password-file']) {
      if (lineOf(user) !== undefined) continue;
      throw new ConfigError(`the server would not start, since user-password-file names the deleted user '${user}'`);
    }
  }

  /** Reads a text of the configuration file as far as it can be read. */
  #read(text: string, readMore?: Origin['readOverrides']): { readonly state: ReadState; readonly isWhole: boolean } {
    const state = new ReadState(defaultValues(), this.#startDirectory);
    try {
      readConfigText(this.filePath!, text, state);
      readMore?.(state);
      return { state, isWhole: true };
    } catch (error) {
      if (error instanceof ConfigFileError) return { state, isWhole: false };
      throw error;
    }
  }

  async #set(pairs: readonly (readonly [string, string])[], setter: Setter): Promise<void> {
    const changes = this.#checkPairs(pairs, setter);
    const before: Partial<Record<OptionName, unknown>> = {};
    const after: Partial<Record<OptionName, unknown>> = {};
    const changed = new Set<OptionName>();
    for (const { found, name, value } of changes) {
      const known = { ...this.values, ...after } as ConfigValues;
      try {
        after[found.name] = found.option.parse(wordsOf(found.option.variadic, value), {
          current: known[found.name], isFirst: true, directory: known.dir,
        });
      } catch (error) {
        throw refusal(name, error);
      }
      before[found.name] = this.values[found.name];
      if (found.option.namesFile || !isSame(found.name, after[found.name], known[found.name])) changed.add(found.name);
    }
    const proposed = { ...this.values, ...after } as ConfigValues;
    const opener = lacksBusProtection(proposed) ? [...changed].find((name) => name in openBusRefusals) : undefined;
    if (opener !== undefined) throw refusal(opener, new OptionError(openBusRefusals[opener]));
    const isEmptied = changed.has('requirepass') && proposed.requirepass === '' && setter.setsUsers !== true;
    if (isEmptied && proposed['requirepass-second'] !== '') throw refusal('requirepass', new OptionError(loneSecond));
    const commits: (() => void)[] = [];
    for (const { names, hook } of this.#prepareHooks) {
      const culprit = changes.find(({ found }) => changed.has(found.name) && names.includes(found.name));
      if (culprit === undefined) continue;
      commits.push(await hook(proposed, changed).catch((error: unknown) => { throw refusal(culprit.name, error); }));
    }
    Object.assign(this.values, after);
    await this.#runHooks(changed, before, changes);
    for (const commit of commits) commit();
    this.onAccepted(before as Partial<ConfigValues>, setter);
    for (const { found: { name, option } } of changes) {
      this.#setNames.add(name);
      this.#asked.delete(name);
      const reason = option.ignoredReason(this.values[name]);
      if (reason !== undefined) this.onIgnored(ignoredText([name], reason, 'CONFIG SET'));
    }
  }

  async #runHooks(changed: ReadonlySet<OptionName>, before: object, changes: readonly Change[]): Promise<void> {
    const hooks = this.#hooks.filter(({ names }) => names.some((name) => changed.has(name)));
    for (const [index, { names, hook }] of hooks.entries()) {
      try {
        await hook(this.values);
      } catch (error) {
        Object.assign(this.values, before);
        // These hooks accepted the old values before. If one refuses them now, the configuration still has what was set.
        for (const earlier of hooks.slice(0, index + 1)) await Promise.try(earlier.hook, this.values).catch(() => {});
        const culprit = changes.find(({ found }) => changed.has(found.name) && names.includes(found.name))!;
        throw refusal(culprit.name, error);
      }
    }
  }

  #checkPairs(pairs: readonly (readonly [string, string])[], setter: Setter): Change[] {
    const changes: Change[] = [];
    for (const [name, value] of pairs) {
      const found = findOption(name);
      if (found === undefined) {
        throw new ConfigError(`ERR Unknown option or number of arguments for CONFIG SET - '${name.split('\0', 1)[0]}'`);
      }
      const key = found.alias ?? found.name;
      this.#checkAllowed(name, found, setter);
      if (changes.some((change) => change.name === key)) throw refusal(name, new OptionError('duplicate parameter'));
      changes.push({ name: key, found, value });
    }
    return changes;
  }

  #checkAllowed(name: string, { option }: NamedOption, setter: Setter): void {
    const who = this.values['enable-protected-configs'];
    if (option.immutable) throw refusal(name, new OptionError("can't set immutable config"));
    if (option.isProtected && who !== 'yes' && !(who === 'local' && setter.isLocal)) {
      throw refusal(name, new OptionError("can't set protected config"));
    }
    if (option.denyLoading && setter.isLoading) {
      throw new ConfigError('LOADING Redis is loading the dataset in memory');
    }
  }

  #text({ name, option }: NamedOption): string {
    return option.format(this.values[name]);
  }
}

interface Change {
  readonly name: string;
  readonly found: NamedOption;
  readonly value: string;
}

/** Returns the words of a CONFIG SET value. Each single blank separates two words, and there is no quoting. */
function wordsOf(isVariadic: boolean, value: string): string[] {
  if (!isVariadic) return [value];
  return value === '' ? [] : value.split(' ');
}

/** Returns the error for a value that cannot be set. A defect of ours stays what it is. */
function refusal(name: string, error: unknown): Error {
  if (isDefect(error)) return error as Error;
  const reason = error instanceof Error ? error.message : String(error);
  return new ConfigError(`ERR CONFIG SET failed (possibly related to argument '${name}') - ${reason}`, { cause: error });
}

function isSame(name: OptionName, one: unknown, other: unknown): boolean {
  const { format } = options[name] as Option<unknown>;
  return format(one) === format(other);
}

function includedIn({ values, places, userLines, included }: ReadState): Included {
  const users = userLines.filter(({ place }) => included.has(place.source));
  const names = [...places].filter(([name, { source }]) => isSensitive(name) && included.has(source)).map(([name]) => name as OptionName);
  // The plain password of the default user is also the value of requirepass.
  const passwords = users.filter(({ kind, name }) => kind === 'user' && name === 'default').map((line) => ['requirepass', plainPassword(line) ?? ''] as const);
  const secrets = [...names.map((name) => [name, values[name]] as const), ...passwords];
  return { secrets: secrets.filter(([, value]) => value !== ''), users: users.map(({ kind, name }) => `${kind} ${name}`) };
}

/** Returns the complete values once every directive has been read. Throws ConfigFileError for conflicts that only show then. */
function completeValues({ values: read, userLines, places }: ReadState): ConfigValues {
  const defaultUser = userLines.find(({ kind, name }) => kind === 'user' && name === 'default');
  const password = defaultUser === undefined ? undefined : plainPassword(defaultUser);
  const isPasswordGiven = places.has('requirepass') || read['requirepass-file'] !== '';
  if (password !== undefined && !isPasswordGiven) read['requirepass'] = password;
  const values = read as unknown as ConfigValues;
  if (places.has('cores')) for (const [name, count] of Object.entries(usualCounts(values.cores))) if (!places.has(name)) read[name] = count;
  if (!places.has('shards')) read['shards'] = Math.max(values.shards, shardsToHold(values.maxmemory));
  if (!places.has('appendonly')) read['appendonly'] = values.group.length > 0 || values['sync-replication'] === 'yes';
  if (defaultUser !== undefined && opensWhatIsClosed(defaultUser, values.requirepass)) {
    throw fatal('the line lets everybody in, but requirepass is set: remove one of them', defaultUser.place);
  }
  if (userLines.length > 0 && values.aclfile !== '') {
    throw fatal(`${userLines[0]!.kind}s are described here and in an aclfile: use one or the other`, userLines[0]!.place);
  }
  const isOpen =
    `${values.requirepass}${values['requirepass-file']}${values.aclfile}` === '' && defaultUser === undefined;
  const second = (['requirepass-second', 'requirepass-second-file'] as const).find((name) => values[name] !== '');
  if (isOpen && second !== undefined) throw fatal(loneSecond, places.get(second));
  if (lacksBusProtection(values)) throw fatal(openBusAtStart, places.get('cluster-bus-port-protected-mode'));
  const misfit = misfitOf(values['database-maxmemory'], values.databases);
  if (misfit !== undefined) throw fatal(`database-maxmemory: ${misfit}`);
  return values;
}

/** Also gives directives the values of their files. Throws ConfigFileError. */
function readSecrets({ values: read, userLines }: ReadState): Secrets {
  const values = read as unknown as ConfigValues;
  const replaced = new Map(Array.from(secretPaths(values).keys(), (name) => [name, values[name]]));
  const userPasswords = new Map<string, string[]>();
  try {
    for (const [name, path] of secretPaths(values)) read[name] = readSecret(name, path);
    for (const [user, ...paths] of values['user-password-file']) {
      const hasLine = userLines.some(({ kind, name }) => kind === 'user' && name === user);
      if (!hasLine) throw fatal(`user-password-file names '${user}', who has no user line in the configuration`);
      userPasswords.set(user, readUserPasswords(values.dir, paths));
    }
  } catch (error) {
    throw error instanceof SecretFileError ? fatal(error.message) : error;
  }
  return { replaced, userPasswords };
}

function checkLogFile({ dir, logfile }: ConfigValues): void {
  if (logfile === '') return;
  const path = resolve(dir, logfile);
  try {
    closeSync(openSync(path, 'a'));
  } catch (error) {
    throw fatal(`Can't open the log file: ${systemReason(error)}: ${path}`);
  }
}

function readIfThere(path: string): Uint8Array {
  try {
    return readFileSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return new Uint8Array();
    throw error;
  }
}
