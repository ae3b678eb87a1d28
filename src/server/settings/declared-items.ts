/** Finds the items that a configuration names, in any of its sources. */
import { resolve } from 'node:path';
import { readRole, readUser, readUsers, UserLineError } from '../../acl/user-lines.ts';
import { byteText } from '../../base/text-file.ts';
import type { Config } from '../../config/config.ts';
import { type ConfigValues, groupWideNames } from '../../config/options.ts';
import { readSourceFile } from '../../config/source-file.ts';
import type { UserLine } from '../../config/user-lines.ts';
import { StartError } from '../../lifecycle/start-error.ts';
import { hashesOf, itemsOfUsers, passwordDirectives } from './items.ts';
import type { Files } from './resolve-settings.ts';

/** `config` has to be as it was read. Throws if its users cannot be read. */
export function readFiles(config: Config): Files {
  const { values, givenNames, secrets: { replaced, userPasswords } } = config;
  const written = itemsOfUsers(userLinesIn(config));
  const secrets = new Map<string, string>();
  for (const [name, text] of config.configGet(groupWideNames.filter((each) => givenNames.has(each)))) {
    written.set(name, byteText(replaced.get(name) ?? text));
    if (replaced.has(name) && passwordDirectives.includes(name)) secrets.set(name, byteText(text));
  }
  for (const [user, words] of userPasswords) secrets.set(`passwords ${byteText(user)}`, hashesOf(words.map(byteText)));
  return { written, secrets, hasAclFile: values.aclfile !== '' };
}

/** Returns the roles and users of the aclfile, or of `content`, as ACL LIST gives them. Throws UserLineError. */
export function aclFileLines(values: ConfigValues, content?: Uint8Array): string[] {
  const path = resolve(values.dir, values.aclfile);
  const hasAllChannels = values['acl-pubsub-default'] === 'allchannels';
  const { users, roles, errors } = readUsers(path, content ?? readSourceFile(path), hasAllChannels);
  if (errors.length > 0) throw new UserLineError(errors.join('. '));
  return [...roles.values(), ...users.values()].map(({ line }) => line);
}

function userLinesIn({ values, userLines }: Config): string[] {
  if (values.aclfile !== '') return aclFileLines(values);
  const hasAllChannels = values['acl-pubsub-default'] === 'allchannels';
  const linesOf = (wanted: string): UserLine[] => userLines.filter(({ kind }) => kind === wanted);
  const roles = new Map(linesOf('role').map((line) => [byteText(line.name), readUserLine(line, (words) => readRole(words, hasAllChannels))]));
  const users = linesOf('user').map((line) => readUserLine(line, (words) => readUser(words, hasAllChannels, roles)));
  return [...roles.values(), ...users].map(({ line }) => line);
}

/** Calls `read` with the words of a line. If they are wrong, the error names the user, the file and the line. */
export function readUserLine<T>({ kind, name, rules, place }: UserLine, read: (words: string[]) => T): T {
  try {
    return read([name, ...rules].map(byteText));
  } catch (error) {
    if (!(error instanceof UserLineError)) throw error;
    throw new StartError(`The ${kind} '${name}' at line ${place.lineNumber} of ${place.source} cannot be made: ${error.message}`, { cause: error });
  }
}
