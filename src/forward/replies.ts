/** Reads and makes whole replies, given as their bytes. */
import RedisParser from 'redis-parser';
import { BufferSink } from '../protocol/buffer-sink.ts';
import { ReplyScanner } from '../protocol/reply-scanner.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';

export const MINUS = 0x2d;
const LF = 0x0a;
/** Stands for a reply of which the client gets nothing. */
export const noReply: Buffer = Buffer.alloc(0);

/** Returns the text of an error, or undefined for any other reply. */
export function errorOf(reply: Buffer | undefined): string | undefined {
  return reply?.[0] === MINUS ? reply.toString('latin1', 1, reply.length - 2) : undefined;
}

export function isError(reply: Buffer | undefined): boolean {
  return reply?.[0] === MINUS;
}

/** Returns the elements of an array. */
export function elementsOf(reply: Buffer): Buffer[] {
  const scanner = new ReplyScanner();
  const elements: Buffer[] = [];
  for (let at = reply.indexOf(LF) + 1; at < reply.length; at += elements.at(-1)!.length) elements.push(reply.subarray(at, scanner.scan(reply, at, reply.length)));
  return elements;
}

/** Returns the bytes of a bulk string. */
export function contentOf(reply: Buffer): Buffer {
  return reply.subarray(reply.indexOf(LF) + 1, -2);
}

/** Returns the value of a reply that consists of integers, strings and arrays, which both protocols write alike. */
export function valueOf(reply: Buffer): unknown {
  return parse(reply, false);
}

/** The same with strings as bytes. */
export function binaryValueOf(reply: Buffer): unknown {
  return parse(reply, true);
}

function parse(reply: Buffer, returnBuffers: boolean): unknown {
  let value: unknown;
  const keep = (parsed: unknown): void => { value = parsed; };
  new RedisParser({ returnBuffers, returnReply: keep, returnError: keep, returnFatalError: keep }).execute(reply);
  return value;
}

/** Returns what `write` writes. */
export function written(write: (reply: ReplyWriter) => void, resp: 2 | 3 = 2): Buffer {
  const sink = new BufferSink();
  const writer = new ReplyWriter(sink);
  writer.resp = resp;
  write(writer);
  return sink.take();
}

export function errorReply(text: string): Buffer {
  return written((reply) => reply.error(text));
}

export function arrayOf(elements: readonly Buffer[]): Buffer {
  return Buffer.concat([Buffer.from(`*${elements.length}\r\n`), ...elements]);
}

/** Returns the sum of integer replies. */
export function sumOf(replies: readonly Buffer[]): Buffer {
  return written((reply) => reply.integer(replies.reduce((sum, each) => sum + Number(valueOf(each)), 0)));
}
