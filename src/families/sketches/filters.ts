/**
 * What the commands of Bloom and Cuckoo filters share: the effects of insertions, and the chunks of SCANDUMP and LOADCHUNK.
 *
 * The chunk with cursor 1 is a header. The others are pieces of the layers' bytes, none across two layers, and a piece's cursor is
 * 1 + the number of bytes of all layers up to its end.
 */
import { copyBytes } from '../../base/copy-bytes.ts';
import type { Call } from '../../commands/call/call.ts';
import { beginEffect, noteChange } from '../../commands/log-change.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { changeMark } from '../../keyspace/change-mark.ts';
import { BadFormatError, expectFormat } from '../../persistence/rdb/bad-format.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import { failArity, logArguments } from './calls.ts';
import * as errors from './errors.ts';
import { Outcome } from './outcome.ts';
import type { SketchKind } from './sketch-kind.ts';

export const headerCursor = 1;
const maxChunkBytes = 16 * 2 ** 20;
const itemsWord = wordBytes('items');

/** Whether argument `i`, which ends the options of an INSERT, is ITEMS with items behind it. If not, the call fails. */
export function beginsItems(call: Call, i: number): boolean {
  if (i === 0) return false;
  if (i >= call.argc - 1) failArity(call);
  else if (!call.is(i, itemsWord)) call.fail(errors.filter.unknownOption);
  return !call.failed;
}

/** Logs a new filter as its header, which has all that directives have decided. `name` is the type's LOADCHUNK. */
export function logHeader(call: Call, name: string, header: Uint8Array): void {
  noteChange(call, 1, KeyEvent.unnamed);
  beginEffect(call, 1, name, 3);
  call.effects.integer(headerCursor);
  call.effects.bytes(header, 0, header.length);
}

/** Logs those items from argument `first` on that were added. `name` is the type's INSERT. */
export function logAdded(call: Call, name: string, first: number, outcomes: readonly number[]): void {
  let count = 0;
  for (let i = 0; i < outcomes.length; i++) count += Number(outcomes[i] === Outcome.added);
  if (count === 0) return;
  noteChange(call, 1, KeyEvent.unnamed);
  const { effects } = call;
  if (!effects.enabled) return;
  beginEffect(call, 1, name, 2 + count);
  effects.text('ITEMS');
  for (let i = 0; i < outcomes.length; i++) {
    if (outcomes[i] === Outcome.added) effects.bytes(call.bytes, call.offset(first + i), call.length(first + i));
  }
}

export function replyChunk({ reply }: Call, cursor: number, chunk: Uint8Array | undefined): void {
  reply.array(2);
  reply.integer(cursor);
  if (chunk === undefined) reply.nil();
  else reply.bulk(chunk, 0, chunk.length);
}

/** Returns the piece that follows the one with `cursor`, or undefined if there is none. */
export function pieceAfter(kind: SketchKind, entry: number, cursor: number): Uint8Array | undefined {
  return restOfLayer(kind, entry, cursor - headerCursor)?.subarray(0, maxChunkBytes);
}

/** Returns the rest of the layer in which the piece of a LOADCHUNK begins, or undefined if that is in none. */
export function targetOfPiece(call: Call, kind: SketchKind, entry: number): Uint8Array | undefined {
  return restOfLayer(kind, entry, call.int(2) - headerCursor - call.length(3));
}

/** Copies the piece of a LOADCHUNK to its target, logs that and replies. */
export function storePiece(call: Call, name: string, target: Uint8Array): void {
  changeMark.isSet = true;
  copyBytes(target, 0, call.bytes, call.offset(3), call.length(3));
  logArguments(call, name);
  call.reply.ok();
}

/** Returns what `parse` makes of the header in a LOADCHUNK. If it throws BadFormatError, the call fails with `error`. */
export function parseHeader<Header>(call: Call, parse: (header: Buffer) => Header, error: string): Header | undefined {
  try {
    return parse(Buffer.from(call.bytes.buffer, call.bytes.byteOffset + call.offset(3), call.length(3)));
  } catch (thrown) {
    if (!(thrown instanceof BadFormatError)) throw thrown;
    call.fail(error);
    return undefined;
  }
}

/** Reads a uint64 of a header. Throws BadFormatError if it is no safe integer. */
export function readCount(header: Buffer, at: number): number {
  const count = Number(header.readBigUInt64LE(at));
  expectFormat(Number.isSafeInteger(count), 'a count is within bounds');
  return count;
}

function restOfLayer(kind: SketchKind, entry: number, position: number): Uint8Array | undefined {
  if (position < 0) return undefined;
  let offset = position;
  for (const row of kind.rows(entry)) {
    const layer = kind.block(row);
    if (offset < layer.length) return layer.subarray(offset);
    offset -= layer.length;
  }
  return undefined;
}
