/**
 * The users and settings of the snapshot with which a new group begins, until the group has a primary. The snapshot is not loaded again once
 * there are append-only files, so the text is kept beside those, in `tessera.settings`.
 */
import { resolve } from 'node:path';
import { errnoOf } from '../../persistence/errno-of.ts';
import { diskFiles } from '../../persistence/files.ts';
import { settingsFact } from '../../persistence/rdb/saved-settings.ts';
import { readTextFile, replaceTextFile } from '../../persistence/text-file.ts';
import type { Host } from '../host.ts';
import { privateFiles } from './state-file.ts';

export class FoundingSettings {
  text: string | undefined;
  readonly #path: string;

  /** Called once the data is loaded. `isNew` says that it has not been that of a server or a group that served. */
  constructor({ persistence: { dump }, config: { values }, logger }: Pick<Host, 'config' | 'persistence' | 'logger'>, isNew: boolean) {
    const path = this.#path = resolve(values.dir, values.appenddirname, 'tessera.settings');
    this.text = dump?.facts[settingsFact];
    const errno = errnoOf(() => {
      if (!values.appendonly) return;
      if (dump === undefined) this.text = readTextFile(diskFiles, path);
      else if (isNew && this.text !== undefined) replaceTextFile(privateFiles, path, `${path}.new`, this.text);
      else diskFiles.remove(path);
    });
    if (!isNew) this.forget();
    else if (errno !== 0) logger.warning(`Can't use ${path} (errno ${errno}), so the new group may lack the users and settings of its snapshot`);
  }

  forget(): void {
    if (this.text === undefined) return;
    this.text = undefined;
    errnoOf(() => diskFiles.remove(this.#path));
  }
}
