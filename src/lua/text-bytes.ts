/** Strings that scripts work with, and their bytes. Short ones are made faster here than by a call out of JavaScript. */
const madeHereMax = 12;
const writtenHereMax = 20;
/** The longest text that is kept in case it comes again. */
const keptMax = 64;

/** Node keeps a text of about this length outside the heap, where only a full collection frees it. */
export const outsideTextMin = 1_000_000;

/** These functions also serve plain Uint8Arrays and shared memory. */
const { latin1Slice, latin1Write } = Buffer.prototype as unknown as {
  latin1Slice(this: Uint8Array, start: number, end: number): string;
  latin1Write(this: Uint8Array, text: string, offset: number, length: number): void;
};

/** Scripts have strings of so many inner kinds that V8 would look `text.charCodeAt` up for each character. */
export const codeAt = Function.prototype.call.bind(String.prototype.charCodeAt) as
  (text: string, index: number) => number;

/** The text that was made last by a call: scripts compare what a key holds with what they are given, and mostly both are the same. */
let lastText = '';

/** Returns the text of bytes, one character a byte. */
export function textOfBytes(bytes: Uint8Array, offset: number, length: number): string {
  const end = offset + length;
  if (length > keptMax) return latin1Slice.call(bytes, offset, end);
  if (length > madeHereMax) return lastText.length === length && isTextOf(lastText, bytes, offset) ? lastText : (lastText = latin1Slice.call(bytes, offset, end));
  if (length <= 8) return shortText(bytes, offset, length);
  return shortText(bytes, offset, 8) + shortText(bytes, offset + 8, length - 8);
}

/** Returns the text of at most eight bytes. One call for all of them makes a single string. */
function shortText(b: Uint8Array, at: number, length: number): string {
  switch (length) {
    case 0: return '';
    case 1: return String.fromCharCode(b[at]!);
    case 2: return String.fromCharCode(b[at]!, b[at + 1]!);
    case 3: return String.fromCharCode(b[at]!, b[at + 1]!, b[at + 2]!);
    case 4: return String.fromCharCode(b[at]!, b[at + 1]!, b[at + 2]!, b[at + 3]!);
    case 5: return String.fromCharCode(b[at]!, b[at + 1]!, b[at + 2]!, b[at + 3]!, b[at + 4]!);
    case 6: return String.fromCharCode(b[at]!, b[at + 1]!, b[at + 2]!, b[at + 3]!, b[at + 4]!, b[at + 5]!);
    case 7: return String.fromCharCode(b[at]!, b[at + 1]!, b[at + 2]!, b[at + 3]!, b[at + 4]!, b[at + 5]!, b[at + 6]!);
    default: return String.fromCharCode(b[at]!, b[at + 1]!, b[at + 2]!, b[at + 3]!, b[at + 4]!, b[at + 5]!, b[at + 6]!, b[at + 7]!);
  }
}

/** Whether a text is that of the bytes from `offset` on, of which there are as many. */
export function isTextOf(text: string, bytes: Uint8Array, offset: number): boolean {
  // Texts that differ mostly do so at their ends.
  for (let i = text.length - 1; i >= 0; i--) if (codeAt(text, i) !== bytes[offset + i]) return false;
  return true;
}

/** Writes a text, one byte a character. There has to be room for all. */
export function putText(bytes: Uint8Array, offset: number, text: string, length = text.length): void {
  if (length > writtenHereMax) latin1Write.call(bytes, text, offset, length);
  else for (let i = 0; i < length; i++) bytes[offset + i] = codeAt(text, i);
}
