/** The options for groups and synchronous replication. */
import { int32Max, integer, oneOf, text, yesNo } from '../kinds.ts';
import { seeds } from '../seeds.ts';
import { atStart, groupWide } from './traits.ts';

export const memberCountMax = 7;

export const groupOptions = {
  group: seeds({
    denyLoading: true,
    check: ({ length }) => (length > memberCountMax ? `A group has at most ${memberCountMax} members` : undefined),
  }, 'member'),
  witness: yesNo(false, atStart),
  'group-name': text('mymaster', { ...groupWide, check: (name) => (/^[\w.-]+$/.test(name) ? undefined : 'A name has letters, digits, dots, hyphens and underscores only') }),
  'group-timeout': integer(1000, 100, 3_600_000, atStart),
  'group-settings': oneOf('auto', ['auto', 'yes', 'no']),
  'group-transient': yesNo(false),
  'group-present-as-primary': yesNo(false),
  'sync-replication': oneOf('auto', ['auto', 'yes', 'no'], atStart),
  'sync-eligible': yesNo(true),
  'min-sync-replicas': integer(0, 0, int32Max, groupWide),
};
