/** The form in which commands are sent. */
import { encodeText } from '../base/text-file.ts';

/** Returns a command as bytes. Texts are sent in UTF-8, and what was no text when it was read as the same bytes. */
export function encodeRequest(...words: readonly (string | Uint8Array)[]): Buffer {
  if (!words.every(isShortText)) return encodeWords(words);
  // A group's replica sends such a command for each write, and one buffer costs far less than two for each word.
  let text = `*${words.length}\r\n`;
  for (const word of words) text += `$${Buffer.byteLength(word)}\r\n${word}\r\n`;
  return Buffer.from(text);
}

/** The same for more words than a call can have arguments. */
export function encodeWords(words: readonly (string | Uint8Array)[]): Buffer {
  const parts = words.flatMap((word) => {
    const bytes = typeof word === 'string' ? bytesOf(word) : word;
    return [Buffer.from(`$${bytes.length}\r\n`), bytes, lineEnd];
  });
  return Buffer.concat([Buffer.from(`*${words.length}\r\n`), ...parts]);
}

const lineEnd = Buffer.from('\r\n');

function isShortText(word: string | Uint8Array): word is string {
  return typeof word === 'string' && word.length < 100 && word.isWellFormed();
}

function bytesOf(text: string): Buffer {
  return text.isWellFormed() ? Buffer.from(text) : encodeText(text, { encoding: 'utf8', hasMark: false });
}
