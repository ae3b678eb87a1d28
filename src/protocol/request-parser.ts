/**
 * Finds the commands in a connection's bytes, in place: no copy, and no allocation per command.
 *
 *   *3\r\n  $3\r\nSET\r\n  $1\r\nk\r\n  $5\r\nhello\r\n     multibulk
 *   SET k "hello"\r\n                                       inline
 *
 * Each connection has its own parser. After Incomplete, the caller calls again for the same command with more bytes, and with
 * another `start` if the buffer has moved. What has been read is not read again, so all positions are kept relative to `start`.
 * As in Redis, the two bytes behind a CR and behind an argument are skipped without a look at them, and a NUL hides the rest of
 * its line. After Failed nothing more can be parsed: the caller sends the error and closes the connection.
 */
import { requestViews } from '../base/byte-views.ts';
import { parseInteger } from './ascii.ts';
import * as errors from './errors.ts';
import { splitInline, UNBALANCED } from './inline-request.ts';
import { Request } from './request.ts';
import { MAX_ARGUMENTS_BEFORE_AUTH, MAX_BULK_BYTES_BEFORE_AUTH, MAX_COMMAND_BYTES } from './request-limits.ts';
import type { RequestLimits } from './request-limits.ts';

/**
 * The results of parsing. Complete: `request` is a command. Empty: there was nothing to do. After both, the next command begins
 * at `request.next`. Failed: `failure` has the reason.
 */
export const ParseStatus = { Complete: 0, Incomplete: 1, Failed: 2, Empty: 3 } as const;
export type ParseStatus = (typeof ParseStatus)[keyof typeof ParseStatus];

const { Complete, Incomplete, Failed, Empty } = ParseStatus;
const CR = 0x0d;
const LF = 0x0a;
const ASTERISK = 0x2a;
const DOLLAR = 0x24;
const DIGIT_ZERO = 0x30;
const INITIAL_ARGUMENTS = 32;
/** A table with room for more arguments is freed when an ordinary command follows. */
const RETAINED_ARGUMENTS = 4096;
const WHOLE_ARGUMENTS_MAX = 256;
const UNKNOWN = -1;
const UNFINISHED = -1;
const TOO_LONG = -2;

export class RequestParser {
  /** Whether the client has logged in. If not, Redis's narrow limits for such clients apply. */
  authenticated = false;
  /** The current command with the arguments found so far. It is complete after the result Complete. */
  readonly request = new Request();
  /** The error after the result Failed, without '-' and CR LF. */
  failure = '';
  /** The least number of bytes of the command that has begun, if the length of an argument is known; 0 otherwise. */
  neededBytes = 0;

  readonly #limits: RequestLimits;
  /** The number of arguments of the open command; 0 before its '*' line is read. */
  #expected = 0;
  /** The position of the next element to read, from `start`. */
  #position = 0;
  /** The length of the argument at `#position`, or UNKNOWN before its '$' line is read. */
  #bulkBytes = UNKNOWN;
  /** How far the open line has been searched for its end, from `start`. */
  #searched = 0;

  constructor(limits: RequestLimits) {
    this.#limits = limits;
  }

  /** Frees the table of a command with very many arguments that is over. */
  shrink(): void {
    if (this.#expected === 0) this.#shrinkFor(0);
  }

  /** The least number of bytes of the command that has begun, whether or not its argument's length is known. */
  get openBytes(): number {
    return Math.max(this.neededBytes, this.#position);
  }

  /** Forgets an open command. */
  reset(): void {
    this.request.argc = 0;
    this.#close();
  }

  /** Whether no command has begun. */
  get isIdle(): boolean {
    return this.#expected === 0 && this.#searched === 0;
  }

  /**
   * Reads a usual command into another request, for a client that has logged in: a multibulk that has arrived whole, with
   * up to 256 arguments of fewer than 10,000 bytes. Returns false for any other. The parser stays as it is.
   */
  parseWhole(request: Request, bytes: Uint8Array, start: number, end: number): boolean {
    const view = requestViews.of(bytes);
    const { maxArguments, maxBulkBytes } = this.#limits;
    const argc = readShortNumber(view, ASTERISK, start, end);
    if (argc <= 0 || argc > maxArguments || argc > WHOLE_ARGUMENTS_MAX) return false;
    this.#shrinkFor(argc);
    if (argc * 2 > request.args.length) request.args = new Int32Array(argc * 4);
    const { args } = request;
    let at = start + lineBytesOf(argc);
    for (let pair = 0; pair < argc * 2; pair += 2) {
      const length = readShortNumber(view, DOLLAR, at, end);
      if (length === UNKNOWN || length > maxBulkBytes) return false;
      at += lineBytesOf(length);
      args[pair] = at - start;
      args[pair + 1] = length;
      at += length + 2;
    }
    request.argc = argc;
    request.bytes = bytes;
    request.at = start;
    request.next = at;
    return at <= end;
  }

  /** Reads a command from `bytes[start, end)`. */
  parseNext(bytes: Uint8Array, start: number, end: number): ParseStatus {
    if (this.#expected === 0) {
      if (start >= end) return this.#wait(0);
      if (bytes[start] !== ASTERISK) return this.#parseInline(bytes, start, end);
      const status = this.#readCount(bytes, start, end);
      if (status !== Complete) return status;
    }
    const expected = this.#expected;
    const { request } = this;
    // A conditional expression keeps this an integer, which Math.min does not. Most commands need nothing else.
    const readable = end - start <= MAX_COMMAND_BYTES ? end : start + MAX_COMMAND_BYTES;
    let argc = request.argc;
    let at = start + this.#position;
    let length = this.#bulkBytes;
    const view = requestViews.of(bytes);
    const shortMax = Math.min(MAX_BULK_BYTES_BEFORE_AUTH, this.#limits.maxBulkBytes) | 0;
    while (argc < expected) {
      if (length === UNKNOWN) {
        length = readShortNumber(view, DOLLAR, at, end);
        if (length !== UNKNOWN && length <= shortMax) {
          at += lineBytesOf(length);
        } else {
          request.argc = argc;
          this.#position = at - start;
          this.#bulkBytes = UNKNOWN;
          const status = this.#readLength(bytes, start, end);
          if (status !== Complete) return status;
          at = start + this.#position;
          length = this.#bulkBytes;
        }
      }
      const argumentEnd = at + length + 2;
      if (argumentEnd > readable) {
        if (argumentEnd - start > MAX_COMMAND_BYTES) return this.#fail(errors.invalidArgumentLength);
        request.argc = argc;
        this.#position = at - start;
        this.#bulkBytes = length;
        return this.#wait(argumentEnd - start);
      }
      const pair = argc << 1;
      if (pair >= request.args.length) this.#grow();
      request.args[pair] = at - start;
      request.args[pair + 1] = length;
      argc++;
      at = argumentEnd;
      length = UNKNOWN;
    }
    request.argc = argc;
    this.#complete(bytes, start, at);
    return Complete;
  }

  #complete(bytes: Uint8Array, start: number, next: number): void {
    const { request } = this;
    request.bytes = bytes;
    request.at = start;
    request.next = next;
    this.#close();
  }

  #close(): void {
    this.neededBytes = 0;
    this.#expected = 0;
    this.#position = 0;
    this.#bulkBytes = UNKNOWN;
    this.#searched = 0;
  }

  #wait(neededBytes: number): ParseStatus {
    this.neededBytes = neededBytes;
    return Incomplete;
  }

  #fail(failure: string): ParseStatus {
    this.failure = failure;
    return Failed;
  }

  #skipTo(next: number): ParseStatus {
    this.request.next = next;
    this.request.argc = 0;
    this.#close();
    return Empty;
  }

  /** Reads the '*' line. The result Complete means that there are arguments to read. */
  #readCount(bytes: Uint8Array, start: number, end: number): ParseStatus {
    this.request.argc = 0;
    let count = start + 4 <= end && bytes[start + 2] === CR ? bytes[start + 1]! - DIGIT_ZERO : UNKNOWN;
    if (count > 0 && count < 10 && count <= this.#limits.maxArguments) {
      this.#position = 4;
    } else {
      const lineEnd = this.#findLineEnd(bytes, start, 0, end);
      if (lineEnd === UNFINISHED) return this.#wait(0);
      if (lineEnd === TOO_LONG) return this.#fail(errors.endlessArgumentCount);
      count = parseInteger(bytes, start + 1, lineEnd - start - 1);
      if (Number.isNaN(count) || count > this.#limits.maxArguments) return this.#fail(errors.invalidArgumentCount);
      if (count <= 0) return this.#skipTo(lineEnd + 2);
      if (count > MAX_ARGUMENTS_BEFORE_AUTH && !this.authenticated) {
        return this.#fail(errors.strangerArgumentCount);
      }
      this.#position = lineEnd + 2 - start;
    }
    this.#expected = count;
    this.#searched = 0;
    this.#shrinkFor(count);
    return Complete;
  }

  #shrinkFor(count: number): void {
    if (this.request.args.length > 2 * RETAINED_ARGUMENTS && count <= INITIAL_ARGUMENTS) {
      this.request.args = new Int32Array(2 * INITIAL_ARGUMENTS);
    }
  }

  /** Reads a '$' line at #position that is long, cut off or wrong. The result Complete means that #bulkBytes is known. */
  #readLength(bytes: Uint8Array, start: number, end: number): ParseStatus {
    const lineStart = start + this.#position;
    const lineEnd = this.#findLineEnd(bytes, start, this.#position, end);
    if (lineEnd === UNFINISHED) return this.#wait(0);
    if (lineEnd === TOO_LONG) return this.#fail(errors.endlessArgumentLength);
    if (bytes[lineStart] !== DOLLAR) {
      return this.#fail(errors.argumentExpected(bytes[lineStart]!));
    }
    const length = parseInteger(bytes, lineStart + 1, lineEnd - lineStart - 1);
    if (Number.isNaN(length) || length < 0 || length > this.#limits.maxBulkBytes) {
      return this.#fail(errors.invalidArgumentLength);
    }
    if (length > MAX_BULK_BYTES_BEFORE_AUTH && !this.authenticated) {
      return this.#fail(errors.strangerArgumentLength);
    }
    this.#position = lineEnd + 2 - start;
    this.#bulkBytes = length;
    this.#searched = 0;
    return Complete;
  }

  /** Returns the position of the CR at the end of the line that begins at `lineOffset`, once the byte after it has come. */
  #findLineEnd(bytes: Uint8Array, start: number, lineOffset: number, end: number): number {
    let at = start + Math.max(this.#searched, lineOffset);
    while (at < end && bytes[at] !== CR && bytes[at] !== 0) at++;
    this.#searched = at - start;
    const found = at < end && bytes[at] === CR;
    const lineBytes = (found ? at : end) - start - lineOffset;
    if (lineBytes > this.#limits.maxInlineBytes) return TOO_LONG;
    return found && at + 1 < end ? at : UNFINISHED;
  }

  #parseInline(bytes: Uint8Array, start: number, end: number): ParseStatus {
    let at = start + this.#searched;
    while (at < end && bytes[at] !== LF && bytes[at] !== 0) at++;
    this.#searched = at - start;
    const found = at < end && bytes[at] === LF;
    if ((found ? at : end) - start > this.#limits.maxInlineBytes) return this.#fail(errors.endlessInline);
    if (!found) return this.#wait(0);
    const lineEnd = at > start && bytes[at - 1] === CR ? at - 1 : at;
    const argc = splitInline(this.request, bytes, start, lineEnd);
    if (argc === UNBALANCED) return this.#fail(errors.unbalancedQuotes);
    if (argc === 0) return this.#skipTo(at + 1);
    this.request.argc = argc;
    this.#complete(bytes, start, at + 1);
    return Complete;
  }

  #grow(): void {
    const { request } = this;
    const wider = new Int32Array(request.args.length * 2);
    wider.set(request.args);
    request.args = wider;
  }
}

/** Returns the bytes of a line that `readShortNumber` has read. */
function lineBytesOf(value: number): number {
  return value < 10 ? 4 : value < 100 ? 5 : value < 1000 ? 6 : 7;
}

/** Returns the number in a complete line such as `$n\r\n` with at most 4 digits, or UNKNOWN for anything unusual. */
function readShortNumber(view: DataView, typeByte: number, at: number, end: number): number {
  if (at + 4 > end) return UNKNOWN;
  const word = view.getInt32(at, true);
  let value = ((word >> 8) & 0xff) - DIGIT_ZERO;
  if ((word & 0xff) !== typeByte || value >>> 0 > 9) return UNKNOWN;
  if (((word >> 16) & 0xff) === CR) return value;
  if (value === 0 || at + 8 > end) return UNKNOWN;
  // The bytes behind the first digit, and then one that is no digit.
  for (let rest = view.getInt32(at + 2, true); ; rest >>>= 8) {
    const digit = (rest & 0xff) - DIGIT_ZERO;
    if (digit >>> 0 > 9) return digit === CR - DIGIT_ZERO ? value : UNKNOWN;
    value = (Math.imul(value, 10) + digit) | 0;
  }
}
