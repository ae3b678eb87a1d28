/** Finds the items that a configuration names, in any of its sources. */
import { resolve } from 'node:path';
import { readRole, readUser, readUsers, UserLineError } from '../../acl/user-lines.ts';
import { byteText } from '../../base/text-file.ts';
import type { Config } from '../../config/config.ts';
import { groupWideNames } from '../../config/options.ts';
import { readSourceFile } from '../../config/source-file.ts';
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
  const wordsOf = (wanted: string): string[][] => userLines.filter(({ kind }) => kind === wanted).map(({ name, rules }) => [name, ...rules].map(byteText));
  const roles = new Map(wordsOf('role').map((words) => [words[0]!, readRole(words, hasAllChannels)]));
  return [...roles.values(), ...wordsOf('user').map((words) => readUser(words, hasAllChannels, roles))].map(({ line }) => line);
}
