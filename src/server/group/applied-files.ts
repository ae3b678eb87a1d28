/**
 * `group-PORT.applied` says what a member's own files had when that was last put in force in its group. What differs from it has changed since,
 * whatever the times of the files are, and becomes the group's. What does not takes nothing back.
 *
 *   tessera applied 1
 *   NAME SHA-256            a line for each setting
 */
import { openSync } from 'node:fs';
import { crypto } from '../../base/lazy-modules.ts';
import type { ConfigValues } from '../../config/options.ts';
import { errnoOf } from '../../persistence/errno-of.ts';
import { diskFiles, type Files } from '../../persistence/files.ts';
import { readTextFile, replaceTextFile } from '../../persistence/text-file.ts';
import { stateFilePath } from './state-file.ts';

const privateFiles: Files = { ...diskFiles, open: (path) => openSync(path, 'w', 0o600) };
const head = 'tessera applied 1\n';

export class AppliedFiles {
  readonly #path: string;
  readonly #digests = new Map<string, string>();
  #savedText: string | undefined;

  constructor(values: ConfigValues) {
    this.#path = stateFilePath(values).replace(/json$/, 'applied');
  }

  /** Takes what the file says of these settings. Without a readable file, as on a new member or after an earlier release, nothing changes. */
  recall(names: readonly string[]): void {
    errnoOf(() => { this.#savedText = readTextFile(diskFiles, this.#path); });
    if (this.#savedText?.startsWith(head) !== true) return;
    const saved = new Map(this.#savedText.split('\n').map((line) => line.split(' ') as [string, string]));
    for (const name of names) this.#digests.set(name, saved.get(name) ?? '-');
  }

  hasChanged(name: string, value: string): boolean {
    return this.#digests.get(name) !== digestOf(name, value);
  }

  note(name: string, value: string): void {
    this.#digests.set(name, digestOf(name, value));
  }

  /** Writes the file with these settings, if they have changed. After a failure the next call tries again. */
  save(names: readonly string[]): void {
    const text = head + names.map((name) => `${name} ${this.#digests.get(name)}\n`).join('');
    if (text !== this.#savedText && errnoOf(() => replaceTextFile(privateFiles, this.#path, `${this.#path}.new`, text)) === 0) this.#savedText = text;
  }
}

function digestOf(name: string, value: string): string {
  return crypto().hash('sha256', JSON.stringify([name, value]));
}
