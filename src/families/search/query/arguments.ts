/** Walks through the arguments of a command, which have one character a byte. */
import { SearchError } from '../search-error.ts';
import { readCount } from './numbers.ts';

export class Arguments {
  readonly #words: readonly string[];
  position = 0;

  constructor(words: readonly string[]) {
    this.#words = words;
  }

  get isAtEnd(): boolean {
    return this.position === this.#words.length;
  }

  /** Returns the next argument in upper case, without moving. */
  peek(): string {
    return this.#words[this.position]?.slice(0, 32).toUpperCase() ?? '';
  }

  accept(keyword: string): boolean {
    return this.peek() === keyword && ++this.position > 0;
  }

  /** `option` is named in errors. */
  text(option: string): string {
    return this.#words[this.position++] ?? badArguments(option, 'Expected an argument, but none provided');
  }

  count(option: string): number {
    const count = readCount(this.text(option));
    return Number.isNaN(count) ? badArguments(option, 'Could not convert argument to expected type') : count;
  }

  /** Reads a count, and so many arguments. */
  list(option: string): string[] {
    const count = this.count(option);
    if (count > this.#words.length - this.position) badArguments(option, 'Expected an argument, but none provided');
    return this.#words.slice(this.position, this.position += count);
  }

  /** Reads what is behind LIMIT. */
  window(resultsMax: number): { offset: number; count: number } {
    const [offset, count] = [readCount(this.#words[this.position++] ?? ''), readCount(this.#words[this.position++] ?? '')];
    if (Number.isNaN(offset + count)) throw new SearchError('LIMIT needs two numeric arguments');
    if (count > resultsMax) throw new SearchError(`LIMIT exceeds maximum of ${resultsMax}`);
    if (offset > resultsMax) throw new SearchError(`OFFSET exceeds maximum of ${resultsMax}`);
    return { offset, count };
  }

  failUnknown(): never {
    throw new SearchError(`Unknown argument \`${this.#words[this.position]!.slice(0, 128)}\` at position ${this.position + 1} for <main>`);
  }
}

export function badArguments(option: string, reason: string): never {
  throw new SearchError(`Bad arguments for ${option}: ${reason}`);
}

/** Reads `name [AS alias] ...`, as RETURN and LOAD have it. */
export function aliasedNames(words: readonly string[], option: string): { name: string; alias: string | undefined }[] {
  const list = new Arguments(words);
  const names = [];
  while (!list.isAtEnd) {
    const name = list.text(option);
    const hasAlias = list.accept('AS');
    if (hasAlias && list.isAtEnd) throw new SearchError(`${option} path AS name - must be accompanied with NAME`);
    names.push({ name, alias: hasAlias ? list.text(option) : undefined });
  }
  return names;
}
