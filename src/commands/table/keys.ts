/**
 * The one key extractor: a command's keys by its row's key specifications. Routing, ACL, COMMAND
 * GETKEYS and tracking all ask here.
 */
import { assert } from '../../base/assert.ts';
import { equalsIgnoreCase, parseInteger, wordBytes } from '../../protocol/ascii.ts';
import { Request } from '../../protocol/request.ts';
import type { KeyLocation, KeySpec } from './command.ts';
import { execId, firstKeyOf, rows, singleKeyOf } from './table.ts';
import { nextPart, partWord, planWord, replyId } from '../transactions/plan.ts';

/** Positions of a command's key arguments, and the specification that found each. */
export class KeyList {
  length = 0;
  /**
   * Whether the handler will answer with an error: a count of keys is none or too large, or keys and what belongs to them do not
   * come out even.
   */
  isUnsound = false;
  #positions = new Int32Array(64);
  #specs = new Uint8Array(64);

  /** The argument index of key `i`. */
  at(i: number): number {
    return this.#positions[i]!;
  }

  specOf(i: number): number {
    return this.#specs[i]!;
  }

  push(position: number, spec: number): void {
    if (this.length === this.#positions.length) this.#grow();
    this.#positions[this.length] = position;
    this.#specs[this.length++] = spec;
  }

  #grow(): void {
    const positions = new Int32Array(this.length * 2);
    const specs = new Uint8Array(this.length * 2);
    positions.set(this.#positions);
    specs.set(this.#specs);
    this.#positions = positions;
    this.#specs = specs;
  }
}

/** Most commands have one plain range of keys. Its step is 0 for all others. */
const ranges = rows.map(({ keys, locateKeys }, id) => {
  if (keys.length !== 1 || locateKeys !== undefined || firstKeyOf[id] === 0) return undefined;
  const { find, flags } = keys[0]!;
  return 'lastKey' in find && find.limit <= 1 && !flags.includes('not_key') ? find : undefined;
});
const stepOf = Uint8Array.from(ranges, (range) => range?.step ?? 0);
const lastKeyOf = Int8Array.from(ranges, (range) => range?.lastKey ?? 0);

/** Others, such as scripts, have a count right before their keys. This is its argument; 0 for all others. */
const countAtOf = Uint8Array.from(rows, ({ keys, locateKeys }) => {
  if (keys.length !== 1 || locateKeys !== undefined) return 0;
  const { begin, find, flags } = keys[0]!;
  const isPlain = 'keyNumIndex' in find && find.keyNumIndex === 0 && find.firstKey === 1 && find.step === 1;
  return isPlain && 'index' in begin && !flags.includes('not_key') ? begin.index : 0;
});

const plainCount = { keyNumIndex: 0, firstKey: 1, step: 1 };
const keywords = new Map<string, Uint8Array>();
/** A command that EXEC carries, and its keys. */
const part = new Request();
const keysOfPart = new KeyList();

/**
 * Collects the keys of a command, whose name (and subcommand) are among its arguments. False if the arguments make no sense
 * for a specification (a key count that is no number or too large): the handler will answer with an error.
 */
export function findKeys(request: Request, out: KeyList): boolean {
  out.length = 0;
  out.isUnsound = false;
  if (stepOf[request.id] !== 0) return findInRange(request, out);
  const countAt = countAtOf[request.id]!;
  if (countAt !== 0) return countAt < request.argc && findCounted(request, countAt, plainCount, 0, out);
  if (request.id === execId) return request.argc > 1 && findCarriedKeys(request, out);
  const row = rows[request.id]!;
  if (row.locateKeys !== undefined) return pushLocated(row.locateKeys(request), out);
  for (let spec = 0; spec < row.keys.length; spec++) {
    if (!findBySpec(row.keys[spec]!, spec, request, out)) return false;
  }
  return true;
}

function findInRange({ id, argc }: Request, out: KeyList): boolean {
  const last = lastKeyOf[id]! < 0 ? argc + lastKeyOf[id]! : firstKeyOf[id]! + lastKeyOf[id]!;
  if (firstKeyOf[id]! >= argc) return false;
  for (let i = firstKeyOf[id]!; i <= last; i += stepOf[id]!) out.push(i, 0);
  return last < argc;
}

/** The keys of all commands that EXEC carries. */
function findCarriedKeys({ bytes, at, args, argc }: Request, out: KeyList): boolean {
  part.bytes = bytes;
  part.at = at;
  for (let word: number = planWord.firstCommand; word < argc * 2; word = nextPart(args, word)) {
    part.id = args[word]!;
    if (part.id === replyId) continue;
    const first = word + partWord.args;
    if (singleKeyOf[part.id] !== 0) {
      out.push(first / 2 + singleKeyOf[part.id]!, 0);
      continue;
    }
    part.args = args.subarray(first);
    part.argc = args[word + partWord.argc]!;
    findKeys(part, keysOfPart);
    for (let key = 0; key < keysOfPart.length; key++) out.push(first / 2 + keysOfPart.at(key), keysOfPart.specOf(key));
  }
  part.release();
  return true;
}

function pushLocated({ first, count, spec }: KeyLocation, out: KeyList): boolean {
  for (let i = 0; i < count; i++) out.push(first + i, spec);
  return count > 0;
}

function findBySpec(spec: KeySpec, number: number, request: Request, out: KeyList): boolean {
  const { argc } = request;
  if (spec.flags.includes('not_key')) return true;
  if ('unknown' in spec.begin) {
    const at = spec.begin.locate?.(request) ?? 0;
    if (at > 0) out.push(at, number);
    return true;
  }
  const first = beginOf(spec, request);
  if (first <= 0 || first >= argc) return first < 0 || 'keyword' in spec.begin;
  const { find } = spec;
  assert(!('unknown' in find), 'a specification is known or unknown as a whole');
  if ('lastKey' in find) {
    const last = lastOf(find, first, argc);
    if (find.limit > 1 && (argc - first) % find.limit !== 0) out.isUnsound = true;
    for (let i = first; i <= last; i += find.step) out.push(i, number);
    if (find.lastKey === 0 && spec.flags.includes('incomplete')) pushRepeated(spec, number, first, request, out);
    return last < argc;
  }
  return findCounted(request, first, find, number, out);
}

function findCounted(request: Request, first: number, find: typeof plainCount, spec: number, out: KeyList): boolean {
  const { argc } = request;
  const { step } = find;
  const at = first + find.keyNumIndex;
  const start = first + find.firstKey;
  out.isUnsound = true;
  if (at >= argc) return false;
  const count = parseInteger(request.bytes, request.offset(at), request.length(at));
  if (!(count > 0) || start + (count - 1) * step >= argc) return false;
  out.isUnsound = false;
  for (let i = 0; i < count; i++) out.push(start + i * step, spec);
  return true;
}

/** Adds an optional key that is named again. The last one counts when the command is executed, so all are its keys. */
function pushRepeated({ begin, find, flags }: KeySpec, number: number, first: number, request: Request, out: KeyList): void {
  if (!('keyword' in begin)) return;
  for (let at = first; at > 0 && at < request.argc;) {
    at = beginOf({ begin: { keyword: begin.keyword, startFrom: at }, find, flags }, request);
    if (at > 0 && at < request.argc) out.push(at, number);
  }
}

/** Returns the argument index at which a specification begins, or -1 if its optional keyword is absent. */
function beginOf(spec: KeySpec, request: Request): number {
  if ('index' in spec.begin) return spec.begin.index;
  assert('keyword' in spec.begin, 'what is unknown has been looked for already');
  const { keyword, startFrom } = spec.begin;
  let word = keywords.get(keyword);
  if (word === undefined) {
    word = wordBytes(keyword.toLowerCase());
    keywords.set(keyword, word);
  }
  const { argc } = request;
  const step = startFrom > 0 ? 1 : -1;
  for (let i = startFrom > 0 ? startFrom : argc + startFrom; i > 0 && i < argc - 1; i += step) {
    if (equalsIgnoreCase(request.bytes, request.offset(i), request.length(i), word)) return i + 1;
  }
  return -1;
}

/**
 * Returns the argument index of the last key. `lastKey` counts from the first key, or below zero from the end, where `limit` n
 * leaves 1/n of the arguments.
 */
function lastOf(find: { readonly lastKey: number; readonly limit: number }, first: number, argc: number): number {
  if (find.lastKey >= 0) return first + find.lastKey;
  if (find.lastKey === -1 && find.limit > 1) return first + Math.floor((argc - first) / find.limit) - 1;
  return argc + find.lastKey;
}
