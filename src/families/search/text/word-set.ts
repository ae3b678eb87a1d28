/**
 * A few words, among which each word of a text is looked for. V8 enters a string that a Set is asked for into its table of all strings, which took
 * an eighth of the time for building an index. So the Set is only asked for words that have the ends and the length of a member.
 */
const outlineCount = 4096;

export class WordSet {
  readonly #words: ReadonlySet<string>;
  readonly #outlines = new Uint8Array(outlineCount);

  constructor(words: Iterable<string>) {
    this.#words = new Set(words);
    for (const word of this.#words) this.#outlines[outlineOf(word)] = 1;
  }

  has(word: string): boolean {
    return this.#outlines[outlineOf(word)] === 1 && this.#words.has(word);
  }
}

function outlineOf(word: string): number {
  return word === '' ? 0 : (word.length * 961 + word.charCodeAt(0) * 31 + word.charCodeAt(word.length - 1)) & (outlineCount - 1);
}
