/**
 * The id of this node's copy of the data, by which it is listed as in sync. It gets a new one whenever it may lack something that it has
 * acknowledged, and so at each start. Under `appendfsync always` the id is kept beside the append-only files until they fail to take a write,
 * so that the next process can tell whose writes they have synced. A graceful shutdown leaves the id there under any
 * policy, and in its last snapshot.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ignoreSystemError, removeFile, replaceFile } from '../../base/durable-file.ts';
import { randomHexId } from '../../base/random-hex.ts';
import type { Config } from '../../config/config.ts';
import type { LogControl } from '../../effects/log-control.ts';
import { diskFiles } from '../../persistence/files.ts';
import { readTextFile } from '../../persistence/text-file.ts';
import { copyIdOf } from '../../replication/in-sync.ts';
import type { Facts } from '../../replication/place.ts';
import { logDirectory } from './kept-history.ts';

const fileName = 'replication.copy';
const factName = 'repl-copy';
const randomDigits = 16;

export class Copy {
  /** The node's name among those who elect. */
  name = '';
  /** '' until the data is loaded, and where replication is asynchronous. */
  id = '';
  /** Whether the data is still what the append-only files had at the start. */
  isFromLog = false;
  /** The id of the earlier copy whose whole data was loaded, until the node follows or leads; else ''. */
  savedId = '';
  readonly #config: Config;
  readonly #logControl: LogControl;
  #keptId = '';
  /** Whether a start might find an id. */
  #mayHaveFile = false;
  /** The removal of the file, while that is under way and no id has been kept since. */
  #removal: Promise<void> | undefined;

  constructor(config: Config, logControl: LogControl) {
    this.#config = config;
    this.#logControl = logControl;
    // This hook comes before those that stop syncing.
    config.onChange(['appendonly', 'appendfsync'], () => (this.#isDurable() ? undefined : this.#forget()));
  }

  /** The id under which the files have synced every acknowledged write; '' if there is none. */
  get syncedId(): string {
    return this.#keptId;
  }

  /** Reads the id that was kept. Called before the data is loaded. */
  recall(): void {
    if (!this.#config.values.appendonly) return;
    this.isFromLog = existsSync(join(logDirectory(this.#config.values), 'tessera.layout'));
    if (this.isFromLog) this.#keptId = readTextFile(diskFiles, this.#path)?.trim() ?? '';
    this.#mayHaveFile = this.#keptId !== '';
  }

  /** Called once the data is loaded, which must not change until this resolves. */
  async begin(isSynchronous: boolean, wasCut: boolean, ofSnapshot: Facts = {}): Promise<void> {
    if (!wasCut) this.savedId = this.#keptId || (ofSnapshot[factName] ?? '');
    if (wasCut) this.isFromLog = false;
    if (!isSynchronous || wasCut || !this.#isDurable()) await this.#forget();
    else this.#logControl.setFilesTrusted(this.#keptId !== '');
  }

  /** Takes a name, and a new id with it. */
  setName(name: string): void {
    this.name = name;
    this.id = this.#newId();
  }

  /** Takes a new id, before the data is replaced or after it was harmed. */
  async renew(): Promise<void> {
    this.isFromLog = false;
    this.savedId = '';
    this.id = this.#newId();
    await this.#forget();
  }

  /** Keeps the id if all that the node acknowledges from now on is synced first. Called when it has caught up with a primary, or become one. */
  keep(): void {
    this.savedId = '';
    if (!this.#isDurable() || this.#logControl.refusal !== 0) return;
    this.#logControl.setFilesTrusted(true);
    if (this.#keptId === this.id) return;
    this.#keptId = this.id;
    this.#mayHaveFile = true;
    this.#removal = undefined;
    // Without the file the next start takes a new id, which is safe.
    void replaceFile(this.#path, `${this.id}\n`).catch(ignoreSystemError);
  }

  /**
   * Stops keeping the id if the files have failed, so that reads may show what only memory and replicas have. If the
   * file cannot be removed, reads wait until a later call succeeds, or the disk takes the writes.
   */
  forgetAfterFailure(onForgotten: () => void): void {
    if (!this.#mayHaveFile || this.#removal !== undefined || this.#logControl.error === 0) return;
    void this.#forget().then(onForgotten, ignoreSystemError);
  }

  /** What the snapshot says after which the node takes no client's write. */
  get lastFacts(): Facts {
    return this.id === '' ? {} : { [factName]: this.savedId || this.id };
  }

  /** Called at a shutdown, once the append-only files have synced all data and are closed. */
  async keepAtEnd(): Promise<void> {
    if (this.id === '' || this.#keptId !== '') return;
    await replaceFile(this.#path, `${(this.isFromLog && this.savedId) || this.id}\n`).catch(ignoreSystemError);
  }

  get #path(): string {
    return join(logDirectory(this.#config.values), fileName);
  }

  #newId(): string {
    return copyIdOf(this.name, randomHexId().slice(0, randomDigits));
  }

  #isDurable(): boolean {
    const { values } = this.#config;
    return values.appendonly && values.appendfsync === 'always';
  }

  async #forget(): Promise<void> {
    if (!this.#mayHaveFile) return;
    this.#keptId = '';
    const removal = this.#removal ??= removeFile(this.#path);
    try {
      await removal;
      if (removal !== this.#removal) return;
      this.#mayHaveFile = false;
      this.#logControl.setFilesTrusted(false);
    } finally {
      if (removal === this.#removal) this.#removal = undefined;
    }
  }
}
