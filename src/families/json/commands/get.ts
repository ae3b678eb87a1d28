/** JSON.GET, JSON.MGET and JSON.RESP: values as text, or as nested replies. */
import { INT64_MAX } from '../../../base/int64.ts';
import type { Call } from '../../../commands/call/call.ts';
import { typeOf } from '../../../keyspace/entry.ts';
import { wordBytes } from '../../../protocol/ascii.ts';
import type { ReplyWriter } from '../../../protocol/reply-writer.ts';
import { TextBuffer } from '../document/text-buffer.ts';
import { closeArray, closeObject, colon, comma, JsonType, openArray, openObject } from '../document/text.ts';
import type { Ref, Values } from '../document/values.ts';
import { type Layout, writeLaidOut, writeValue } from '../document/writer.ts';
import * as errors from '../errors.ts';
import { JsonError } from '../errors.ts';
import { isLegacyPath } from '../path/compile.ts';
import type { Matches } from '../path/matches.ts';
import { documentsOf, expectArity, findForRead, jsonType, out, pathAt, selectWhole, wellFormedPathAt } from './target.ts';

/** JSON.GET's options. `paths` are the indexes of its other arguments. */
interface Options {
  readonly layout: Layout | undefined;
  readonly format: 'string' | 'expand' | 'expand1';
  readonly paths: readonly number[];
}

const optionWords = ['indent', 'newline', 'space', 'format', 'noescape'].map(wordBytes);
/** The options of a call that has at most a path. */
const plain: Options = { layout: undefined, format: 'string', paths: [2] };
const laidOut = new TextBuffer();

export function get(call: Call): void {
  const { layout, format, paths } = call.argc === 2 || (call.argc === 3 && !isOption(call, 2)) ? plain : readOptions(call);
  const entry = findForRead(call);
  if (entry === 0) return call.reply.nil();
  if (format !== 'string') return replyExpanded(call, entry, paths, format === 'expand', layout);
  if (paths.length > 1) {
    writeByPath(call, entry, paths);
  } else {
    const documents = documentsOf(call);
    const path = pathAt(call, paths[0]!);
    if (!writeMatches(documents.values, selectWhole(documents, entry, path), path.isLegacy)) throw new JsonError(errors.noPath);
  }
  return replyText(call.reply, layout);
}

export function mget(call: Call): void {
  const path = wellFormedPathAt(call, call.argc - 1);
  call.reply.array(call.argc - 2);
  for (let i = 1; i < call.argc - 1; i++) {
    const entry = call.findForRead(i);
    if (path === undefined || entry === 0 || typeOf(call.keyspaceOf(i).arena, entry) !== jsonType) {
      call.reply.nil();
      continue;
    }
    const documents = documentsOf(call, i);
    try {
      if (writeMatches(documents.values, selectWhole(documents, entry, path), path.isLegacy)) replyText(call.reply, undefined);
      else call.reply.nil();
    } catch (error) {
      if (!(error instanceof JsonError)) throw error;
      out.clear();
      call.reply.error(error.message);
    }
  }
}

export function resp(call: Call): void {
  const entry = findForRead(call);
  if (entry === 0) return call.reply.nil();
  const documents = documentsOf(call);
  const path = pathAt(call, 2);
  const matches = selectWhole(documents, entry, path);
  if (!path.isLegacy) call.reply.array(matches.count);
  else if (matches.count === 0) throw new JsonError(errors.noPath);
  for (let match = 0; match < (path.isLegacy ? 1 : matches.count); match++) replyNested(call.reply, documents.values, matches.ref(match), false);
}

/** Answers with a number as RESP has it. An integer beyond int64 is a double there. */
function replyNumber(reply: ReplyWriter, values: Values, ref: Ref): void {
  const integer = values.type(ref) === JsonType.integer ? values.integer(ref) : undefined;
  if (typeof integer === 'number') reply.integer(integer);
  else if (integer !== undefined && integer <= INT64_MAX) reply.integer64(integer);
  else reply.double(values.double(ref));
}

function isOption(call: Call, i: number): boolean {
  for (let word = 0; word < optionWords.length; word++) if (call.is(i, optionWords[word]!)) return true;
  return false;
}

function readOptions(call: Call): Options {
  let layout: Layout | undefined;
  let format = 'string';
  const paths: number[] = [];
  for (let i = 2; i < call.argc; i++) {
    const word = isOption(call, i) ? call.latin1(i).toLowerCase() : undefined;
    if (word === undefined) paths.push(i);
    if (word === undefined || word === 'noescape') continue;
    if (word === 'format' && call.reply.resp === 2) throw new JsonError(errors.formatNeedsResp3);
    expectArity(++i < call.argc, 'json.get');
    if (word === 'format') format = call.latin1(i).toLowerCase();
    else layout = { indent: '', newline: '', space: '', ...layout, [word]: call.latin1(i) };
  }
  if (format !== 'string' && format !== 'expand' && format !== 'expand1') throw new JsonError(errors.badFormat);
  return { layout, format, paths: paths.length > 0 ? paths : [call.argc] };
}

/** Writes the first match, or an array of all. Returns false if there is no first. */
function writeMatches(values: Values, matches: Matches, isLegacy: boolean): boolean {
  if (isLegacy) {
    if (matches.count > 0) writeValue(out, values, matches.ref(0));
    return matches.count > 0;
  }
  out.byte(openArray);
  for (let match = 0; match < matches.count; match++) {
    if (match > 0) out.byte(comma);
    writeValue(out, values, matches.ref(match));
  }
  out.byte(closeArray);
  return true;
}

/** Writes an object with a member for each path. As in Redis, a path that is not well formed is left out. */
function writeByPath(call: Call, entry: number, paths: readonly number[]): void {
  const documents = documentsOf(call);
  const byText = new Map(paths.map((i) => [call.latin1(i), i]));
  const isLegacy = [...byText.keys()].every(isLegacyPath);
  out.byte(openObject);
  for (const i of byText.values()) {
    const path = wellFormedPathAt(call, i);
    if (path === undefined) continue;
    if (out.length > 1) out.byte(comma);
    out.string(call.bytes, call.offset(i), call.offset(i) + call.length(i));
    out.byte(colon);
    if (!writeMatches(documents.values, selectWhole(documents, entry, path, out.length), isLegacy)) throw new JsonError(errors.noPath);
  }
  out.byte(closeObject);
}

/** Answers with the text that has been written, and empties the buffers. */
function replyText(reply: ReplyWriter, layout: Layout | undefined): void {
  laidOut.bytesMax = out.bytesMax;
  try {
    if (layout !== undefined) writeLaidOut(laidOut, out, layout);
    const { bytes, length } = layout === undefined ? out : laidOut;
    reply.bulk(bytes, 0, length);
  } finally {
    laidOut.clear();
    out.clear();
  }
}

/** Answers with an array of matches for each path. Unless `isDeep`, only numbers, booleans and null are no text. */
function replyExpanded(call: Call, entry: number, paths: readonly number[], isDeep: boolean, layout: Layout | undefined): void {
  const { reply } = call;
  const documents = documentsOf(call);
  const { values } = documents;
  // The elements wait, since an error may still replace the whole reply.
  const deferred = reply.arrayDeferred();
  try {
    for (const i of paths) {
      const path = wellFormedPathAt(call, i);
      const matches = path && selectWhole(documents, entry, path, reply.pos);
      reply.array(matches?.count ?? 0);
      for (let match = 0; match < (matches?.count ?? 0); match++) {
        const ref = matches!.ref(match);
        if (reply.pos > out.bytesMax) throw new JsonError(errors.replyTooLarge);
        if (isDeep || values.type(ref) < JsonType.string) {
          replyNested(reply, values, ref, true);
        } else {
          writeValue(out, values, ref);
          replyText(reply, layout);
        }
      }
    }
  } catch (error) {
    reply.dropDeferred(deferred);
    throw error;
  }
  reply.closeArray(deferred, paths.length);
}

/** With `isResp3` booleans and objects have types of their own. Else they are words, and arrays that begin with a bracket. */
function replyNested(reply: ReplyWriter, values: Values, ref: Ref, isResp3: boolean): void {
  const type = values.type(ref);
  switch (type) {
    case JsonType.null: return reply.nil();
    case JsonType.boolean: return isResp3 ? reply.boolean(values.boolean(ref)) : reply.simple(String(values.boolean(ref)));
    case JsonType.integer: case JsonType.number: return replyNumber(reply, values, ref);
    case JsonType.string: return reply.bulkLatin1(values.string(ref));
    default:
  }
  const isObject = type === JsonType.object;
  const count = values.count(ref);
  if (isResp3 && isObject) reply.map(count);
  else reply.array(isResp3 ? count : 1 + count * (isObject ? 2 : 1));
  if (!isResp3) reply.simple(isObject ? '{' : '[');
  for (let index = 0, child = values.next(ref, 0, 0); child !== 0; child = values.next(ref, ++index, child)) {
    if (isObject) reply.bulkLatin1(values.name());
    replyNested(reply, values, child, isResp3);
  }
}
