/** The facts about vector sets. */
import { Extent } from '../../commands/call/extent-kinds.ts';
import type { Family, FamilyRow } from '../family.ts';

const rows: Record<string, FamilyRow> = {
  vadd: {
    arity: -5, flags: ['write', 'denyoom'], keys: 'RW update', extent: Extent.all, isWeighed: true,
    since: '8.0.0', summary: 'Adds an element with its vector to a vector set, or gives it another vector; creates the key if need be.',
    syntax: 'VADD key [REDUCE dim] <FP32 | VALUES> vector element [CAS] [NOQUANT | BIN | Q8] [EF build-exploration-factor] [SETATTR attributes] [M numlinks]',
    complexity: 'O(log(N)) with N elements of the vector set',
    argumentTypes: { vector: 'string', attributes: 'string' },
    mayTakeLong: true,
  },
  vcard: {
    arity: 2, flags: ['readonly', 'fast'], keys: 'RO access',
    since: '8.0.0', summary: 'Counts the elements of a vector set.', syntax: 'VCARD key',
  },
  vdim: {
    arity: 2, flags: ['readonly', 'fast'], keys: 'RO access',
    since: '8.0.0', summary: 'Returns the number of components that the vectors of a vector set have.', syntax: 'VDIM key',
  },
  vemb: {
    arity: -3, flags: ['readonly', 'fast'], keys: 'RO access', quickArgc: 0, isWeighed: true,
    since: '8.0.0', summary: 'Returns the vector of an element, as exactly as the vector set keeps it.', syntax: 'VEMB key element [RAW]',
    complexity: 'O(N) with N components of the vector',
  },
  vgetattr: {
    arity: 3, flags: ['readonly', 'fast'], keys: 'RO access',
    since: '8.0.0', summary: 'Returns the attribute of an element.', syntax: 'VGETATTR key element',
  },
  vinfo: {
    arity: 2, flags: ['readonly', 'fast'], keys: 'RO access',
    since: '8.0.0', summary: 'Tells how a vector set is made.', syntax: 'VINFO key',
  },
  vismember: {
    arity: 3, flags: ['readonly'], keys: 'RO access', quickArgc: 3,
    since: '8.2.0', summary: 'Tells whether a vector set has an element.', syntax: 'VISMEMBER key element',
  },
  vlinks: {
    arity: -3, flags: ['readonly', 'fast'], keys: 'RO access', quickArgc: 0, extent: Extent.all,
    since: '8.0.0', summary: 'Returns the elements to which an element is linked, layer by layer from the highest.', syntax: 'VLINKS key element [WITHSCORES]',
  },
  vrandmember: {
    arity: -2, flags: ['readonly'], keys: 'RO access', extent: Extent.count,
    since: '8.0.0', summary: 'Returns elements of a vector set by chance.', syntax: 'VRANDMEMBER key [count]',
    complexity: 'O(N) with N elements to return',
  },
  vrange: {
    arity: -4, flags: ['readonly'], keys: 'RO access', extent: Extent.all,
    since: '8.4.0', summary: 'Returns the elements of a vector set whose names are in a range.', syntax: 'VRANGE key start end [count]',
    complexity: 'O(log(N)+M) with N elements of the vector set and M to return',
    argumentTypes: { start: 'string', end: 'string' },
  },
  vrem: {
    arity: 3, flags: ['write'], keys: 'RW delete', extent: Extent.all, isWeighed: true,
    since: '8.0.0', summary: 'Removes an element from a vector set; with the last one goes the key.', syntax: 'VREM key element',
    complexity: 'O(log(N)) with N elements of the vector set',
  },
  vsetattr: {
    arity: 4, flags: ['write', 'fast'], keys: 'RW update',
    since: '8.0.0', summary: 'Gives an element an attribute, a JSON object that VSIM can filter by. An empty one removes it.', syntax: 'VSETATTR key element json',
    argumentTypes: { json: 'string' },
  },
  vsim: {
    arity: -4, flags: ['readonly'], keys: 'RO access', extent: Extent.all, isWeighed: true,
    since: '8.0.0', summary: 'Returns the elements of a vector set that are most like a vector or an element.',
    syntax: 'VSIM key <ELE | FP32 | VALUES> vector_or_element [WITHSCORES] [WITHATTRIBS] [COUNT count] [EPSILON max_distance] '
      + '[EF search-exploration-factor] [FILTER expression] [FILTER-EF max-filtering-effort] [TRUTH] [NOTHREAD]',
    complexity: 'O(log(N)) with N elements of the vector set',
    argumentTypes: { vector_or_element: 'string', expression: 'string', max_distance: 'double' },
    mayTakeLong: true,
  },
};

export const vectorSet: Family = {
  name: 'vector-set',
  module: { name: 'vectorset', version: 1, files: ['vset', 'vectorset'] },
  types: [{ name: 'vectorset', versions: { written: 0, oldest: 0, newest: 0 } }],
  commands: [{ aclCategory: 'vectorset', group: 'module', rows }],
};
