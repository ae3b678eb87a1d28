/**
 * Bytes as the strings of JSON, without loss. UTF-8 is text. Any other byte NN is the lone surrogate U+DCNN, which no
 * text has, as with Python's `surrogateescape`.
 */
import { isUtf8 } from 'node:buffer';

const escapeBase = 0xdc00;
const escapes = /([\udc80-\udcff]+)/u;

export function stringOfBytes(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString();
  let [text, from] = ['', 0];
  for (let at = 0; at < bytes.length;) {
    const byte = bytes[at]!;
    const length = byte < 0xc0 ? 1 : Math.clz32(~byte << 24);
    if (byte < 0x80 || (length > 1 && (bytes[at + 1]! & 0xc0) === 0x80 && isUtf8(bytes.subarray(at, at + length)))) {
      at += length;
    } else {
      if (from < at) text += bytes.toString('utf8', from, at);
      text += String.fromCharCode(escapeBase + byte);
      from = ++at;
    }
  }
  return text + bytes.toString('utf8', from);
}

/** Returns text as it is, and the bytes of a string that has others. */
export function wordOfString(text: string): string | Buffer {
  if (text.isWellFormed()) return text;
  const bytes = Buffer.allocUnsafe(Buffer.byteLength(text));
  let length = 0;
  // Latin-1 keeps the low byte of each character.
  for (const [i, part] of text.split(escapes).entries()) length += bytes.write(part, length, i % 2 ? 'latin1' : 'utf8');
  return bytes.subarray(0, length);
}
