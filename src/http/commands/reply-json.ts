/**
 * Writes replies as JSON, in the form of Upstash's REST API: `{"result": …}`, or `{"error": …}` for an error. Strings
 * are text (json-bytes.ts) or base64; OK stays as it is in both.
 *
 * The text is made from the RESP2 bytes piece by piece, as the client reads it, so that a large reply is in memory only once.
 */
import { errorOf } from '../replies.ts';
import { stringOfBytes } from './json-bytes.ts';

const CR = 0x0d;
/** The most bytes of a string that are encoded at once. Base64 needs a multiple of 3. */
const sliceBytes = 48 * 1024;
const okReplies = [Buffer.from('+OK\r\n'), Buffer.from('$2\r\nOK\r\n')];

export function* resultJson(reply: Buffer, isBase64: boolean): Generator<string> {
  const error = errorOf(reply);
  if (error !== undefined) yield `{"error":${JSON.stringify(error)}}`;
  else if (okReplies.some((ok) => ok.equals(reply))) yield '{"result":"OK"}';
  else {
    yield '{"result":';
    yield* valueJson(reply, isBase64 ? 'base64' : 'utf8');
    yield '}';
  }
}

export function* resultsJson(replies: readonly Buffer[], isBase64: boolean): Generator<string> {
  yield '[';
  for (const [i, reply] of replies.entries()) {
    if (i > 0) yield ',';
    yield* resultJson(reply, isBase64);
  }
  yield ']';
}

function* valueJson(reply: Buffer, encoding: 'base64' | 'utf8'): Generator<string> {
  /** The number of elements that each open array still lacks. */
  const missing: number[] = [];
  for (let at = 0; at < reply.length;) {
    const type = String.fromCharCode(reply[at]!);
    const [from, to] = [at + 1, reply.indexOf(CR, at)];
    const line = reply.toString('utf8', from, to);
    const length = Number(line);
    at = to + 2;
    if (type === '*' && length > 0) {
      missing.push(length);
      yield '[';
      continue;
    }
    if (type === '$' && length >= 0) {
      if (length <= sliceBytes) yield stringJson(reply.subarray(at, at + length), encoding);
      else yield* longStringJson(reply.subarray(at, at + length), encoding);
      at += length + 2;
    } else if (type === '+') yield stringJson(reply.subarray(from, to), encoding);
    else if (type === '-') yield JSON.stringify(line);
    // Integers keep their digits, so that those beyond 2^53 stay exact.
    else if (type === ':') yield line;
    else yield length === 0 ? '[]' : 'null';
    while (missing.length > 0 && --missing[missing.length - 1]! === 0) {
      missing.pop();
      yield ']';
    }
    if (missing.length > 0) yield ',';
  }
}

function stringJson(bytes: Buffer, encoding: 'base64' | 'utf8'): string {
  return JSON.stringify(encoding === 'utf8' ? stringOfBytes(bytes) : bytes.toString(encoding));
}

function* longStringJson(bytes: Buffer, encoding: 'base64' | 'utf8'): Generator<string> {
  yield '"';
  for (let at = 0; at < bytes.length;) {
    let end = at + sliceBytes;
    // A character has up to three bytes that continue it.
    if (encoding === 'utf8') while (end < at + sliceBytes + 3 && (bytes[end]! & 0xc0) === 0x80) end++;
    yield stringJson(bytes.subarray(at, end), encoding).slice(1, -1);
    at = end;
  }
  yield '"';
}
