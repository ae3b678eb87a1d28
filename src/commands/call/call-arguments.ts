/** The arguments of the command in execution (call.ts), read in place. 0 is the command's name. */
import { equalsIgnoreCase, latin1, parseInteger, parseInteger64, utf8 } from '../../protocol/ascii.ts';

export class CallArguments {
  /** The bytes that argument offsets point into: the ring, a big request, or a log being loaded. */
  bytes: Uint8Array = new Uint8Array(0);
  protected argumentIndex: Int32Array = new Int32Array(0);
  /** Index of the first argument's offset in `argumentIndex`. */
  protected firstArgument = 0;
  /** The number that is added to the offset of every argument. */
  protected argumentBase = 0;
  /** Number of arguments with the command's name. */
  argc = 0;

  offset(i: number): number {
    return this.argumentBase + this.argumentIndex[this.firstArgument + i * 2]!;
  }

  length(i: number): number {
    return this.argumentIndex[this.firstArgument + i * 2 + 1]!;
  }

  /** Bytes from the first argument to the end of the last. */
  get spanBytes(): number {
    const last = this.argc - 1;
    return this.offset(last) + this.length(last) - this.offset(0);
  }

  /** Whether argument `i` is the given lower-case word, in any case. */
  is(i: number, lowerCaseWord: Uint8Array): boolean {
    return equalsIgnoreCase(this.bytes, this.offset(i), this.length(i), lowerCaseWord);
  }

  /** Argument `i` as text, one character a byte. Not for hot paths. */
  latin1(i: number): string {
    return latin1(this.bytes, this.offset(i), this.length(i));
  }

  text(i: number): string {
    return utf8(this.bytes, this.offset(i), this.length(i));
  }

  /** Argument `i` as a safe integer, or NaN (then `int64` tells an integer beyond 2^53 from none). */
  int(i: number): number {
    return parseInteger(this.bytes, this.offset(i), this.length(i));
  }

  int64(i: number): bigint | undefined {
    return parseInteger64(this.bytes, this.offset(i), this.length(i));
  }

  /** Takes the last argument away, which the door has added. */
  takeLast(): string {
    return this.latin1(--this.argc);
  }
}
