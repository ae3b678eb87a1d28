/** JSON documents: the type and the commands of Redis's JSON module. */
import { Extent } from '../../commands/call/extent-kinds.ts';
import { allKeys, keysBeforeTimeout } from '../../commands/table/key-specs.ts';
import type { CallArguments, Family, FamilyRow } from '../family.ts';

/** An element of a node takes about so many bytes beside its text, with the room into which the node grows. */
export const bytesPerSlot = 24;
/** The elements of shorter arguments are not counted. */
const countedBytesMin = 64 * 1024;
const comma = 0x2c;

/** Returns the memory for the parsed copy of the arguments, and for their elements. */
function addedBytes(call: CallArguments): number {
  let commaCount = 0;
  for (let i = 2; i < call.argc; i++) {
    if (call.length(i) < countedBytesMin) continue;
    for (let at = call.offset(i), end = at + call.length(i); at < end; at++) if (call.bytes[at] === comma) commaCount++;
  }
  return call.spanBytes + commaCount * bytesPerSlot;
}

/** A path may select all of a document, so the size of that and the kind of path decide whether a command is short (weights.ts). */
const ofDocument = { since: '1.0.0', complexity: 'O(N) where N is the size of what the path visits', extent: Extent.bytes, isWeighed: true } as const;
const reads = { ...ofDocument, flags: ['readonly'], keys: 'RO access' } as const;
const changes = { ...ofDocument, flags: ['write'], keys: 'RW access update' } as const;
const adds = { ...changes, flags: ['write', 'denyoom'], addedBytes } as const;
const removes = { ...changes, keys: 'RW delete' } as const;

const rows: Record<string, FamilyRow> = {
  'json.set': {
    ...adds, arity: -4, keys: 'RW update', summary: 'Sets the values at a path.',
    syntax: 'JSON.SET key path value [NX | XX] [FPHA <FP16 | BF16 | FP32 | FP64>]',
  },
  'json.mset': {
    arity: -4, flags: ['write', 'denyoom'], keys: allKeys('RW update', 3), since: '2.6.0', complexity: ofDocument.complexity,
    isWeighed: true, addedBytes,
    summary: 'Sets values in one or more documents, atomically.', syntax: 'JSON.MSET key path value [key path value ...]',
  },
  'json.merge': { ...adds, arity: -4, keys: 'RW update', since: '2.6.0', summary: 'Applies a merge patch to the values at a path.', syntax: 'JSON.MERGE key path value' },
  'json.get': {
    ...reads, arity: -2, summary: 'Returns the values at one or more paths as JSON.',
    syntax: 'JSON.GET key [INDENT indent] [NEWLINE newline] [SPACE space] [path [path ...]]',
  },
  'json.mget': {
    arity: -3, flags: ['readonly'], keys: keysBeforeTimeout('RO access'), since: '1.0.0', complexity: ofDocument.complexity, isWeighed: true,
    summary: 'Returns the values at a path in one or more documents.', syntax: 'JSON.MGET key [key ...] path',
  },
  'json.del': { ...removes, arity: -2, summary: 'Deletes the values at a path.', syntax: 'JSON.DEL key [path]' },
  'json.forget': { ...removes, arity: -2, summary: 'Deletes the values at a path.', syntax: 'JSON.FORGET key [path]' },
  'json.clear': { ...changes, arity: -2, since: '2.0.0', summary: 'Empties the containers at a path and sets numbers to 0.', syntax: 'JSON.CLEAR key [path]' },
  'json.type': { ...reads, arity: -2, summary: 'Returns the types of the values at a path.', syntax: 'JSON.TYPE key [path]' },
  'json.resp': { ...reads, arity: -2, summary: 'Returns the values at a path as nested replies.', syntax: 'JSON.RESP key [path]' },
  'json.toggle': { ...changes, arity: 3, since: '2.0.0', summary: 'Inverts the booleans at a path.', syntax: 'JSON.TOGGLE key path' },
  'json.numincrby': { ...changes, arity: 4, summary: 'Adds to the numbers at a path.', syntax: 'JSON.NUMINCRBY key path value' },
  'json.nummultby': { ...changes, arity: 4, summary: 'Multiplies the numbers at a path.', syntax: 'JSON.NUMMULTBY key path value' },
  'json.numpowby': { ...changes, arity: 4, summary: 'Raises the numbers at a path to a power.', syntax: 'JSON.NUMPOWBY key path value' },
  'json.strappend': { ...adds, arity: -3, summary: 'Appends to the strings at a path.', syntax: 'JSON.STRAPPEND key [path] value' },
  'json.strlen': { ...reads, arity: -2, summary: 'Returns the lengths of the strings at a path.', syntax: 'JSON.STRLEN key [path]' },
  'json.arrappend': { ...adds, arity: -4, summary: 'Appends values to the arrays at a path.', syntax: 'JSON.ARRAPPEND key path value [value ...]' },
  'json.arrinsert': { ...adds, arity: -5, summary: 'Inserts values into the arrays at a path.', syntax: 'JSON.ARRINSERT key path index value [value ...]' },
  'json.arrindex': { ...reads, arity: -4, summary: 'Finds a value in the arrays at a path.', syntax: 'JSON.ARRINDEX key path value [start [stop]]' },
  'json.arrlen': { ...reads, arity: -2, summary: 'Returns the lengths of the arrays at a path.', syntax: 'JSON.ARRLEN key [path]' },
  'json.arrpop': { ...changes, arity: -2, summary: 'Removes and returns an element of the arrays at a path.', syntax: 'JSON.ARRPOP key [path [index]]' },
  'json.arrtrim': { ...changes, arity: 5, summary: 'Keeps only a range of the arrays at a path.', syntax: 'JSON.ARRTRIM key path start stop' },
  'json.objkeys': { ...reads, arity: -2, summary: 'Returns the names in the objects at a path.', syntax: 'JSON.OBJKEYS key [path]' },
  'json.objlen': { ...reads, arity: -2, summary: 'Returns the numbers of members of the objects at a path.', syntax: 'JSON.OBJLEN key [path]' },
  'json.debug': {
    arity: -2, flags: ['readonly'], since: '1.0.0', complexity: ofDocument.complexity,
    keys: [{ begin: { keyword: 'MEMORY', startFrom: 1 }, find: { lastKey: 0, step: 1, limit: 0 }, flags: ['RO'] }],
    summary: 'Returns the bytes that the values at a path take.', syntax: 'JSON.DEBUG <HELP | MEMORY key [path]>',
  },
};

export const json: Family = {
  name: 'json',
  module: { name: 'ReJSON', version: 80800, files: ['rejson', 'librejson', 'libjson'] },
  types: [{ name: 'ReJSON-RL', versions: { written: 3, oldest: 0, newest: 4 } }],
  commands: [{ aclCategory: 'json', group: 'json', rows }],
  directives: [{ name: 'json-auto-create-deep-paths', kind: 'choice', usual: 'no', choices: ['no', 'yes'], isFixed: true }],
  events: {
    letter: 'd',
    names: Object.keys(rows).filter((name) => rows[name]!.flags.includes('write') && name !== 'json.forget'),
  },
};
