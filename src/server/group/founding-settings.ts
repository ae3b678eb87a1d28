/**
 * The users and settings of the snapshot with which a new group begins, until the group has a primary. The snapshot is not loaded again once
 * there are append-only files, so the text is kept beside those, in `tessera.settings`.
 */
import { resolve } from 'node:path';
import { ignoreSystemError, removeFile, replaceFile } from '../../base/durable-file.ts';
import { systemReason } from '../../config/system-reason.ts';
import { diskFiles } from '../../persistence/files.ts';
import { settingsFact } from '../../persistence/rdb/saved-settings.ts';
import { readTextFile } from '../../persistence/text-file.ts';
import type { Host } from '../host.ts';
import { privateFile } from './state-file.ts';

export class FoundingSettings {
  text: string | undefined;
  readonly #path: string;

  /** Called once the data is loaded. `isNew` says that it has not been that of a server or a group that served. */
  constructor({ persistence: { dump }, config: { values }, logger }: Pick<Host, 'config' | 'persistence' | 'logger'>, isNew: boolean) {
    const path = this.#path = resolve(values.dir, values.appenddirname, 'tessera.settings');
    this.text = isNew ? dump?.facts[settingsFact] : undefined;
    if (!values.appendonly) return;
    this.#open(isNew && dump === undefined).catch((error: unknown) => {
      const consequence = 'the new group may lack the users and settings of its snapshot';
      if (isNew) logger.warning(`Can't use ${path} (${systemReason(error)}), so ${consequence}`);
    });
  }

  async #open(isRecalled: boolean): Promise<void> {
    if (isRecalled) this.text = readTextFile(diskFiles, this.#path);
    else if (this.text === undefined) await removeFile(this.#path);
    else await replaceFile(this.#path, this.text, privateFile);
  }

  forget(): void {
    if (this.text === undefined) return;
    this.text = undefined;
    void removeFile(this.#path).catch(ignoreSystemError);
  }
}
