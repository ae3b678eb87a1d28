/** The facts about path hashes. */
import type { Family, FamilyRow } from '../family.ts';
import { Extent } from '../../commands/call/extent-kinds.ts';

const rows: Record<string, FamilyRow> = {
  phdel: {
    arity: -3, flags: ['write'], keys: 'RW access delete', extent: Extent.all,
    since: '9.2.0', summary: 'Removes fields of a path in a path hash, or all of them; with the last path goes the key.',
    syntax: 'PHDEL key path [field [field ...]]', complexity: 'O(L + N) with a path of L bytes and N fields to remove',
  },
  phget: {
    arity: -4, flags: ['readonly', 'fast'], keys: 'RO access',
    since: '9.2.0', summary: 'Returns the values of fields of a path in a path hash.', syntax: 'PHGET key path field [field ...]',
    complexity: 'O(L + N) with a path of L bytes and N fields asked for',
  },
  phgetall: {
    arity: 3, flags: ['readonly'], keys: 'RO access', extent: Extent.all,
    since: '9.2.0', summary: 'Returns all fields of a path in a path hash with their values.', syntax: 'PHGETALL key path',
    complexity: 'O(L + N) with a path of L bytes and N fields', tips: ['nondeterministic_output_order'],
  },
  phmget: {
    arity: -6, flags: ['readonly', 'fast'], keys: 'RO access',
    since: '9.2.0', summary: 'Returns the values of fields of several paths in a path hash.',
    syntax: 'PHMGET key path FIELDS numfields field [field ...] [path FIELDS numfields field [field ...] ...]',
    complexity: 'O(L + N) with L bytes of paths and N fields asked for',
  },
  phmset: {
    arity: -7, flags: ['write', 'denyoom', 'fast'], keys: 'RW update',
    since: '9.2.0', summary: 'Sets fields of several paths in a path hash.',
    syntax: 'PHMSET key path FIELDS numfields field value [field value ...] [path FIELDS numfields field value [field value ...] ...]',
    complexity: 'O(L + N) with L bytes of paths and N fields',
  },
  phpathcount: {
    arity: -2, flags: ['readonly'], keys: 'RO access', extent: Extent.all,
    since: '9.2.0', summary: 'Tells how many paths a path hash has, or how many that begin alike.', syntax: 'PHPATHCOUNT key [PREFIX prefix]',
    complexity: 'O(1) for all paths, otherwise O(L + N) with a prefix of L bytes and N paths',
  },
  phpathdel: {
    arity: -3, flags: ['write'], keys: 'RW delete', extent: Extent.all,
    since: '9.2.0', summary: 'Removes a path from a path hash, or all that begin with it; with the last path goes the key.',
    syntax: 'PHPATHDEL key path [WITHSUBPATHS]', complexity: 'O(L + N) with a path of L bytes, and N paths and fields to remove',
  },
  phpathexists: {
    arity: 3, flags: ['readonly', 'fast'], keys: 'RO access',
    since: '9.2.0', summary: 'Tells whether a path hash has a path.', syntax: 'PHPATHEXISTS key path', complexity: 'O(L) with a path of L bytes',
  },
  phpathscan: {
    arity: -3, flags: ['readonly'], keys: 'RO access', extent: Extent.counted,
    since: '9.2.0', summary: 'Walks through the paths of a path hash in the order of their bytes.',
    syntax: 'PHPATHSCAN key cursor [PREFIX prefix] [COUNT count]', complexity: 'O(L + N) with a cursor of L bytes and N paths returned',
  },
  phprefixes: {
    arity: -3, flags: ['readonly'], keys: 'RO access', extent: Extent.all,
    since: '9.2.0', summary: 'Returns the paths of a path hash that a path begins with, the longest first.',
    syntax: 'PHPREFIXES key query [LENGTHS] [WITHVALUES | FIELDS numfields field [field ...]] [COUNT count] [MAXPATHLEN max-path-bytes] ' +
      '[EXCLUDESELF]',
    complexity: 'O(L + N) with a path of L bytes and N elements returned',
  },
  phscan: {
    arity: -4, flags: ['readonly'], keys: 'RO access', extent: Extent.all,
    since: '9.2.0', summary: 'Walks through the fields of a path in a path hash.', syntax: 'PHSCAN key path cursor [MATCH pattern] [COUNT count]',
    complexity: 'O(L + N) with a path of L bytes and N fields to look at in this call', tips: ['nondeterministic_output'],
  },
  phset: {
    arity: -7, flags: ['write', 'denyoom', 'fast'], keys: 'RW update',
    since: '9.2.0', summary: 'Sets fields of a path in a path hash.',
    syntax: 'PHSET key path [FNX | FXX] FIELDS numfields field value [field value ...]',
    complexity: 'O(L + N) with a path of L bytes and N fields',
  },
};

export const pathHash: Family = {
  name: 'path-hash',
  // Valkey's type 23, with the offset of persistence/rdb/rdb-types.ts.
  types: [{ name: 'pathhash', rdbType: 0x100 + 23, digestType: 9 }],
  commands: [{ aclCategory: 'pathhash', group: 'pathhash', rows }],
  events: { letter: 'p', names: ['phdel', 'phmset', 'phpathdel', 'phset'] },
};
