/** FT.SUGADD, FT.SUGGET, FT.SUGDEL and FT.SUGLEN. */
import { parseDouble } from '../../../base/parse-double.ts';
import type { Call } from '../../../commands/call/call.ts';
import { createCollection, findCollection, findCollectionForWrite, removeIfEmpty, wrongTypeEntry } from '../../../commands/call/collection.ts';
import { logVerbatim } from '../../../commands/log-change.ts';
import { KeyEvent } from '../../../effects/key-events.ts';
import { changeMark } from '../../../keyspace/change-mark.ts';
import { wrongArity } from '../../../protocol/errors.ts';
import { type Handler, typeNamed } from '../../family-code.ts';
import { characterCount } from '../text/edits.ts';
import { complete } from './completion.ts';
import type { SuggestionKind } from './suggestion-kind.ts';

const type = typeNamed('trietype0');
/** Redis stores no longer text, and takes no longer prefix. */
const [textCharactersMax, prefixCharactersMax] = [255, 99];
/** TRIM leaves out what scores less than this share of the best. */
const trimmedShare = 0.1;
const flagsOfGet = ['FUZZY', 'WITHSCORES', 'WITHPAYLOADS', 'TRIM', 'OPTIMIZE'];

export const suggestionHandlers: Readonly<Record<string, Handler>> = { 'ft.sugadd': add, 'ft.sugget': get, 'ft.sugdel': remove, 'ft.suglen': length };

function add(call: Call): void {
  if (call.argc > 7) return call.fail(wrongArity('FT.SUGADD'));
  let [isIncrement, payloadAt] = [false, 0];
  for (let i = 4; i < call.argc; i++) {
    const word = wordAt(call, i);
    if (word === 'INCR') isIncrement = true;
    else if (word !== 'PAYLOAD') return call.fail(`Unknown argument \`${call.latin1(i).slice(0, 128)}\``);
    else if ((payloadAt = ++i) === call.argc) return call.fail('Invalid payload: Expected an argument, but none provided');
  }
  let entry = findCollectionForWrite(call, 1, type);
  if (entry === wrongTypeEntry) return;
  const kind = kindOf(call);
  const text = textOf(call);
  const old = entry === 0 || text === '' ? 0 : kind.find(entry, text);
  const score = Math.fround(parseDouble(call.bytes, call.offset(3), call.length(3))) + (isIncrement && old !== 0 ? kind.scoreOf(old) : 0);
  if (Number.isNaN(score)) return call.fail('ERR invalid score');
  if (text !== '') {
    changeMark.isSet = true;
    if (entry === 0) kind.create(entry = createCollection(call, 1, type));
    const offset = call.offset(payloadAt);
    kind.set(entry, text, score, call.bytes.subarray(offset, offset + (payloadAt === 0 ? 0 : call.length(payloadAt))));
    logVerbatim(call, 'FT.SUGADD', KeyEvent.unnamed);
    call.changes++;
  }
  return call.reply.integer(entry === 0 ? 0 : kind.length(entry));
}

function get(call: Call): void {
  const { reply } = call;
  if (call.argc > 10) return call.fail(wrongArity('FT.SUGGET'));
  if (call.length(2) > 4 * prefixCharactersMax || characterCount(call.latin1(2)) > prefixCharactersMax) return call.fail('Invalid query length');
  const flags = new Set<string>();
  let count = 5;
  for (let i = 3; i < call.argc; i++) {
    const word = wordAt(call, i);
    if (flagsOfGet.includes(word)) flags.add(word);
    else if (word !== 'MAX') return call.fail(`Unrecognized argument: ${call.latin1(i).slice(0, 128)}`);
    else if (++i === call.argc) return call.fail('MAX: Expected an argument, but none provided');
    else if (!((count = call.int(i)) >= 1)) return call.fail(`MAX: ${Number.isNaN(count) ? 'Could not convert argument to expected type' : 'Value is outside acceptable bounds'}`);
  }
  const entry = findCollection(call, 1, type);
  if (entry === wrongTypeEntry) return;
  const kind = kindOf(call);
  const all = entry === 0 ? [] : complete(kind, entry, call.latin1(2), { count, isFuzzy: flags.has('FUZZY') });
  const found = flags.has('TRIM') ? all.filter(({ score }, i) => i === 0 || score >= all[0]!.score * trimmedShare) : all;
  reply.array(found.length * (1 + Number(flags.has('WITHSCORES')) + Number(flags.has('WITHPAYLOADS'))));
  for (const { record, score } of found) {
    reply.bulkLatin1(kind.textOf(record));
    if (flags.has('WITHSCORES')) reply.double(score);
    if (!flags.has('WITHPAYLOADS')) continue;
    const payload = kind.payloadOf(record);
    if (payload.length === 0) reply.nil();
    else reply.bulk(payload, 0, payload.length);
  }
}

function remove(call: Call): void {
  const entry = call.findForWrite(1);
  if (entry !== 0 && !call.hasType(call.keyspaceOf(1), entry, type)) return;
  const record = entry === 0 ? 0 : kindOf(call).find(entry, textOf(call));
  if (record !== 0) {
    changeMark.isSet = true;
    kindOf(call).remove(entry, record);
    removeIfEmpty(call, 1, entry);
    logVerbatim(call, 'FT.SUGDEL', KeyEvent.unnamed);
    call.changes++;
  }
  call.reply.integer(record === 0 ? 0 : 1);
}

function length(call: Call): void {
  const entry = findCollection(call, 1, type);
  if (entry !== wrongTypeEntry) call.reply.integer(entry === 0 ? 0 : kindOf(call).length(entry));
}

/** Returns the suggestion of a command, or '' if it is too long to be one. */
function textOf(call: Call): string {
  return call.length(2) > 4 * textCharactersMax || characterCount(call.latin1(2)) > textCharactersMax ? '' : call.latin1(2);
}

function wordAt(call: Call, i: number): string {
  return call.length(i) > 16 ? '' : call.latin1(i).toUpperCase();
}

function kindOf(call: Call): SuggestionKind {
  return call.keyspaceOf(1).kindOfType(type) as SuggestionKind;
}
