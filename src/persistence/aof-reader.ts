/**
 * Reads one append-only file item by item: a command or an annotation line. Memory is bounded by a
 * chunk and the largest command, apart from a SET or RESTORE of a large value, which comes as `largeKey`.
 *
 *   *<argc>\r\n  then argc times  $<length>\r\n<bytes>\r\n      or      #<annotation>\r\n
 *
 * `next` returns what it has read: after `command` the arguments lie in `bytes`, and `index` holds
 * argc pairs (offset, length) into it, both until the following call. A file that ends inside an item
 * is `torn`: a crash may leave that. So is a rest of zeros, which a crash leaves on some file systems
 * when the size reached the disk and the content did not. Anything else that is no item throws.
 */
import { latin1 } from '../protocol/ascii.ts';
import { endOfFile, FileWindow } from './file-window.ts';
import type { Files } from './files.ts';
import { loggedKey, loggedKeyWordsMax } from './logged-key.ts';
import { DamageError } from './persistence-error.ts';
import type { FoundKey } from './rdb/found-key.ts';
import { heldValueBytesMax } from './value-in-file.ts';

export type Item = 'command' | 'annotation' | 'end' | 'torn';

const maxAnnotationBytes = 1024;
const maxOptionBytes = 20;
const star = 0x2a;
const dollar = 0x24;
const hash = 0x23;
const carriageReturn = 0x0d;
const lineFeed = 0x0a;

/** The greatest count or length in a file, as in redis-server. */
const maxNumber = 2 ** 31 - 1;

export class AofReader {
  readonly path: string;
  /** Arguments of the command last read: pairs (offset, length) into `bytes`. */
  index = new Int32Array(64);
  argc = 0;
  /** The key that the command last read makes, if its value has stayed in the file. The command has no words then. */
  largeKey: FoundKey | undefined;
  /** File offset of the item last read. */
  itemOffset = 0;
  protected readonly window: FileWindow;

  /** Reads the file at `path` in chunks of `chunkBytes`. Close it after use. */
  constructor(files: Files, path: string, chunkBytes?: number) {
    this.path = path;
    this.window = new FileWindow(files, path, chunkBytes);
  }

  close(): void {
    this.window.close();
  }

  get bytes(): Uint8Array {
    return this.window.bytes;
  }

  /** The item last read, as it stands in the file; valid until the next call. */
  get item(): Uint8Array {
    return this.window.bytes.subarray(this.window.itemStart, this.window.at);
  }

  get sizeBytes(): number {
    return this.window.sizeBytes;
  }

  /** File offset of the item that `next` will read. */
  get offset(): number {
    return this.window.offset;
  }

  /** Goes on at `offset`, where an item begins. */
  seek(offset: number): void {
    this.window.seek(offset);
  }

  /** True if the file starts with `magic`. */
  startsWith(magic: string): boolean {
    this.seek(0);
    for (let i = 0; i < magic.length; i++) {
      if (i >= this.sizeBytes) return false;
      if (this.window.byte() !== magic.charCodeAt(i)) return this.#rewound(false);
    }
    return this.#rewound(true);
  }

  /** Throws DamageError where the file is no sequence of items. */
  next(): Item {
    const window = this.window;
    window.itemStart = window.at;
    this.itemOffset = window.offset;
    this.largeKey = undefined;
    if (this.itemOffset >= window.sizeBytes) return 'end';
    try {
      const first = window.byte();
      if (first === star) return this.#command();
      if (first === hash) return this.#annotation();
      return this.#bad('an item starts with * or #');
    } catch (error) {
      if (error !== endOfFile) throw error;
      this.seek(this.itemOffset);
      return 'torn';
    }
  }

  /** The annotation last read, without # and line end. */
  get annotation(): string {
    return latin1(this.bytes, this.index[0]!, this.index[1]!);
  }

  /** Whether the annotation last read begins with `prefix`. */
  annotationBegins(prefix: string): boolean {
    if (this.index[1]! < prefix.length) return false;
    for (let at = 0; at < prefix.length; at++) if (this.bytes[this.index[0]! + at] !== prefix.charCodeAt(at)) return false;
    return true;
  }

  /** Argument `i` of the command last read is `word` in ASCII capitals, whatever its case. */
  argumentIs(i: number, word: string): boolean {
    const length = this.index[i * 2 + 1]!;
    if (i >= this.argc || length !== word.length) return false;
    const offset = this.index[i * 2]!;
    const { bytes } = this;
    for (let at = 0; at < length; at++) {
      const byte = bytes[offset + at]!;
      if ((byte >= 0x61 && byte <= 0x7a ? byte - 32 : byte) !== word.charCodeAt(at)) return false;
    }
    return true;
  }

  /** Argument `i` of the command last read as text, empty if there is none. */
  argument(i: number): string {
    if (i >= this.argc) return '';
    return latin1(this.bytes, this.index[i * 2]!, this.index[i * 2 + 1]!);
  }

  /** The error that stops a start because of the item last read. */
  corrupt(reason: string, offset: number = this.itemOffset): DamageError {
    return new DamageError(
      `Bad file format reading the append only file ${this.path} at byte ${offset}: ${reason}`,
      `Make a backup of the file, then use: redis-check-aof --fix ${this.path}`,
    );
  }

  #command(heldBytesMax = heldValueBytesMax): Item {
    const argc = this.#number();
    if (argc < 1) this.#bad('a command has at least one argument');
    this.argc = argc;
    const window = this.window;
    let index = this.index;
    for (let i = 0; i < argc; i++) {
      const length = this.#argumentLength();
      if (length > heldBytesMax && argc <= loggedKeyWordsMax) return this.#largeCommand(i, length);
      if (i * 2 + 2 > index.length) index = this.#growIndex();
      // The offset is relative to the item until the item is complete, since reading more moves it in the buffer.
      index[i * 2] = window.at - window.itemStart;
      index[i * 2 + 1] = length;
      window.need(length + 2);
      window.at += length;
      this.#lineEnd();
    }
    for (let i = 0; i < argc; i++) index[i * 2]! += window.itemStart;
    return 'command';
  }

  /** Goes on with a command whose argument `at` is large. It is read again as a whole unless it makes a key. */
  #largeCommand(at: number, length: number): Item {
    const { window, index, path } = this;
    const wordAt = (i: number): string => latin1(window.bytes, window.itemStart + index[i * 2]!, index[i * 2 + 1]!);
    const before = Array.from({ length: at }, (_, i) => wordAt(i));
    const { offset } = window;
    if (offset + length + 2 > window.sizeBytes) throw endOfFile;
    window.seek(offset + length);
    this.#lineEnd();
    const behind = this.#shortWords(this.argc - at - 1);
    this.largeKey = behind && loggedKey(before, { path, offset, length }, behind);
    if (this.largeKey === undefined) {
      this.seek(this.itemOffset);
      window.byte();
      return this.#command(maxNumber);
    }
    this.argc = 1;
    index.fill(0, 0, 2);
    return 'command';
  }

  /** Reads so many arguments. Returns undefined at one that is too long for an option. */
  #shortWords(count: number): string[] | undefined {
    const words: string[] = [];
    while (words.length < count) {
      const length = this.#argumentLength();
      if (length > maxOptionBytes) return undefined;
      this.window.skip(length);
      words.push(latin1(this.window.bytes, this.window.at - length, length));
      this.#lineEnd();
    }
    return words;
  }

  #argumentLength(): number {
    if (this.window.byte() !== dollar) this.#bad('an argument starts with $');
    return this.#number();
  }

  #annotation(): Item {
    const window = this.window;
    const start = window.at - window.itemStart;
    let length = 0;
    while (window.byte() !== lineFeed) {
      length++;
      if (length > maxAnnotationBytes) this.#bad('an annotation line is too long');
    }
    const offset = window.itemStart + start;
    if (length > 0 && window.bytes[offset + length - 1] === carriageReturn) length--;
    this.index[0] = offset;
    this.index[1] = length;
    this.argc = 0;
    return 'annotation';
  }

  /** Reads a decimal number and its line end. */
  #number(): number {
    let n = 0;
    let digits = 0;
    for (;;) {
      const byte = this.window.byte();
      if (byte === carriageReturn && digits > 0) break;
      if (byte < 0x30 || byte > 0x39) this.#bad('a count is a decimal number');
      n = n * 10 + (byte - 0x30);
      digits++;
      if (n > maxNumber) this.#bad('a count is too large');
    }
    if (this.window.byte() !== lineFeed) this.#bad('a line ends with CR LF');
    return n;
  }

  #lineEnd(): void {
    if (this.window.byte() !== carriageReturn || this.window.byte() !== lineFeed) this.#bad('an argument ends with CR LF');
  }

  #growIndex(): Int32Array<ArrayBuffer> {
    const larger = new Int32Array(this.index.length * 2);
    larger.set(this.index);
    this.index = larger;
    return larger;
  }

  #rewound(answer: boolean): boolean {
    this.seek(0);
    return answer;
  }

  /** Deals with a byte that does not fit: either the rest of the file is zeros, or the file is corrupt. */
  #bad(reason: string): never {
    const offset = this.offset - 1;
    if (this.window.isZeroFrom(offset)) throw endOfFile;
    throw this.corrupt(reason, offset);
  }
}
