/**
 * Reads replies, or the commands of a replication stream, in RESP2. A string has one character for each byte, so that any key can be in a Set and
 * is sent on as it came. A long string never stands in memory: a sink takes its pieces, and says what stands in its place.
 */

export class ErrorReply {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** What stands in the place of a long string. */
export interface LongString {
  readonly byteLength: number;
}

export type Value = string | number | null | ErrorReply | LongString | readonly Value[];

export interface Sink {
  readonly take: (piece: Buffer) => void;
  readonly end: () => LongString | string;
}

/** A string is long from this many bytes on. */
export const longBytes = 2 ** 22;
const lineBytesMax = 2 ** 16;
const [dollar, asterisk, plus, minus, colon] = [0x24, 0x2a, 0x2b, 0x2d, 0x3a];

/** What came is not RESP. */
export class ProtocolError extends Error {}

export function droppingSink(byteLength: number): Sink {
  return { take: () => undefined, end: () => ({ byteLength }) };
}

/** Keeps a long string in memory after all. */
export function keepingSink(): Sink {
  let text = '';
  return { take: (piece) => void (text += piece.toString('latin1')), end: () => text };
}

export class RespReader {
  readonly #onValue: (value: Value) => void;
  readonly #openSink: (byteLength: number) => Sink;
  /** The beginning of an element, and the length that it needs at least to be whole. */
  #rest = '';
  #neededBytes = 0;
  /** The arrays that lack elements, the innermost last. */
  readonly #open: { readonly elements: Value[]; readonly length: number }[] = [];
  /** The long string under way, and its bytes that have yet to come, with the line end. */
  #sink: Sink | undefined;
  #sinkBytes = 0;

  constructor(onValue: (value: Value) => void, openSink: (byteLength: number) => Sink = droppingSink) {
    this.#onValue = onValue;
    this.#openSink = openSink;
  }

  /** Throws ProtocolError. */
  push(chunk: Buffer): void {
    const text = this.#rest + chunk.toString('latin1', this.#sink === undefined ? 0 : this.#fillSink(chunk));
    this.#rest = text.length < this.#neededBytes ? text : text.slice(this.#read(text));
  }

  /** Returns the position of the first element that is not whole. */
  #read(text: string): number {
    this.#neededBytes = 0;
    for (let at = 0; ;) {
      const lineEnd = text.indexOf('\n', at);
      if (lineEnd < 0 && text.length - at > lineBytesMax && !this.#keepsLongLine(text.charCodeAt(at))) throw new ProtocolError();
      if (lineEnd < 0) return at;
      const type = text.charCodeAt(at);
      if (type !== dollar) {
        this.#readLine(type, text.slice(at + 1, lineEnd - 1));
        at = lineEnd + 1;
        continue;
      }
      const length = lengthOf(text, at + 1, lineEnd - 1);
      const end = length < 0 ? lineEnd + 1 : lineEnd + length + 3;
      if (length >= longBytes) {
        [this.#sink, this.#sinkBytes] = [this.#openSink(length), length + 2];
        at = lineEnd + 1 + this.#fillSink(Buffer.from(text.slice(lineEnd + 1, end), 'latin1'));
      } else if (end > text.length) {
        this.#neededBytes = end - at;
        return at;
      } else {
        this.#add(length < 0 ? null : text.slice(lineEnd + 1, end - 2));
        at = end;
      }
    }
  }

  /** A script's status or error may be as long as any string. */
  #keepsLongLine(type: number): boolean {
    return this.#openSink === keepingSink && (type === plus || type === minus);
  }

  #readLine(type: number, line: string): void {
    if (type === plus) this.#add(line);
    else if (type === colon) this.#add(Number(line));
    else if (type === minus) this.#add(new ErrorReply(line));
    else if (type === asterisk) this.#beginArray(lengthOf(line, 0, line.length));
    // An empty line is a primary's sign of life.
    else if (type !== 0x0a) throw new ProtocolError();
  }

  #beginArray(length: number): void {
    if (length > 0) this.#open.push({ elements: [], length });
    else this.#add(length < 0 ? null : []);
  }

  /** Returns how many bytes belong to the long string. */
  #fillSink(chunk: Buffer): number {
    const sink = this.#sink!;
    const count = Math.min(chunk.length, this.#sinkBytes);
    sink.take(chunk.subarray(0, Math.max(0, Math.min(count, this.#sinkBytes - 2))));
    this.#sinkBytes -= count;
    if (this.#sinkBytes > 0) return count;
    this.#sink = undefined;
    this.#add(sink.end());
    return count;
  }

  #add(element: Value): void {
    const open = this.#open;
    let value = element;
    while (open.length > 0) {
      const { elements, length } = open[open.length - 1]!;
      if (elements.push(value) < length) return;
      open.pop();
      value = elements;
    }
    this.#onValue(value);
  }
}

function lengthOf(text: string, from: number, to: number): number {
  if (text.charCodeAt(from) === minus) return -1;
  let length = 0;
  for (let at = from; at < to; at++) {
    const digit = text.charCodeAt(at) - 0x30;
    if (digit < 0 || digit > 9) throw new ProtocolError();
    length = length * 10 + digit;
  }
  return length;
}

/** Returns a command as text with one character for each byte. */
export function commandText(words: readonly string[]): string {
  let text = `*${words.length}\r\n`;
  for (const word of words) text += `$${word.length}\r\n${word}\r\n`;
  return text;
}

/** Returns the bytes of a text in UTF-8, as one character each. */
export function bytesOf(text: string): string {
  return Buffer.from(text).toString('latin1');
}

/** Reads a reply in which names and values alternate. */
export function pairsIn(reply: Value | undefined): Map<string, Value> {
  const words = Array.isArray(reply) ? reply as readonly Value[] : [];
  return new Map(words.flatMap((word, at) => (at % 2 === 0 ? [[word as string, words[at + 1]!] as const] : [])));
}
