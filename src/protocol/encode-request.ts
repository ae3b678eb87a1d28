/** The form in which commands are sent. */
import { encodeText } from '../base/text-file.ts';

/** Returns a command as bytes. Texts are sent in UTF-8, and what was no text when it was read as the same bytes. */
export function encodeRequest(...words: readonly (string | Uint8Array)[]): Buffer {
  return encodeWords(words);
}

/** The same for more words than a call can have arguments. */
export function encodeWords(words: readonly (string | Uint8Array)[]): Buffer {
  if (words.length <= 16 && words.every(isPlainText)) {
    let text = `*${words.length}\r\n`;
    for (const word of words) text += `$${word.length}\r\n${word}\r\n`;
    return Buffer.from(text, 'latin1');
  }
  const parts = words.flatMap((word) => {
    const bytes = typeof word === 'string' ? bytesOf(word) : word;
    return [Buffer.from(`$${bytes.length}\r\n`), bytes, lineEnd];
  });
  return Buffer.concat([Buffer.from(`*${words.length}\r\n`), ...parts]);
}

const lineEnd = Buffer.from('\r\n');

/** Whether a word is a short text in ASCII, as those are with which nodes answer each other all the time. */
function isPlainText(word: string | Uint8Array): word is string {
  return typeof word === 'string' && word.length <= 64 && /^[ -~]*$/.test(word);
}

function bytesOf(text: string): Buffer {
  return text.isWellFormed() ? Buffer.from(text) : encodeText(text, { encoding: 'utf8', hasMark: false });
}
