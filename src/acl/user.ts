/** A user: how clients prove to be this user, and what the user may do. */
import { crypto } from '../base/lazy-modules.ts';
import { ruleErrors } from '../protocol/acl-errors.ts';
import { namedRoles } from './role.ts';
import type { Role, Roles } from './role.ts';
import { Selector } from './selector.ts';
import { applyRule, describeSelectors } from './selector-list.ts';
import type { SelectorList } from './selector-list.ts';

let nextNumber = 1;
const digestForm = /^[0-9a-f]{64}$/;
const noRoles: Roles = new Map();
const descriptions = new WeakMap<SelectorList, string>();

/** Everything about a user but the name. */
type Rights = Pick<User, 'isOn' | 'needsNoPassword' | 'skipsSanitizing' | 'passwords' | 'own' | 'roles' | 'selectors'>;

export class User {
  /** The name. Each character is a byte, as in all texts here. */
  readonly name: string;
  isOn = false;
  /** Whether any password is accepted. */
  needsNoPassword = false;
  /** Whether RESTORE is told to trust what the user sends. It is checked nevertheless. */
  skipsSanitizing = false;
  /** The SHA-256 digests of the passwords, in hexadecimal. */
  passwords = new Set<string>();
  /** The rights that are the user's own. */
  own: Selector[];
  roles: readonly Role[] = [];
  /** All sets of rights: the user's own, then those of the roles. A command is allowed by any of them. */
  selectors: Selector[];
  /** A number that changes with the rules. */
  version = 0;
  /** The number that identifies the user to all threads. */
  readonly number = nextNumber++;

  constructor(name: string, hasAllChannels: boolean) {
    this.name = name;
    this.own = this.selectors = [new Selector(hasAllChannels)];
  }

  /** Whether there is anything that the user may not do. */
  get isRestricted(): boolean {
    return !this.selectors.some(({ allowsAll }) => allowsAll);
  }

  /** Returns a copy of the user's rights, which `Object.assign` gives to another user in one step. */
  copyRights(): Rights {
    const { isOn, needsNoPassword, skipsSanitizing, roles } = this;
    const passwords = new Set(this.passwords);
    const own = this.own.map((selector) => selector.copy());
    return { isOn, needsNoPassword, skipsSanitizing, passwords, own, roles, selectors: together(own, roles) };
  }

  /** Takes over everything from another user except the name. */
  become(other: User): void {
    Object.assign(this, other.copyRights());
    this.version++;
  }

  /** Returns a user of the same name and rights, but with these roles. */
  with(roles: readonly Role[]): User {
    const changed = new User(this.name, false);
    changed.become(this);
    changed.#grant(changed.own, roles);
    return changed;
  }

  /**
   * Applies a rule. Returns the reason if that is not possible. `hasAllChannels` is the setting acl-pubsub-default, and `roles` are
   * those that the rule can name.
   */
  apply(rule: string, hasAllChannels: boolean, roles = noRoles): string | undefined {
    const userRule = userRules.get(rule.toLowerCase());
    if (userRule !== undefined) {
      userRule(this, hasAllChannels);
      return undefined;
    }
    if (/^[>#<!]/.test(rule)) return this.#changePasswords(rule);
    if (/^role=/i.test(rule)) {
      const named = namedRoles(rule.slice('role='.length), roles);
      if (typeof named === 'string') return named;
      this.#grant(this.own, named);
      return undefined;
    }
    const { own, selectors } = this;
    const count = own.length;
    const refusal = applyRule(own, rule, hasAllChannels);
    // The sets of the roles stand behind the user's own, which are not copied again for each rule.
    const keptCount = Math.min(count, own.length);
    if (selectors !== own) selectors.splice(keptCount, count - keptCount, ...own.slice(keptCount));
    descriptions.delete(selectors);
    return refusal;
  }

  /** Whether the user may still listen to these channels and patterns. Patterns are judged by their own text. */
  mayHear(channels: Iterable<string>, patterns: Iterable<string>): boolean {
    if (this.selectors.some(({ hasAllChannels }) => hasAllChannels)) return true;
    const allowed = this.selectors.flatMap((selector) => selector.channels);
    const isAllowed = (channel: string): boolean => {
      const bytes = Buffer.from(channel, 'latin1');
      return allowed.some((pattern) => pattern.matches(bytes, 0, bytes.length));
    };
    return [...channels].every(isAllowed) && [...patterns].every((text) => allowed.some((pattern) => pattern.text === text));
  }

  accepts(password: Uint8Array): boolean {
    if (!this.isOn) return false;
    if (this.needsNoPassword) return true;
    const { hash, timingSafeEqual } = crypto();
    const given = hash('sha256', password, 'buffer');
    // All digests are compared, so that the time reveals nothing.
    return [...this.passwords].filter((digest) => timingSafeEqual(given, Buffer.from(digest, 'hex'))).length > 0;
  }

  /** The flags as ACL GETUSER names them. */
  get flags(): string[] {
    return [
      this.isOn ? 'on' : 'off',
      ...(this.needsNoPassword ? ['nopass'] : []),
      this.skipsSanitizing ? 'skip-sanitize-payload' : 'sanitize-payload',
    ];
  }

  /** All that the user may do, as rules. */
  get rights(): string {
    const { selectors } = this;
    if (!descriptions.has(selectors)) descriptions.set(selectors, describeSelectors(selectors));
    return descriptions.get(selectors)!;
  }

  /** The user as a line of the ACL file. */
  get line(): string {
    const roles = this.roles.map(({ name }) => name).join(',');
    return `${this.#lineWith(this.own)}${roles === '' ? '' : ` role=${roles}`}`;
  }

  /** The user as a line that can be read without the roles, since their rights stand in it like the user's own. */
  get lineWithoutRoles(): string {
    return this.#lineWith(this.selectors);
  }

  #lineWith(selectors: SelectorList): string {
    const passwords = Array.from(this.passwords, (digest) => `#${digest}`);
    return ['user', this.name, ...this.flags, ...passwords, describeSelectors(selectors)].join(' ');
  }

  #grant(own: Selector[], roles: readonly Role[]): void {
    this.own = own;
    this.roles = roles;
    this.selectors = together(own, roles);
  }

  #changePasswords(rule: string): string | undefined {
    const isPlain = rule.startsWith('>') || rule.startsWith('<');
    const digest = isPlain ? crypto().hash('sha256', Buffer.from(rule.slice(1), 'latin1'), 'hex') : rule.slice(1);
    if (!digestForm.test(digest)) return ruleErrors.badHash;
    if (rule.startsWith('<') || rule.startsWith('!')) {
      return this.passwords.delete(digest) ? undefined : ruleErrors.noSuchPassword;
    }
    this.passwords.add(digest);
    this.needsNoPassword = false;
    return undefined;
  }
}

/** Returns the sets of rights of a user who has these of their own, and these roles. */
function together(own: Selector[], roles: readonly Role[]): Selector[] {
  return roles.length === 0 ? own : [...own, ...roles.flatMap(({ selectors }) => selectors)];
}

/** The rules that consist of a fixed word, and that roles cannot have. */
const userRules = new Map(Object.entries<(user: User, hasAllChannels: boolean) => void>({
  on: (user) => { user.isOn = true; },
  off: (user) => { user.isOn = false; },
  'skip-sanitize-payload': (user) => { user.skipsSanitizing = true; },
  'sanitize-payload': (user) => { user.skipsSanitizing = false; },
  nopass: (user) => setPasswords(user, true),
  resetpass: (user) => setPasswords(user, false),
  resetroles: (user) => user.become(user.with([])),
  reset: (user, hasAllChannels) => user.become(new User(user.name, hasAllChannels)),
}));

function setPasswords(user: User, needsNone: boolean): void {
  user.needsNoPassword = needsNone;
  user.passwords.clear();
}

/** Returns a user that may do everything and needs no password. */
export function ordinaryUser(name: string): User {
  const user = new User(name, true);
  for (const rule of ['on', 'nopass', 'allkeys', 'allcommands']) user.apply(rule, true);
  return user;
}
