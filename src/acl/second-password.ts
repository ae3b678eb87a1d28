/** What a change of `requirepass-second` alone does. The default user's other passwords may be from an ACL file, ACL SETUSER or a backup, and stay. */
import { crypto } from '../base/lazy-modules.ts';

export interface SecondPasswordChange {
  readonly requirepass: string;
  readonly former: string;
  readonly next: string;
}

/** Takes and returns rules of the form `#hash`, or `nopass`, which stays. So does the user's only password. */
export function withSecondPassword(rules: readonly string[], { requirepass, former, next }: SecondPasswordChange): readonly string[] {
  if (rules.includes('nopass')) return rules;
  const keepsFormer = former === '' || former === requirepass || rules.length === 1;
  const kept = keepsFormer ? rules : rules.filter((rule) => rule !== hashRuleOf(former));
  return next === '' ? kept : [...new Set([...kept, hashRuleOf(next)])];
}

/** The password has one character a byte. */
export function hashRuleOf(password: string): string {
  return `#${crypto().hash('sha256', Buffer.from(password, 'latin1'))}`;
}
