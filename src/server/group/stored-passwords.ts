/**
 * Keeps the text of `requirepass` and `requirepass-second` out of a member's file, which has their hashes instead.
 * After a start the member knows a text again if its configuration has it. Otherwise the directive has a stand-in with
 * the hash (acl/second-password.ts). Logins need only the hash, and members log in at each other with their key.
 */
import { hashRuleOf, isStandIn, standInFor } from '../../acl/second-password.ts';
import { escaped, type Settings, unescaped } from '../../group/status.ts';
import { passwordDirectives } from '../settings/items.ts';

type Passwords = Pick<Settings, 'directives' | 'passwordHashes'>;

/** Replaces passwords by their hashes; with `isMeant` only some. */
export function withHashes<Some extends Passwords>(settings: Some, isMeant = (_password: string) => true): Some {
  const [directives, hashes] = [{ ...settings.directives }, { ...settings.passwordHashes }];
  for (const name of passwordDirectives.filter((each) => each in directives)) {
    const password = unescaped(directives[name]!);
    delete hashes[name];
    if (password === '' || !isMeant(password)) continue;
    hashes[name] = hashRuleOf(password);
    delete directives[name];
  }
  const passwordHashes = Object.keys(hashes).length === 0 ? undefined : hashes;
  return { ...settings, directives, passwordHashes };
}

/** Other members get the hash in place of a stand-in, so that those who know the password keep it. */
export function withoutStandIns<Some extends Passwords>(settings: Some): Some {
  return withHashes(settings, isStandIn);
}

/** Returns all directives. `known` has the passwords that this member may use for those that have only a hash. */
export function directivesOf(
  { directives, passwordHashes = {} }: Passwords,
  known: readonly string[] = [],
): Settings['directives'] {
  const passwords = Object.entries(passwordHashes).map(([name, hash]) => {
    const password = known.find((each) => hashRuleOf(each) === hash && !isStandIn(each));
    return [name, escaped(password ?? standInFor(hash))] as const;
  });
  return { ...Object.fromEntries(passwords), ...directives };
}
