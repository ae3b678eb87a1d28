/** PHSCAN, which scans the fields of a path as HSCAN does, and PHPATHSCAN, whose cursor is the last path that was returned. */
import { invalidCursor } from '../../protocol/errors.ts';
import { foreignPathCursor } from './errors.ts';
import type { Call } from '../../commands/call/call.ts';
import { wrongTypeEntry } from '../../commands/call/collection.ts';
import { CommandOptions } from '../../commands/call/options.ts';
import { isStar, readCursor } from '../../commands/call/scan-arguments.ts';
import { type FieldScan, replyNothing, scanFields } from '../../commands/hash/scan.ts';
import { findPath, findPathHash, readNumber } from './paths.ts';
import { pathHashesOf } from './type.ts';

const defaultCount = 10;

class Request implements FieldScan {
  readonly hasValues = true;
  count = defaultCount;
  match = 0;
  /** Argument index of the prefix; 0 for none. */
  prefix = 0;

  begin(): this {
    this.count = defaultCount;
    this.match = 0;
    this.prefix = 0;
    return this;
  }
}

const inHand = new Request();
const fieldOptions = new CommandOptions<Request>({ repeatable: false })
  .on('match', 1, (request, call, i) => { request.match = isStar(call, i) ? 0 : i; })
  .on('count', 1, takeCount);
const pathOptions = new CommandOptions<Request>({ repeatable: false })
  .on('prefix', 1, (request, _, i) => { request.prefix = i; })
  .on('count', 1, takeCount);

export function phscan(call: Call): void {
  const cursor = readCursor(call, 3);
  if (cursor === undefined || !fieldOptions.read(call, 4, inHand.begin())) return;
  const entry = findPathHash(call);
  if (entry === wrongTypeEntry) return;
  const node = findPath(call, entry, 2);
  if (node === 0) replyNothing(call);
  else scanFields(call, node, cursor, inHand);
}

export function phpathscan(call: Call): void {
  if (!pathOptions.read(call, 3, inHand.begin())) return;
  const last = readLastPath(call, 2);
  if (call.failed) return;
  const prefix = inHand.prefix === 0 ? '' : call.latin1(inHand.prefix);
  if (last !== undefined && last.toString('latin1', 0, prefix.length) !== prefix) return call.fail(foreignPathCursor);
  const entry = findPathHash(call);
  if (entry === wrongTypeEntry) return;
  if (entry === 0) replyNothing(call);
  else scanPaths(call, entry, last, inHand);
}

function takeCount(request: Request, call: Call, i: number): void {
  request.count = readNumber(call, i);
}

/** Returns the path in the cursor that argument `i` is, or undefined for the beginning and after an error reply. */
function readLastPath(call: Call, i: number): Buffer | undefined {
  const cursor = call.latin1(i);
  if (cursor === '0') return undefined;
  if (cursor.length % 2 === 0 && /^1:[\da-f]*$/i.test(cursor)) return Buffer.from(cursor.slice(2), 'hex');
  call.fail(invalidCursor);
  return undefined;
}

function scanPaths(call: Call, entry: number, last: Buffer | undefined, { count, prefix }: Request): void {
  const pathHashes = pathHashesOf(call.keyspaceOf(1));
  const top = prefix === 0 ? pathHashes.rootOf(entry) : pathHashes.below(entry, call.bytes, call.offset(prefix), call.length(prefix));
  if (top === 0) return replyNothing(call);
  const paths: Uint8Array[] = [];
  let node = last === undefined ? pathHashes.first(top) : pathHashes.behind(entry, top, last, 0, last.length);
  for (; node !== 0 && paths.length < count; node = pathHashes.next(node, top)) paths.push(pathHashes.pathOf(node));
  call.reply.array(2);
  call.reply.bulkLatin1(node === 0 ? '0' : `1:${Buffer.from(paths.at(-1)!).toString('hex')}`);
  call.reply.array(paths.length);
  for (const path of paths) call.reply.bulk(path, 0, path.length);
}
