/**
 * Reads text files as people save them: UTF-8 or UTF-16 with or without a byte-order mark, and lines that end in LF, CRLF or CR.
 * The text can be written again byte for byte. For that, a byte that is not valid UTF-8 becomes a lone surrogate (U+DC80 to
 * U+DCFF), which no text in UTF-8 has.
 */
export interface TextForm {
  readonly encoding: 'utf8' | 'utf16le' | 'utf16be';
  readonly hasMark: boolean;
}

export interface TextLine {
  readonly text: string;
  /** The line's end; empty if the last line has none. */
  readonly end: string;
}

const mark = '\uFEFF';
const validSequence = /[\xC2-\xDF][\x80-\xBF]|\xE0[\xA0-\xBF][\x80-\xBF]|[\xE1-\xEC\xEE\xEF][\x80-\xBF]{2}|\xED[\x80-\x9F][\x80-\xBF]|\xF0[\x90-\xBF][\x80-\xBF]{2}|[\xF1-\xF3][\x80-\xBF]{3}|\xF4[\x80-\x8F][\x80-\xBF]{2}/.source;
const aboveAscii = new RegExp(`${validSequence}|[\\x80-\\xFF]`, 'g');
/** A lone surrogate. With the flag u, surrogates that have a partner do not match. */
const strayByte = /([\uDC80-\uDCFF])/u;

/** Returns the lines of a file, without their ends. */
export function textLines(bytes: Uint8Array): string[] {
  return splitLines(decodeText(bytes).text).map(({ text }) => text);
}

export function decodeText(bytes: Uint8Array): { readonly text: string; readonly form: TextForm } {
  const encoding = encodingOf(bytes);
  const text = decode(Buffer.from(bytes), encoding);
  const hasMark = text.startsWith(mark);
  return { text: hasMark ? text.slice(1) : text, form: { encoding, hasMark } };
}

export function encodeText(text: string, { encoding, hasMark }: TextForm): Buffer {
  const whole = hasMark ? mark + text : text;
  if (encoding === 'utf8') {
    return Buffer.concat(whole.split(strayByte).map((part, i) => (i % 2 === 0 ? Buffer.from(part) : Buffer.of(part.charCodeAt(0) & 0xff))));
  }
  const units = Buffer.from(whole, 'utf16le');
  return encoding === 'utf16be' ? units.swap16() : units;
}

/** Returns a text in the form that has one character for each byte. */
export function byteText(text: string): string {
  return /[^ -~]/.test(text) ? encodeText(text, { encoding: 'utf8', hasMark: false }).toString('latin1') : text;
}

/** Reverses `byteText`. */
export function fromBytes(text: string): string {
  return decode(Buffer.from(text, 'latin1'), 'utf8');
}

export function splitLines(text: string): TextLine[] {
  const lines = Array.from(text.matchAll(/([^\r\n]*)(\r\n|\n|\r|$)/g), ([, line, end]) => ({ text: line!, end: end! }));
  // There is always one more match behind the last line, which is empty.
  return lines.slice(0, -1);
}

/**
 * Finds the encoding. Without a mark it is recognised by the zero byte that UTF-16 has for each ASCII character, since
 * configuration begins with ASCII.
 */
function encodingOf([first, second]: Uint8Array): TextForm['encoding'] {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf16le';
  return (first === 0xfe && second === 0xff) || (first === 0 && second !== 0 && second !== undefined) ? 'utf16be' : 'utf8';
}

/** Decodes the bytes, which it may change. */
function decode(bytes: Buffer, encoding: TextForm['encoding']): string {
  if (encoding === 'utf16be') return bytes.subarray(0, bytes.length & ~1).swap16().toString('utf16le');
  const text = bytes.toString(encoding);
  if (encoding === 'utf16le' || !text.includes('\uFFFD')) return text;
  return bytes.toString('latin1').replace(aboveAscii, (sequence) => (
    sequence.length === 1 ? String.fromCharCode(0xdc00 | sequence.charCodeAt(0)) : Buffer.from(sequence, 'latin1').toString('utf8')));
}
