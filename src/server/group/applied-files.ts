/**
 * `group-PORT.applied` says what a member's own files had when that was last put in force in its group. What differs from it has changed since,
 * whatever the times of the files are, and becomes the group's. What does not takes nothing back.
 *
 *   tessera applied 1
 *   NAME SHA-256            a line for each setting
 *   checksum CRC-32         of all lines before
 */
import { crypto } from '../../base/lazy-modules.ts';
import type { ConfigValues } from '../../config/options.ts';
import { checksumOfText } from '../../persistence/checksums.ts';
import { errnoOf } from '../../persistence/errno-of.ts';
import { diskFiles } from '../../persistence/files.ts';
import { readTextFile, replaceTextFile } from '../../persistence/text-file.ts';
import { privateFiles, stateFilePath } from './state-file.ts';

const head = 'tessera applied 1\n';

export class AppliedFiles {
  readonly #path: string;
  readonly #digests = new Map<string, string>();
  #savedText: string | undefined;

  constructor(values: ConfigValues) {
    this.#path = stateFilePath(values).replace(/json$/, 'applied');
  }

  /** Takes what the file says of these settings. Without an intact file, as on a new member or after an earlier release, nothing changes. */
  recall(names: readonly string[]): void {
    errnoOf(() => { this.#savedText = readTextFile(diskFiles, this.#path); });
    const text = this.#savedText ?? '';
    if (!text.startsWith(head) || text !== withChecksum(text.slice(0, text.lastIndexOf('checksum ')))) return;
    const saved = new Map(text.split('\n').map((line) => line.split(' ') as [string, string]));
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
    const text = withChecksum(head + names.map((name) => `${name} ${this.#digests.get(name)}\n`).join(''));
    if (text !== this.#savedText && errnoOf(() => replaceTextFile(privateFiles, this.#path, `${this.#path}.new`, text)) === 0) this.#savedText = text;
  }
}

function withChecksum(lines: string): string {
  return `${lines}checksum ${checksumOfText(lines)}\n`;
}

function digestOf(name: string, value: string): string {
  return crypto().hash('sha256', JSON.stringify([name, value]));
}
