/**
 * Finds the texts within some edits of a word among sorted texts, by the rows of Levenshtein's table. Texts that begin alike share their rows,
 * and a beginning that is too far from the word tells which text can be the next to match, so most texts are never looked at.
 * Edits count the characters of UTF-8.
 */

export class Edits {
  /** After a text that does not match: no text matches between it and this one. Undefined if no later text matches. */
  nextCandidate: string | undefined = '';
  /** After `ofPrefix`: the number of bytes that have decided, so that all texts which begin with them have that distance. -1 if the text ended before. */
  decidingBytes = -1;
  readonly #editsMax: number;
  /** Characters are their bytes as one number, with zeros up to four, so that they sort as texts do. */
  readonly #word: readonly number[];
  readonly #sortedCharacters: readonly (readonly [code: number, text: string])[];
  /** Row `i` is for the first `i` of `#characters`, and ends with its least distance. */
  readonly #rows: Int32Array;
  readonly #characters: number[] = [];
  readonly #starts: number[] = [];
  #knownCount = 0;

  constructor(word: string, editsMax: number) {
    const characters: [number, string][] = [];
    for (let at = 0, end = 0; at < word.length; at = end) characters.push([codeOf(word, at, end = characterEnd(word, at)), word.slice(at, end)]);
    this.#editsMax = editsMax;
    this.#word = characters.map(([code]) => code);
    this.#sortedCharacters = [...new Map(characters)].toSorted(([a], [b]) => a - b);
    this.#rows = new Int32Array((characters.length + 2) * (characters.length + editsMax + 3));
    for (let i = 0; i <= characters.length; i++) this.#rows[i] = i;
  }

  /** Returns the distance of a text, or -1 if that is too large. */
  of(text: string): number {
    return this.#measure(text, false);
  }

  /** Returns the least distance of a beginning of the text, or -1. */
  ofPrefix(text: string): number {
    return this.#measure(text, true);
  }

  #measure(text: string, isPrefix: boolean): number {
    const [rows, length, most] = [this.#rows, this.#word.length, this.#editsMax];
    let distance = length;
    this.decidingBytes = -1;
    this.nextCandidate = text;
    for (let at = 0, depth = 0; at < text.length; depth++) {
      const end = characterEnd(text, at);
      const code = codeOf(text, at, end);
      this.#starts[depth] = at;
      if (depth >= this.#knownCount || this.#characters[depth] !== code) this.#addRow(depth, code);
      const last = (depth + 1) * (length + 2) + length;
      distance = isPrefix ? Math.min(distance, rows[last]!) : rows[last]!;
      if (isPrefix && distance <= most && rows[last + 1]! >= distance) {
        this.decidingBytes = end;
        break;
      }
      if (rows[last + 1]! > most) {
        this.nextCandidate = this.#candidateBehind(text, depth, code);
        return -1;
      }
      at = end;
    }
    return distance <= most ? distance : -1;
  }

  /** No edit is left at `depth`, so only a character of the word can stand there. */
  #candidateBehind(text: string, depth: number, failed: number): string | undefined {
    const [word, row] = [this.#word, depth * (this.#word.length + 2)];
    const head = text.slice(0, this.#starts[depth]);
    for (const [code, character] of this.#sortedCharacters) {
      if (code <= failed) continue;
      for (let i = 0; i < word.length; i++) if (word[i] === code && this.#rows[row + i]! <= this.#editsMax) return head + character;
    }
    return behindAllWith(head);
  }

  #addRow(depth: number, code: number): void {
    const [rows, word] = [this.#rows, this.#word];
    const above = depth * (word.length + 2);
    const row = above + word.length + 2;
    let least = rows[row] = depth + 1;
    for (let i = 0; i < word.length; i++) {
      least = Math.min(least, rows[row + i + 1] = Math.min(rows[above + i]! + (word[i] === code ? 0 : 1), rows[above + i + 1]! + 1, rows[row + i]! + 1));
    }
    rows[row + word.length + 1] = least;
    this.#characters[depth] = code;
    this.#knownCount = depth + 1;
  }
}

/** Returns the least text that is greater than all with this beginning, if there is one. */
export function behindAllWith(head: string): string | undefined {
  let last = head.length - 1;
  while (last >= 0 && head[last] === '\xff') last--;
  return last < 0 ? undefined : head.slice(0, last) + String.fromCharCode(head.charCodeAt(last) + 1);
}

export function characterCount(text: string): number {
  let count = 0;
  for (let at = 0; at < text.length; at = characterEnd(text, at)) count++;
  return count;
}

/** The first byte alone says how long a character is, so texts that begin alike are split alike, even if they are not UTF-8. */
function characterEnd(text: string, at: number): number {
  const first = text.charCodeAt(at);
  return first < 0xc0 ? at + 1 : Math.min(text.length, at + (first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4));
}

function codeOf(text: string, from: number, to: number): number {
  let code = 0;
  for (let at = from; at < from + 4; at++) code = code * 256 + (at < to ? text.charCodeAt(at) : 0);
  return code;
}
