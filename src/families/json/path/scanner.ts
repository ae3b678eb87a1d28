/** What both grammars of paths use to move through a text. */
import { JsonError, pathTooDeep } from '../errors.ts';

/** Limits the recursion of parsers and filters. Parentheses and functions count 1. */
const nestingMax = 64;
/** What a filter counts, since its queries may descend through a whole document. */
export const filterNesting = 8;
/** The names that Redis allows without quotes. */
export const bareNameCharacters = '-\\w`~+#%$^/:';

export class Scanner {
  protected readonly text: string;
  protected at = 0;
  #nesting = 0;

  constructor(text: string) {
    this.text = text;
  }

  /** Passes `token` if it comes next. */
  protected accept(token: string): boolean {
    const isNext = this.text.startsWith(token, this.at);
    if (isNext) this.at += token.length;
    return isNext;
  }

  /** Passes and returns what a sticky pattern matches here. */
  protected read(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.at;
    const found = pattern.exec(this.text)?.[0];
    this.at += found?.length ?? 0;
    return found;
  }

  protected nested<Result>(levels: number, parse: () => Result): Result {
    this.#nesting += levels;
    if (this.#nesting > nestingMax) throw new JsonError(pathTooDeep);
    const result = parse();
    this.#nesting -= levels;
    return result;
  }
}
