/**
 * `group-PORT.applied` says what a member's own files had when that was last put in force in its group. What differs from it has changed since,
 * whatever the times of the files are, and becomes the group's. What does not takes nothing back.
 *
 *   tessera applied 2
 *   NAME SHA-256            a line for each item that the files had (settings/items.ts). Version 1 has only passwords from files
 *   settings JSON           the group's settings as backups have them, for a start without a roster. Optional
 *   checksum CRC-32         of all lines before
 */
import { ignoreSystemError, replaceFile } from '../../base/durable-file.ts';
import type { ConfigValues } from '../../config/options.ts';
import { escaped, unescaped } from '../../group/status.ts';
import { checksumOfText } from '../../persistence/checksums.ts';
import { errnoOf } from '../../persistence/errno-of.ts';
import { diskFiles } from '../../persistence/files.ts';
import { readTextFile } from '../../persistence/text-file.ts';
import { type Digests, updated } from '../settings/items.ts';
import { privateFile, stateFilePath } from './state-file.ts';

export class AppliedFiles {
  digests: Digests;
  /** The JSON of the line `settings`; '' if there is none. */
  settings: string;
  /** Resolves when the last `save` has ended. */
  saved: Promise<void> = Promise.resolve();
  readonly #path: string;
  #savedText: string | undefined;

  /** Where no intact file says otherwise, as on a new member, the `present` items count as applied. `secretNames` are those from files of their own. */
  constructor(values: ConfigValues, present: Digests, secretNames: readonly string[]) {
    this.#path = appliedFilePath(values);
    errnoOf(() => { this.#savedText = readTextFile(diskFiles, this.#path); });
    const text = this.#savedText ?? '';
    const version = text === withChecksum(text.slice(0, text.lastIndexOf('checksum '))) ? /^tessera applied (\d+)\n/.exec(text)?.[1] : undefined;
    const saved = new Map(Array.from(text.matchAll(/^(.+) ([\da-f]{64})$/gm), ([, name, digest]) => [unescaped(name!), digest!]));
    this.digests = version === '2' ? saved : updated(present, saved, version === '1' ? secretNames : []);
    this.settings = (version && /^settings (\{.*)$/m.exec(text)?.[1]) ?? '';
  }

  /** Writes the file if it has changed. After a failure the next call tries again. */
  save(): void {
    const lines = Array.from(this.digests, ([name, digest]) => `${escaped(name)} ${digest}\n`);
    const settings = this.settings && `settings ${this.settings}\n`;
    const text = withChecksum(`tessera applied 2\n${lines.toSorted().join('')}${settings}`);
    if (text === this.#savedText) return;
    this.#savedText = text;
    this.saved = replaceFile(this.#path, text, privateFile).catch((error: unknown) => {
      ignoreSystemError(error);
      this.#savedText = undefined;
    });
  }
}

export function appliedFilePath(values: ConfigValues): string {
  return stateFilePath(values).replace(/json$/, 'applied');
}

function withChecksum(lines: string): string {
  return `${lines}checksum ${checksumOfText(lines)}\n`;
}
