/** The facts about arrays. */
import type { Family, FamilyRow } from '../family.ts';
import { Extent } from '../../commands/call/extent-kinds.ts';

const rows: Record<string, FamilyRow> = {
  arcount: {
    arity: 2, flags: ['readonly', 'fast'], keys: 'RO access',
    since: '8.8.0', summary: 'Returns the number of elements of an array.', syntax: 'ARCOUNT key', complexity: 'O(1)',
  },
  ardel: {
    arity: -3, flags: ['write', 'fast'], keys: 'RW delete',
    since: '8.8.0', summary: 'Removes elements of an array; with the last one goes the key.', syntax: 'ARDEL key index [index ...]',
    complexity: 'O(N) with N indexes',
  },
  ardelrange: {
    arity: -4, flags: ['write'], keys: 'RW delete', isWeighed: true,
    since: '8.8.0', summary: 'Removes the elements of an array in ranges; with the last one goes the key.',
    syntax: 'ARDELRANGE key start end [start end ...]', complexity: 'O(N) with N elements in the ranges',
  },
  arget: {
    arity: 3, flags: ['readonly', 'fast'], keys: 'RO access',
    since: '8.8.0', summary: 'Returns the element of an array at an index.', syntax: 'ARGET key index', complexity: 'O(1)',
  },
  argetrange: {
    arity: 4, flags: ['readonly'], keys: 'RO access', isWeighed: true,
    since: '8.8.0', summary: 'Returns the elements of an array in a range, with nil for gaps.', syntax: 'ARGETRANGE key start end',
    complexity: 'O(N) with N indexes in the range',
  },
  argrep: {
    arity: -6, flags: ['readonly'], keys: 'RO access', extent: Extent.all, isWeighed: true,
    since: '8.8.0', summary: 'Returns the indexes of the elements of an array whose text fits.',
    syntax: 'ARGREP key start end <EXACT string | MATCH string | GLOB pattern | RE pattern> ' +
      '[EXACT string MATCH string GLOB pattern RE pattern ...] ' +
      '[AND | OR | LIMIT limit | WITHVALUES | NOCASE [AND OR LIMIT limit WITHVALUES NOCASE ...]]',
    complexity: 'O(N) with N elements in the range',
  },
  arinfo: {
    arity: -2, flags: ['readonly'], keys: 'RO access', quickArgc: 3,
    since: '8.8.0', summary: 'Tells how an array is stored.', syntax: 'ARINFO key [FULL]', complexity: 'O(1)',
  },
  arinsert: {
    arity: -3, flags: ['write', 'denyoom', 'fast'], keys: 'RW update',
    since: '8.8.0', summary: 'Adds elements behind the last insertion into an array.', syntax: 'ARINSERT key value [value ...]',
    complexity: 'O(N) with N values',
  },
  arlastitems: {
    arity: -3, flags: ['readonly'], keys: 'RO access', extent: Extent.count,
    since: '8.8.0', summary: 'Returns the elements that were inserted last into an array.', syntax: 'ARLASTITEMS key count [REV]',
    complexity: 'O(N) with N elements',
  },
  arlen: {
    arity: 2, flags: ['readonly', 'fast'], keys: 'RO access',
    since: '8.8.0', summary: 'Returns the greatest index of an array plus 1.', syntax: 'ARLEN key', complexity: 'O(1)',
  },
  armget: {
    arity: -3, flags: ['readonly', 'fast'], keys: 'RO access',
    since: '8.8.0', summary: 'Returns the elements of an array at several indexes.', syntax: 'ARMGET key index [index ...]',
    complexity: 'O(N) with N indexes',
  },
  armset: {
    arity: -4, flags: ['write', 'denyoom', 'fast'], keys: 'RW update',
    since: '8.8.0', summary: 'Sets elements of an array at several indexes.', syntax: 'ARMSET key index value [index value ...]',
    complexity: 'O(N) with N values',
  },
  arnext: {
    arity: 2, flags: ['readonly', 'fast'], keys: 'RO access',
    since: '8.8.0', summary: 'Returns the index that ARINSERT uses next.', syntax: 'ARNEXT key', complexity: 'O(1)',
  },
  arop: {
    arity: -5, flags: ['readonly'], keys: 'RO access', isWeighed: true,
    since: '8.8.0', summary: 'Returns what an operation makes of the elements of an array in a range.',
    syntax: 'AROP key start end <SUM | MIN | MAX | AND | OR | XOR | MATCH value | USED>', complexity: 'O(N) with N elements in the range',
  },
  arring: {
    arity: -4, flags: ['write', 'denyoom'], keys: 'RW update', quickArgc: 32, isWeighed: true,
    since: '8.8.0', summary: 'Adds elements to an array that keeps only so many: the oldest are written over.',
    syntax: 'ARRING key size value [value ...]', complexity: 'O(N) with N values, or with N elements when the size changes',
  },
  arscan: {
    arity: -4, flags: ['readonly'], keys: 'RO access', isWeighed: true,
    since: '8.8.0', summary: 'Returns the elements of an array in a range with their indexes.', syntax: 'ARSCAN key start end [LIMIT limit]',
    complexity: 'O(N) with N elements in the range',
  },
  arseek: {
    arity: 3, flags: ['write', 'fast'], keys: 'RW update',
    since: '8.8.0', summary: 'Sets the index that ARINSERT and ARRING use next.', syntax: 'ARSEEK key index', complexity: 'O(1)',
  },
  arset: {
    arity: -4, flags: ['write', 'denyoom', 'fast'], keys: 'RW update',
    since: '8.8.0', summary: 'Sets elements of an array from an index on.', syntax: 'ARSET key index value [value ...]',
    complexity: 'O(N) with N values',
  },
};

export const array: Family = {
  name: 'array',
  types: [{ name: 'array', rdbType: 28, digestType: 7 }],
  commands: [{ aclCategory: 'array', group: 'array', rows }],
  events: { letter: 'a', names: ['ardel', 'ardelrange', 'arinsert', 'armset', 'arring', 'arseek', 'arset'] },
};
