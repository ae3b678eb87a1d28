/** The kind of user-password-file: for each user that is named, the file with its password, and perhaps one with a second password. */
import { quoteIfNeeded } from '../base/words.ts';
import { defineOption, type Option, OptionError, type Traits } from './option.ts';

export type PasswordFiles = readonly [user: string, ...paths: string[]];

/** Each line is about one user, and replaces an earlier one about the same. */
export function passwordFiles(traits: Traits<readonly PasswordFiles[]>): Option<readonly PasswordFiles[]> {
  return defineOption<readonly PasswordFiles[]>({
    fallback: [],
    domain: 'a user and one or two files',
    variadic: true,
    parse([user = '', ...paths], { current }) {
      if (user === '' && paths.length === 0) return [];
      if (paths.length === 0 || paths.length > 2) throw new OptionError('wrong number of arguments');
      if (user === 'default') throw new OptionError('the user default has requirepass-file for that');
      return [...current.filter(([other]) => other !== user), [user, ...paths]];
    },
    format: (value) => value.flat().join(' '),
    lines: (value) => (value.length === 0 ? [{ key: '', text: '""', isDefault: true }]
      : value.map((words) => ({ key: words[0], text: words.map(quoteIfNeeded).join(' '), isDefault: false }))),
    lineKey: ([user]) => user ?? '',
  }, traits);
}
