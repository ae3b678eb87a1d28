/** Reads single replies, given as their bytes in RESP2. */
import RedisParser from 'redis-parser';
import { ReplySplitter } from './reply-splitter.ts';

const ARRAY = 0x2a;
const LF = 0x0a;
const MINUS = 0x2d;

/** Returns the text of an error, or undefined for any other reply. */
export function errorOf(reply: Buffer): string | undefined {
  return reply[0] === MINUS ? reply.toString('utf8', 1, reply.length - 2) : undefined;
}

/** Returns the elements of an array, or undefined for nil and any other reply. */
export function elementsOf(reply: Buffer): Buffer[] | undefined {
  if (reply[0] !== ARRAY || reply[1] === MINUS) return undefined;
  const elements: Buffer[] = [];
  new ReplySplitter((element) => elements.push(element)).feed(reply.subarray(reply.indexOf(LF) + 1));
  return elements;
}

/** Returns null, an integer as its digits, a string as bytes, an array of these, or an error. */
export function valueOf(reply: Buffer): unknown {
  let value: unknown;
  const keep = (parsed: unknown): void => { value = parsed; };
  new RedisParser({ returnBuffers: true, stringNumbers: true, returnReply: keep, returnError: keep, returnFatalError: keep }).execute(reply);
  return value;
}
