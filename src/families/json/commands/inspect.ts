/** The commands that tell one fact about each value at a path: its type, its length, its names, its memory, or where an element is. */
import type { Call } from '../../../commands/call/call.ts';
import type { Handler } from '../../family-code.ts';
import { JsonType } from '../document/text.ts';
import { type Ref, slotOf, type Values } from '../document/values.ts';
import { equalsText, writeValue } from '../document/writer.ts';
import * as errors from '../errors.ts';
import { JsonError } from '../errors.ts';
import { isLegacyPath } from '../path/compile.ts';
import { documentsOf, draft, expectArity, findForRead, integerAt, out, parseArgument, pathAt, select, selectWhole, spend, wellFormedPathAt } from './target.ts';

/** A fact about values of one type. Of the errors, one that is absent stands for the reply null. */
interface Fact {
  readonly of: JsonType;
  /** Whether the reply grows with the value, and the steps that each of the value's elements takes if that is more than one. */
  readonly readsWhole?: true;
  readonly stepsEach?: number;
  readonly reply: (call: Call, values: Values, ref: Ref) => void;
  /** The error for a missing key with a JSONPath. */
  readonly noKey: string;
  /** The errors of a legacy path. Where no match is no error, neither is a path that is not well formed. */
  readonly noMatch?: string;
  readonly otherType: string;
}

const help = ['MEMORY <key> [path] - reports memory usage', 'HELP                - this message'];
const typeNames = Object.keys(JsonType);
const replyCount: Fact['reply'] = (call, values, ref) => call.reply.integer(values.count(ref));

export const strlen = factHandler({
  of: JsonType.string, noKey: errors.noKey, noMatch: errors.noPath, otherType: errors.wrongValueType('string'),
  reply: (call, values, ref) => call.reply.integer(values.stringBytes(ref)),
});

export const arrlen = factHandler({ of: JsonType.array, noKey: errors.noKey, noMatch: errors.noPath, otherType: errors.noArray, reply: replyCount });

export const objlen = factHandler({ of: JsonType.object, noKey: errors.noObject, otherType: errors.wrongValueType('object'), reply: replyCount });

export const objkeys = factHandler({
  of: JsonType.object, noKey: errors.noKey, otherType: errors.noObject, readsWhole: true,
  reply({ reply }, values, ref) {
    reply.array(values.count(ref));
    for (let index = 0, child = values.next(ref, 0, 0); child !== 0; child = values.next(ref, ++index, child)) reply.bulkLatin1(values.name());
  },
});

export function arrindex(call: Call): void {
  parseArgument(call, 3);
  const start = call.argc > 4 ? integerAt(call, 4) : 0;
  const stop = call.argc > 5 ? integerAt(call, 5) : 0;
  expectArity(call.argc <= 6, 'json.arrindex');
  const entry = findForRead(call);
  if (entry === 0) throw new JsonError(errors.noPath);
  replyFacts(call, entry, {
    of: JsonType.array, noKey: errors.noPath, noMatch: errors.noPath, otherType: errors.wrongValueType('array'),
    // An object is parsed again for each element that it is compared with.
    stepsEach: 2 + (draft.depth > 0 ? draft.length >> 1 : 0),
    reply: ({ reply }, values, ref) => reply.integer(indexOfDraft(values, ref, start, stop)),
  });
}

export function type(call: Call): void {
  const { reply } = call;
  const entry = findForRead(call);
  const path = entry === 0 ? undefined : hasLegacyPath(call, 2) ? wellFormedPathAt(call, 2) : pathAt(call, 2);
  const documents = documentsOf(call);
  const matches = path && select(documents, entry, path);
  if (reply.resp === 3) reply.array(1);
  if (matches === undefined || (path!.isLegacy && matches.count === 0)) return reply.nil();
  if (!path!.isLegacy) reply.array(matches.count);
  for (let match = 0; match < (path!.isLegacy ? 1 : matches.count); match++) reply.bulkLatin1(typeNames[documents.values.type(matches.ref(match))]!);
}

export function debug(call: Call): void {
  const subcommand = call.latin1(1).toLowerCase();
  if (subcommand === 'memory') return replyMemory(call);
  if (subcommand !== 'help') throw new JsonError(errors.unknownDebug);
  call.reply.array(help.length);
  for (const line of help) call.reply.bulkLatin1(line);
}

function replyMemory(call: Call): void {
  expectArity(call.argc > 2, 'json.debug');
  const { reply } = call;
  const entry = findForRead(call, 2);
  const path = pathAt(call, 3);
  if (entry === 0) return path.isLegacy ? reply.integer(0) : reply.array(0);
  const documents = documentsOf(call, 2);
  const matches = selectWhole(documents, entry, path);
  if (!path.isLegacy) reply.array(matches.count);
  else if (matches.count === 0) throw new JsonError(errors.noPath);
  for (let match = 0; match < (path.isLegacy ? 1 : matches.count); match++) {
    const ref = matches.ref(match);
    if (ref === documents.root(entry)) {
      reply.integer(documents.usedBytes(entry));
    } else if (slotOf(ref) !== 0) {
      reply.integer(8 + documents.store.usedBytes(slotOf(ref)));
    } else {
      writeValue(out, documents.values, ref);
      reply.integer(out.length);
      out.clear();
    }
  }
}

function factHandler(fact: Fact): Handler {
  return (call) => {
    const entry = findForRead(call);
    if (entry === 0 && !hasLegacyPath(call, 2)) throw new JsonError(fact.noKey);
    if (entry === 0 || (fact.noMatch === undefined && hasLegacyPath(call, 2) && wellFormedPathAt(call, 2) === undefined)) call.reply.nil();
    else replyFacts(call, entry, fact);
  };
}

function replyFacts(call: Call, entry: number, fact: Fact): void {
  const documents = documentsOf(call);
  const { values } = documents;
  const path = pathAt(call, 2);
  const matches = fact.readsWhole ? selectWhole(documents, entry, path) : select(documents, entry, path);
  for (let match = 0; fact.stepsEach !== undefined && match < (path.isLegacy ? Math.min(1, matches.count) : matches.count); match++) {
    if (values.type(matches.ref(match)) === fact.of) spend(values.count(matches.ref(match)) * fact.stepsEach);
  }
  if (!path.isLegacy) {
    call.reply.array(matches.count);
  } else if (matches.count === 0) {
    if (fact.noMatch !== undefined) throw new JsonError(fact.noMatch);
    return call.reply.nil();
  } else if (values.type(matches.ref(0)) !== fact.of) {
    throw new JsonError(fact.otherType);
  }
  for (let match = 0; match < (path.isLegacy ? 1 : matches.count); match++) {
    if (values.type(matches.ref(match)) === fact.of) fact.reply(call, values, matches.ref(match));
    else call.reply.nil();
  }
}

function hasLegacyPath(call: Call, i: number): boolean {
  return i >= call.argc || isLegacyPath(call.latin1(i));
}

/** Returns the first index in [start, stop) of the draft's value, or -1. Negative bounds count from the end, and a stop of 0 is the end. */
function indexOfDraft(values: Values, array: Ref, start: number, stop: number): number {
  const count = values.count(array);
  const end = stop <= 0 ? count + stop : stop;
  let index = Math.max(0, start < 0 ? count + start : Math.min(start, count - 1));
  for (let child = values.child(array, index); child !== 0 && index < end; child = values.next(array, ++index, child)) {
    if (equalsText(values, child, draft.bytes, 0, true)) return index;
  }
  return -1;
}
