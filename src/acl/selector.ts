/**
 * A set of rights: the commands that may be executed, and on which keys, channels and databases. Each user has one, and may have
 * more. A command is allowed if one of them allows it.
 */
import { ruleErrors } from '../protocol/acl-errors.ts';
import { rows } from '../commands/table/table.ts';
import { commandIds, commandNamed, isCategory, isInCategory, isSubcommand, namedSubcommands } from './command-names.ts';
import { Pattern, Permission } from './patterns.ts';

/** Bytes that a rule may not contain, since rules are written into lines. */
export const blanks = /[ \t-\r\0]/;
const databaseMax = 65_535;
/** The form of a rule for keys: `~objects:*`, or with permissions `%R~objects:*`. */
const keyRule = /^(?:~|%(r|w|rw|wr)~)([^]*)$/i;

export class Selector {
  /** Holds 1 for each command that may be executed. */
  readonly commands = new Uint8Array(rows.length);
  /** The commands that may only be executed with certain first arguments, which are given in lower case. */
  readonly firstArguments = new Map<number, Set<string>>();
  keys: Pattern[] = [];
  channels: Pattern[] = [];
  hasAllCommands = false;
  hasAllKeys = false;
  hasAllChannels: boolean;
  /** The databases that may be used; undefined for all. */
  databases: ReadonlySet<number> | undefined;
  /** The quick verdict for each command (judge.ts); undefined when the rules have changed. */
  shortcuts: Uint8Array | undefined;
  /** Whether commands that later versions add are allowed too. */
  #hasFuture = false;
  /** The signs of the rules for commands and categories in their order, without those that later ones have replaced. */
  #rules = new Map<string, string>();
  /** The place of each text among `keys`, and the texts of `channels`. */
  #keyPlaces = new Map<string, number>();
  #channelTexts = new Set<string>();

  constructor(hasAllChannels: boolean) {
    this.hasAllChannels = hasAllChannels;
  }

  copy(): Selector {
    const copy = new Selector(this.hasAllChannels);
    copy.commands.set(this.commands);
    for (const [id, words] of this.firstArguments) copy.firstArguments.set(id, new Set(words));
    copy.keys = [...this.keys];
    copy.channels = [...this.channels];
    copy.#keyPlaces = new Map(this.#keyPlaces);
    copy.#channelTexts = new Set(this.#channelTexts);
    copy.hasAllCommands = this.hasAllCommands;
    copy.hasAllKeys = this.hasAllKeys;
    copy.databases = this.databases;
    copy.#hasFuture = this.#hasFuture;
    copy.#rules = new Map(this.#rules);
    return copy;
  }

  /** Whether the selector allows everything. */
  get allowsAll(): boolean {
    return this.hasAllCommands && this.hasAllKeys && this.hasAllChannels && this.databases === undefined;
  }

  /** Applies a rule. Returns the reason if that is not possible. */
  apply(rule: string): string | undefined {
    this.shortcuts = undefined;
    // Only ASCII letters have a case: the other characters are bytes.
    const word = rule.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());
    const whole = wholeRules.get(word);
    if (whole !== undefined) {
      whole(this);
      return undefined;
    }
    if (rule.startsWith('~') || rule.startsWith('%')) return this.#addKeys(rule);
    if (rule.startsWith('&')) return this.#addChannels(rule.slice(1));
    if (word.startsWith('db=')) return this.#setDatabases(word.slice(3));
    if (rule.startsWith('+@') || rule.startsWith('-@')) return this.#setCategory(word.slice(2), rule.startsWith('+'));
    if (rule.startsWith('+')) return this.#allow(word.slice(1));
    return rule.startsWith('-') ? this.#forbid(word.slice(1)) : ruleErrors.syntax;
  }

  setAllCommands(isAllowed: boolean): void {
    this.commands.fill(isAllowed ? 1 : 0);
    this.firstArguments.clear();
    this.hasAllCommands = this.#hasFuture = isAllowed;
    this.#rules.clear();
  }

  setAllKeys(isAllowed: boolean): void {
    this.hasAllKeys = isAllowed;
    this.keys = [];
    this.#keyPlaces.clear();
  }

  setAllChannels(isAllowed: boolean): void {
    this.hasAllChannels = isAllowed;
    this.channels = [];
    this.#channelTexts.clear();
  }

  // These return the rights as rules that would give them again.

  get commandRules(): string {
    return [this.#hasFuture ? '+@all' : '-@all', ...Array.from(this.#rules, ([name, sign]) => sign + name)].join(' ');
  }

  get keyRules(): string {
    return this.hasAllKeys ? '~*' : this.keys.map(({ text, permissions }) => `${prefixOf(permissions)}${text}`).join(' ');
  }

  get channelRules(): string {
    return this.hasAllChannels ? '&*' : this.channels.map(({ text }) => `&${text}`).join(' ');
  }

  get databaseRules(): string {
    return this.databases === undefined ? '' : this.databases.size === 0 ? 'resetdbs' : `db=${[...this.databases].join(',')}`;
  }

  describe(): string {
    return [this.keyRules, this.hasAllChannels ? '' : 'resetchannels', this.channelRules, this.databaseRules, this.commandRules]
      .filter((rules) => rules !== '')
      .join(' ');
  }

  #addKeys(rule: string): string | undefined {
    if (this.hasAllKeys) return ruleErrors.afterAllKeys;
    const found = keyRule.exec(rule);
    if (found === null || blanks.test(found[2]!)) return ruleErrors.syntax;
    const [, letters = 'rw', text = ''] = found;
    const permissions = (/r/i.test(letters) ? Permission.read : 0) | (/w/i.test(letters) ? Permission.write : 0);
    const place = this.#keyPlaces.get(text) ?? this.keys.length;
    this.keys[place] = new Pattern(text, (this.keys[place]?.permissions ?? 0) | permissions);
    this.#keyPlaces.set(text, place);
    return undefined;
  }

  #addChannels(text: string): string | undefined {
    if (this.hasAllChannels) return ruleErrors.afterAllChannels;
    if (blanks.test(text)) return ruleErrors.syntax;
    if (!this.#channelTexts.has(text)) this.channels.push(new Pattern(text));
    this.#channelTexts.add(text);
    return undefined;
  }

  #setDatabases(list: string): string | undefined {
    if (!/^-?\d+(?:,-?\d+)*$/.test(list)) return ruleErrors.syntax;
    const numbers = list.split(',').map(Number);
    if (numbers.some((number) => number < 0 || number > databaseMax)) return ruleErrors.databaseRange;
    this.databases = new Set(numbers.toSorted((a, b) => a - b));
    return undefined;
  }

  #setCategory(name: string, isAllowed: boolean): string | undefined {
    if (!isCategory(name)) return ruleErrors.unknown;
    this.#keepRule(`@${name}`, isAllowed);
    for (const id of commandIds) {
      if (isInCategory(id, name)) this.#set(id, isAllowed);
      for (const sub of namedSubcommands(id)) if (isInCategory(sub, name)) this.#set(sub, isAllowed);
    }
    return undefined;
  }

  #allow(name: string): string | undefined {
    const id = commandNamed(name);
    if (id !== undefined) {
      this.#keepRule(name, true);
      this.#set(id, true);
      return undefined;
    }
    const end = name.lastIndexOf('|');
    const command = end < 0 ? undefined : commandNamed(name.slice(0, end));
    if (command === undefined) return ruleErrors.unknown;
    if (isSubcommand(command)) return ruleErrors.argumentOfSubcommand;
    const argument = name.slice(end + 1);
    if (argument === '' || blanks.test(argument)) return ruleErrors.syntax;
    if (namedSubcommands(command).length > 0) return ruleErrors.unknown;
    this.#keepRule(name, true);
    this.firstArguments.set(command, (this.firstArguments.get(command) ?? new Set<string>()).add(argument));
    return undefined;
  }

  #forbid(name: string): string | undefined {
    const id = commandNamed(name);
    if (id === undefined) return ruleErrors.unknown;
    this.#keepRule(name, false);
    this.#set(id, false);
    return undefined;
  }

  /** Allows or forbids a command. For a container this applies to all of its subcommands. */
  #set(id: number, isAllowed: boolean): void {
    this.firstArguments.delete(id);
    for (const one of [id, ...namedSubcommands(id)]) this.commands[one] = isAllowed ? 1 : 0;
    if (!isAllowed) this.hasAllCommands = false;
  }

  #keepRule(name: string, isAllowed: boolean): void {
    const rules = this.#rules;
    if (!name.includes('|')) for (const other of rules.keys()) if (other.startsWith(`${name}|`)) rules.delete(other);
    rules.delete(name);
    rules.set(name, isAllowed ? '+' : '-');
  }
}

/** The rules that consist of a fixed word. */
const wholeRules = new Map(Object.entries<(selector: Selector) => void>({
  allkeys: (selector) => selector.setAllKeys(true),
  '~*': (selector) => selector.setAllKeys(true),
  resetkeys: (selector) => selector.setAllKeys(false),
  allchannels: (selector) => selector.setAllChannels(true),
  '&*': (selector) => selector.setAllChannels(true),
  resetchannels: (selector) => selector.setAllChannels(false),
  alldbs: (selector) => { selector.databases = undefined; },
  resetdbs: (selector) => { selector.databases = new Set(); },
  allcommands: (selector) => selector.setAllCommands(true),
  '+@all': (selector) => selector.setAllCommands(true),
  nocommands: (selector) => selector.setAllCommands(false),
  '-@all': (selector) => selector.setAllCommands(false),
}));

function prefixOf(permissions: number): string {
  return permissions === Permission.all ? '~' : permissions === Permission.read ? '%R~' : '%W~';
}
