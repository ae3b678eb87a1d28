/** What a change of `requirepass-second` alone does. The default user's other passwords may be from an ACL file, ACL SETUSER or a backup, and stay. */
import { crypto } from '../base/lazy-modules.ts';

const standInPrefix = 'sha256';

export interface SecondPasswordChange {
  readonly requirepass: string;
  readonly former: string;
  readonly next: string;
}

/** Takes and returns rules of the form `#hash`, or `nopass`, which stays. So does the user's only password. */
export function withSecondPassword(rules: readonly string[], { requirepass, former, next }: SecondPasswordChange): readonly string[] {
  if (rules.includes('nopass')) return rules;
  const keepsFormer = former === '' || hashRuleOf(former) === hashRuleOf(requirepass) || rules.length === 1;
  const kept = keepsFormer ? rules : rules.filter((rule) => rule !== hashRuleOf(former));
  return next === '' ? kept : [...new Set([...kept, hashRuleOf(next)])];
}

/** The password has one character a byte. */
export function hashRuleOf(password: string): string {
  if (isStandIn(password)) return password.slice(standInPrefix.length);
  return `#${crypto().hash('sha256', Buffer.from(password, 'latin1'))}`;
}

/** Returns the value of a directive whose password is known only by this rule. No client can log in with it. */
export function standInFor(hashRule: string): string {
  return standInPrefix + hashRule;
}

export function isStandIn(password: string): boolean {
  return password.startsWith(standInPrefix) && /^#[\da-f]{64}$/.test(password.slice(standInPrefix.length));
}
