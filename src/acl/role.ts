/** A role: rights under a name, which users are given. What a role allows, each of its users may do. */
import { roleNameErrors, ruleErrors } from '../protocol/acl-errors.ts';
import { Selector } from './selector.ts';
import { applyRule, describeSelectors } from './selector-list.ts';

export type Roles = ReadonlyMap<string, Role>;

export class Role {
  readonly name: string;
  readonly selectors: Selector[];

  constructor(name: string, selectors: Selector[]) {
    this.name = name;
    this.selectors = selectors;
  }

  /** Returns a role without rights. `hasAllChannels` is the setting acl-pubsub-default. */
  static empty(name: string, hasAllChannels: boolean): Role {
    return new Role(name, [new Selector(hasAllChannels)]);
  }

  /** Returns a copy, to which rules can be applied while users have the role as it is. */
  copy(): Role {
    return new Role(this.name, this.selectors.map((selector) => selector.copy()));
  }

  /** Applies a rule. Returns the reason if that is not possible, as with all rules that only users can have. */
  apply(rule: string, hasAllChannels: boolean): string | undefined {
    return applyRule(this.selectors, rule, hasAllChannels);
  }

  /** The role as a line of the ACL file. */
  get line(): string {
    return `role ${this.name} ${describeSelectors(this.selectors)}`;
  }
}

/** Returns why no role can have this name, since lines and lists of names could not hold it; undefined if one can. */
export function roleNameError(name: string): string | undefined {
  if (name === '') return roleNameErrors.empty;
  const wrong = /[^!-~]|[,"'\\]/.exec(name)?.[0];
  if (wrong === undefined) return undefined;
  if (wrong === ',') return roleNameErrors.comma;
  return /[!-~]/.test(wrong) ? roleNameErrors.quote : roleNameErrors.unprintable;
}

/** Returns the roles with these names, which commas separate, each once; or the reason why there are none. */
export function namedRoles(names: string, roles: Roles): readonly Role[] | string {
  if (names === '' || names.endsWith(',')) return ruleErrors.syntax;
  const found = new Set<Role>();
  for (const name of names.split(',')) {
    const role = roles.get(name);
    if (role === undefined) return name === '' ? ruleErrors.syntax : ruleErrors.noSuchRole;
    found.add(role);
  }
  return [...found];
}
