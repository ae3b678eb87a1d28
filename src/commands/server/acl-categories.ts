/** The ACL categories of a command: those its row names, and those that follow from its flags as in Redis. */
import { families } from '../../families/list.ts';
import type { CommandRow, FlagName } from '../table/command.ts';

/** All categories, in the order in which COMMAND INFO lists them. */
export const aclCategories: readonly string[] = [
  'keyspace', 'read', 'write', 'set', 'sortedset', 'list', 'hash', 'string', 'bitmap', 'hyperloglog', 'geo', 'stream',
  'pubsub', 'admin', 'fast', 'slow', 'blocking', 'dangerous', 'connection', 'transaction', 'scripting',
  ...families.flatMap(({ commands }) => commands.map(({ aclCategory }) => aclCategory)),
];

const implied: readonly (readonly [flag: FlagName, categories: readonly string[]])[] = [
  ['write', ['write']],
  ['readonly', ['read']],
  ['admin', ['admin', 'dangerous']],
  ['pubsub', ['pubsub']],
  ['blocking', ['blocking']],
];

/** Returns the categories of a command, without the leading '@'. */
export function aclCategoriesOf(row: CommandRow): string[] {
  const found = new Set<string>(row.acl);
  for (const [flag, categories] of implied) {
    // Of the search commands only those that read documents are in @read, and their rows say so.
    const reads = flag === 'readonly' && (found.has('scripting') || found.has('search'));
    if (row.flags.includes(flag) && !reads) for (const category of categories) found.add(category);
  }
  found.add(row.flags.includes('fast') ? 'fast' : 'slow');
  return aclCategories.filter((category) => found.has(category));
}
