/**
 * The scripts that a member has passed on. Clients take it that a script stays loaded as long as their connection lasts, and some cannot recover
 * from NOSCRIPT in a transaction. Their connections outlast the primary, so the member loads these scripts into the next one.
 */
import { fullNames } from '../../commands/table/table.ts';
import type { Request } from '../../protocol/request.ts';

const countMax = 500;
const bytesMax = 8 * 1024 * 1024;

/** The argument in which each command has the text of a script; 0 if it has none. */
const textAt = Uint8Array.from(fullNames, (name) => (name === 'eval' || name === 'eval_ro' ? 1 : name === 'script|load' ? 2 : 0));
const flushId = fullNames.indexOf('script|flush');

export class KnownScripts {
  /** The texts, one character a byte, the least recently sent first. */
  readonly #texts = new Set<string>();
  #usedBytes = 0;

  get texts(): ReadonlySet<string> {
    return this.#texts;
  }

  note(request: Request): void {
    if (request.id === flushId) {
      this.#texts.clear();
      this.#usedBytes = 0;
    }
    const at = textAt[request.id]!;
    if (at === 0 || request.length(at) > bytesMax) return;
    const text = request.text(at);
    if (!this.#texts.delete(text)) this.#usedBytes += text.length;
    this.#texts.add(text);
    for (const oldest of this.#texts) {
      if (this.#texts.size <= countMax && this.#usedBytes <= bytesMax) return;
      this.#texts.delete(oldest);
      this.#usedBytes -= oldest.length;
    }
  }
}
