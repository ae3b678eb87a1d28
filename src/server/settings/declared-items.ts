/** Finds the items that a configuration names, in any of its sources. */
import { resolve } from 'node:path';
import { readRole, readUser, readUsers, UserLineError } from '../../acl/user-lines.ts';
import { byteText } from '../../base/text-file.ts';
import type { Config } from '../../config/config.ts';
import { groupWideNames } from '../../config/options.ts';
import { readSourceFile } from '../../config/source-file.ts';
import type { UserLine } from '../../config/user-lines.ts';
import { StartError } from '../../lifecycle/start-error.ts';
import { defaultPasswords, type Items, itemsOfUsers } from './items.ts';

/** `config` has to be as it was read. Throws if its users cannot be read. */
export function declaredItems(config: Config): Items {
  const { values } = config;
  const items = itemsOfUsers(userLinesIn(config));
  if (values['requirepass-file'] !== '' && values.aclfile === '') items.delete(defaultPasswords);
  for (const [name, text] of config.configGet(groupWideNames.filter((each) => config.givenNames.has(each)))) items.set(name, byteText(text));
  return items;
}

function userLinesIn({ values, userLines }: Config): string[] {
  const hasAllChannels = values['acl-pubsub-default'] === 'allchannels';
  if (values.aclfile !== '') {
    const path = resolve(values.dir, values.aclfile);
    const { users, roles, errors } = readUsers(path, readSourceFile(path), hasAllChannels);
    if (errors.length > 0) throw new UserLineError(errors.join('. '));
    return [...roles.values(), ...users.values()].map(({ line }) => line);
  }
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
