/** Writes a section of INFO. Most fields are as they were the last time, and so their lines are kept. */
import type { Field } from './section.ts';

export class SectionText {
  /** The heading, and a line for each of `fields`. */
  readonly #lines: string[];
  #fields: readonly Field[] = [];
  #text: string;

  constructor(title: string) {
    this.#text = `# ${title}\r\n`;
    this.#lines = [this.#text];
  }

  of(fields: readonly Field[]): string {
    const before = this.#fields;
    let isSame = fields.length === before.length;
    if (fields.length < before.length) this.#lines.length = fields.length + 1;
    for (let i = 0; i < fields.length; i++) {
      const field = fields[i]!;
      if (i < before.length && field[0] === before[i]![0] && field[1] === before[i]![1]) continue;
      this.#lines[i + 1] = `${field[0]}:${field[1]}\r\n`;
      isSame = false;
    }
    this.#fields = fields;
    return isSame ? this.#text : (this.#text = this.#lines.join(''));
  }
}
