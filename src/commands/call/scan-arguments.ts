/** What SCAN, SSCAN, HSCAN and ZSCAN have in common: reading a cursor, MATCH and COUNT, and judging by a pattern. */
import * as errors from '../../protocol/errors.ts';
import { Glob, isSimpleGlob } from '../../structures/glob.ts';
import type { Call } from './call.ts';
import { CommandOptions } from './options.ts';

const defaultCount = 10;
/** The number of bits of a cursor, which is a hash position and a slot. */
const cursorBits = 46;
const star = 0x2a;
const glob = new Glob();

/**
 * The cursor in argument `i`, or undefined after an error reply. As in Redis, it ends at a NUL, and white space may stand before it.
 */
export function readCursor(call: Call, i: number): number | undefined {
  const plain = call.int(i);
  if (plain >= 0 && plain < 2 ** cursorBits) return plain;
  const digits = /^[ \t\n\v\f\r]*\+?(\d+)(?:\0|$)/.exec(call.latin1(i))?.[1];
  if (digits === undefined || BigInt(digits) >= 2n ** 64n) {
    call.fail(errors.invalidCursor);
    return undefined;
  }
  return Number(BigInt.asUintN(cursorBits, BigInt(digits)));
}

/** The options that all of the commands have. Each declares its own beside them. */
export class ScanOptions extends CommandOptions {
  /** The number of elements after which a call may end. */
  count = defaultCount;
  /** Argument index of the pattern; 0 for none, or for one that everything matches. */
  match = 0;

  constructor() {
    super();
    this.on('match', 1, (_, call, i) => { this.match = isStar(call, i) || !acceptsPattern(call, i) ? 0 : i; });
    this.on('count', 1, (_, call, i) => {
      this.count = call.int(i);
      if (Number.isNaN(this.count)) call.fail(errors.notInteger);
      else if (this.count < 1) call.fail(errors.syntax);
    });
  }

  override read(call: Call, first: number): boolean {
    this.count = defaultCount;
    this.match = 0;
    return super.read(call, first);
  }
}

/** Whether the pattern in argument `i` can be matched quickly. If not, the call fails. */
export function acceptsPattern(call: Call, i: number): boolean {
  if (isSimpleGlob(call.bytes, call.offset(i), call.length(i))) return true;
  call.fail(errors.patternTooComplex);
  return false;
}

/** Whether the pattern in argument `i` is `*`. */
export function isStar(call: Call, i: number): boolean {
  return call.length(i) === 1 && call.bytes[call.offset(i)] === star;
}

/** Whether `length` bytes from `offset` match the pattern in argument `i`. */
export function matchesPattern(call: Call, i: number, bytes: Uint8Array, offset: number, length: number): boolean {
  return glob.of(call.bytes, call.offset(i), call.length(i)).matches(bytes, offset, length);
}
