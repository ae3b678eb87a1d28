/** Answers the client with a Lua value. */
import { countCopied, countSteps, look } from '../lua/countdown.ts';
import { LuaTable } from '../lua/table.ts';
import type { LuaValue } from '../lua/value.ts';
import type { Call } from '../commands/call/call.ts';
import type { ReplyWriter } from '../protocol/reply-writer.ts';
import * as errors from '../protocol/script-errors.ts';

/** The greatest depth of tables in each other, which is as deep as Lua's stack lets Redis go. */
const depthMax = 2000;
const shortDepthMax = 32;
const integerEnd = 2 ** 63;

/** Counts the work of answering with a value. It has no bound otherwise, since a table may occur many times in it. */
export function countReply(value: LuaValue, depth = 0): void {
  countSteps(1);
  if (typeof value === 'string') countCopied(value.length);
  if (!(value instanceof LuaTable)) return;
  if (depth > shortDepthMax) return look();
  const { array, hash } = value;
  for (let i = 0; i < array.length; i++) countReply(array[i], depth + 1);
  if (hash === undefined) return;
  for (const [key, item] of hash) {
    countReply(key, depth + 1);
    countReply(item, depth + 1);
  }
}

export class ReplyMaker {
  #call: Call | undefined;
  #reply: ReplyWriter | undefined;
  /** The protocol that the script has chosen, in which `true` is a value of its own. */
  #scriptResp: 2 | 3 = 2;
  #depth = 0;

  write(call: Call, scriptResp: 2 | 3, value: LuaValue): void {
    this.#call = call;
    this.#reply = call.reply;
    this.#scriptResp = scriptResp;
    this.#depth = 0;
    this.#value(value);
  }

  #value(value: LuaValue): void {
    const reply = this.#reply!;
    if (typeof value === 'string') return reply.bulkLatin1(value);
    if (typeof value === 'number') return this.#integer(value);
    if (typeof value === 'boolean') return this.#boolean(value);
    if (!(value instanceof LuaTable)) return reply.nil();
    if (++this.#depth > depthMax) this.#call!.fail(errors.replyTooDeep);
    else this.#table(value);
    this.#depth--;
  }

  #boolean(value: boolean): void {
    if (this.#scriptResp === 3) this.#reply!.boolean(value);
    else if (value) this.#reply!.integer(1);
    else this.#reply!.nil();
  }

  /** Answers with an integer. Fractions are cut off; what is no int64 becomes the least one. */
  #integer(value: number): void {
    const whole = Math.trunc(value);
    if (Number.isSafeInteger(whole)) this.#reply!.integer(whole + 0);
    else this.#reply!.integer64(Math.abs(whole) < integerEnd ? BigInt(whole) : -(2n ** 63n));
  }

  #table(table: LuaTable): void {
    const reply = this.#reply!;
    const { hash } = table;
    if (hash === undefined) return this.#array(table);
    const error = hash.get('err');
    if (typeof error === 'string') return this.#error(error, hash.get('ignore_error_stats_update') === true);
    const status = hash.get('ok');
    if (typeof status === 'string') return reply.simple(status);
    const double = hash.get('double');
    if (typeof double === 'number') return reply.double(double);
    const map = hash.get('map');
    if (map instanceof LuaTable) return this.#pairs(map, (count) => reply.map(count), true);
    const set = hash.get('set');
    if (set instanceof LuaTable) return this.#pairs(set, (count) => reply.set(count), false);
    const bigNumber = hash.get('big_number');
    if (typeof bigNumber === 'string') return reply.bigNumber(bigNumber.replaceAll(/[\r\n]/g, ' '));
    const verbatim = hash.get('verbatim_string');
    if (verbatim instanceof LuaTable) return this.#verbatim(verbatim);
    return this.#array(table);
  }

  /** Answers with an error. The statistics know it already if a command of the script's was answered with it. */
  #error(text: string, isCounted: boolean): void {
    const call = this.#call!;
    if (!isCounted) return call.fail(text);
    call.failed = true;
    return call.reply.error(text);
  }

  /** Answers with an array of the table's items, up to the first nil. */
  #array(table: LuaTable): void {
    let length = 0;
    while (table.get(length + 1) !== undefined) length++;
    this.#reply!.array(length);
    for (let i = 1; i <= length; i++) this.#value(table.get(i));
  }

  #pairs(table: LuaTable, begin: (count: number) => void, hasValues: boolean): void {
    const keys = [...table.array.keys().map((index) => index + 1), ...table.otherKeys].filter((key) => table.get(key) !== undefined);
    begin(keys.length);
    for (const key of keys) {
      this.#value(key);
      if (hasValues) this.#value(table.get(key));
    }
  }

  #verbatim(parts: LuaTable): void {
    const [text, format] = [parts.get('string'), parts.get('format')];
    if (typeof text !== 'string' || typeof format !== 'string') return this.#reply!.nil();
    if (this.#reply!.resp === 2) return this.#reply!.bulkLatin1(text);
    const bytes = Buffer.from(`=${text.length + 4}\r\n${format.slice(0, 3).padEnd(3)}:${text}\r\n`, 'latin1');
    return this.#reply!.raw(bytes, 0, bytes.length);
  }
}
