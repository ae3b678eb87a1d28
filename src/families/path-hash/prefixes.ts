/** PHPREFIXES: the paths that a path begins with, those first that have most in common with it. */
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../../commands/call/call.ts';
import { wrongTypeEntry } from '../../commands/call/collection.ts';
import { CommandOptions } from '../../commands/call/options.ts';
import { replyValueOf } from '../../commands/hash/field.ts';
import { Part, replyAll } from '../../commands/hash/reply-all.ts';
import { findPathHash, readNumber } from './paths.ts';
import { pathHashesOf } from './type.ts';

/** What a call asks for. */
class Request {
  hasLengths = false;
  hasValues = false;
  /** The arguments that name fields; none if `firstField` is 0. */
  firstField = 0;
  endOfFields = 0;
  count = Infinity;
  bytesMost = Infinity;
  excludesSelf = false;

  begin(): this {
    this.hasLengths = false;
    this.hasValues = false;
    this.firstField = 0;
    this.count = Infinity;
    this.bytesMost = Infinity;
    this.excludesSelf = false;
    return this;
  }

  /** Returns the index of the last field. Argument `i` is their number. */
  takeFields(call: Call, i: number): number {
    if (this.hasValues) call.fail(errors.syntax);
    else if (readNumber(call, i) >= call.argc - i && !call.failed) call.fail(errors.syntax);
    if (call.failed) return i;
    this.firstField = i + 1;
    this.endOfFields = this.firstField + call.int(i);
    return this.endOfFields - 1;
  }
}

const inHand = new Request();
const options = new CommandOptions<Request>({ repeatable: false })
  .on('lengths', 0, (request) => { request.hasLengths = true; })
  .on('withvalues', 0, (request, call) => {
    if (request.firstField !== 0) call.fail(errors.syntax);
    request.hasValues = true;
  })
  .on('fields', 1, (request, call, i) => request.takeFields(call, i))
  .on('count', 1, (request, call, i) => { request.count = readNumber(call, i); })
  .on('maxpathlen', 1, (request, call, i) => { request.bytesMost = readNumber(call, i, 0); })
  .on('excludeself', 0, (request) => { request.excludesSelf = true; });

export function phprefixes(call: Call): void {
  if (!options.read(call, 3, inHand.begin())) return;
  const entry = findPathHash(call);
  if (entry === wrongTypeEntry) return;
  if (entry === 0) return call.reply.array(0);
  const pathHashes = pathHashesOf(call.keyspaceOf(1));
  const bytesMost = inHand.excludesSelf ? Math.min(inHand.bytesMost, call.length(2) - 1) : inHand.bytesMost;
  const deferred = call.reply.arrayDeferred();
  let count = 0;
  let node = pathHashes.longestPrefix(entry, call.bytes, call.offset(2), call.length(2));
  for (; node !== 0 && count < inHand.count; node = pathHashes.shorterPrefix(node)) {
    if (pathHashes.prefixBytes > bytesMost) continue;
    replyPrefix(call, node, pathHashes.prefixBytes, inHand);
    count++;
  }
  call.reply.closeArray(deferred, count);
}

/** Answers with a path, which is what the query begins with, and with what is asked for of its fields. */
function replyPrefix(call: Call, node: number, bytes: number, { hasLengths, hasValues, firstField, endOfFields }: Request): void {
  if (hasValues || firstField !== 0) call.reply.array(2);
  if (hasLengths) call.reply.integer(bytes);
  else call.reply.bulk(call.bytes, call.offset(2), bytes);
  if (hasValues) {
    replyAll(call, node, Part.both);
  } else if (firstField !== 0) {
    call.reply.array(endOfFields - firstField);
    for (let i = firstField; i < endOfFields; i++) replyValueOf(call, node, i);
  }
}
