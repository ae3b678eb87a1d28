/**
 * Watches that the next start would find the data. Writes to a file succeed after it has been deleted or moved, so only
 * a look at the paths shows that. A directory is told from a copy in its place by its inode, which the system does not
 * give to another one while the node has a file open in it.
 *
 * Writes are refused while the files are lost. Nothing is written anew unasked while the node runs, since an operator
 * may be putting a backup in place.
 */
import { dirname, resolve } from 'node:path';
import { fileSystem } from '../../base/lazy-modules.ts';
import { LogWord } from '../../effects/effect-log.ts';
import type { SetAsideFiles } from '../../observe/info/info-source.ts';
import { runJob } from '../../persistence/file-job.ts';
import { diskFiles } from '../../persistence/files.ts';
import {
  emptyLayout,
  generationDirectory,
  layoutName,
  shardDirectory,
  writingLayout,
} from '../../persistence/layout.ts';
import { incrementName, manifestName } from '../../persistence/manifest.ts';
import { PersistenceError } from '../../persistence/persistence-error.ts';
import type { Host } from '../host.ts';
import { reenterDirectory } from '../threads/working-directory.ts';
import { neverUsedMs, noteVerdict, noteWrittenMs, tryNotedWrittenMs } from './dump-age.ts';
import { findSetAsideFiles } from './set-aside-files.ts';

type Surroundings = Pick<Host, 'clock' | 'config' | 'logger' | 'pool'>;

/** What the node keeps in its directory. */
export interface KeptFiles {
  readonly root: string;
  readonly generation: number;
  /** Undefined unless the append-only files of `generation` are being written. */
  readonly logLengths: object | undefined;
  readonly isOn: boolean;
  readonly saves: { readonly hasSavePoints: boolean; noteLoss(isLost: boolean): void };
}

/** The directory is looked at every second, and the files in it this often. */
const secondsBetweenFileLooks = 10;

export class DataDirectory {
  /** What has become of the files, as a clause; '' while they are in place. */
  loss = '';
  /** The time in `tessera.written`. It is an earlier process's if this one could store none, as on a full disk. */
  notedMs: number | undefined;
  setAside: SetAsideFiles | undefined;
  readonly #host: Surroundings;
  readonly #files: KeptFiles;
  /** The inodes of `dir` when a snapshot was last written or loaded, and of the generation in force. */
  readonly #inodes = new Map<string, number | undefined>();
  #noteCount = 0;
  #seconds = 0;
  #isLooking = false;

  constructor(host: Surroundings, files: KeptFiles) {
    this.#host = host;
    this.#files = files;
  }

  /** Has to be called when the node has loaded or written all of its data. */
  async noteFiles(kind: 'snapshot' | 'logs'): Promise<void> {
    const { root, generation } = this.#files;
    const path = kind === 'logs' ? generationDirectory(root, generation) : resolve(this.#host.config.values.dir);
    const inode = await inodeOf(path).catch(() => undefined);
    if (kind === 'logs') for (const old of this.#inodes.keys()) if (old.startsWith(root)) this.#inodes.delete(old);
    this.#inodes.set(path, inode);
    this.#noteCount++;
    if (kind === 'logs' || !this.#files.isOn) this.#setLoss('');
  }

  /**
   * Notes that the append-only files have had the data until now, and with it all of the snapshot at `dumpPath`.
   * An export is what BGREWRITEAOF writes while the AOF is off.
   */
  async noteUse(dumpPath?: string, isExport = false): Promise<void> {
    const { root } = this.#files;
    if (this.loss !== '') return;
    // In this order, since a new time voids the snapshot's own mark (dump-age.ts).
    if (dumpPath !== undefined) await noteVerdict(root, dumpPath, 'covered');
    const timeMs = isExport ? neverUsedMs : Math.floor(this.#host.clock.now());
    if (await noteWrittenMs(root, timeMs)) this.notedMs = timeMs;
    else this.notedMs ??= tryNotedWrittenMs(root);
  }

  everySecond(): void {
    if (this.#isLooking) return;
    const looksAtFiles = ++this.#seconds % secondsBetweenFileLooks === 0 || this.loss !== '';
    this.#isLooking = true;
    const measured = this.#seconds % secondsBetweenFileLooks === 1 && this.#measureSetAside();
    void Promise.all([this.look(looksAtFiles), measured]).finally(() => (this.#isLooking = false));
  }

  /** Updates `loss`, and resolves with it. A disk that answers with other errors has lost nothing so far. */
  async look(looksAtFiles = true): Promise<string> {
    const state = this.#state;
    const loss = await this.#findLoss(looksAtFiles).catch(() => this.loss);
    // The node itself may have gone on to other files meanwhile.
    if (state === this.#state) this.#setLoss(loss);
    if (this.loss !== '') reenterDirectory();
    return this.loss;
  }

  /**
   * Prepares the place of lost append-only files for a new generation. Throws PersistenceError if `dir` is gone, which
   * may be a volume, or if other data has taken their place.
   */
  async reclaim(lock: () => Promise<void>): Promise<void> {
    const { root, generation } = this.#files;
    const { pool } = this.#host;
    const dir = dirname(root);
    if ((await inodeOf(dir)) === undefined) throw new PersistenceError(`${dir} is gone: create it again`);
    const own = generationDirectory(root, generation);
    const isOwn = (await inodeOf(own)) === this.#inodes.get(own);
    if (!isOwn && (await namesIn(root)).some((name) => /^gen-\d+$|\.manifest$/.test(name))) {
      throw new PersistenceError(`${root} holds other files than the server has written: move them away`);
    }
    await lock();
    // The next generation gets a new number, and a start before it is complete does not take the data to be empty.
    await runJob(writingLayout(diskFiles, root, { ...emptyLayout, generation, shardCount: pool.effectLogs.length }));
  }

  /** Changes whenever the node expects other files. */
  get #state(): string {
    const { generation, isOn, logLengths } = this.#files;
    return [this.#noteCount, generation, isOn, logLengths === undefined, ...this.#sequences].join();
  }

  get #sequences(): number[] {
    return this.#host.pool.effectLogs.map(({ words }) => words[LogWord.fileSequence]!);
  }

  async #findLoss(looksAtFiles: boolean): Promise<string> {
    const { root, generation, isOn, logLengths, saves } = this.#files;
    const { dir, appendfilename, witness } = this.#host.config.values;
    if (!isOn) return saves.hasSavePoints && !witness ? await this.#lossOf(resolve(dir)) : '';
    if (logLengths === undefined) return this.loss;
    const loss = await this.#lossOf(generationDirectory(root, generation));
    if (loss !== '' || !looksAtFiles) return loss;
    if (!(await namesIn(root)).includes(layoutName)) return `${root}/${layoutName} is gone`;
    for (const [shard, sequence] of this.#sequences.entries()) {
      const directory = shardDirectory(root, generation, shard);
      const names = await namesIn(directory);
      const needed = [manifestName(appendfilename), ...(sequence > 0 ? [incrementName(appendfilename, sequence)] : [])];
      const missing = needed.find((name) => !names.includes(name));
      if (missing !== undefined) return `${directory}/${missing} is gone`;
    }
    return '';
  }

  async #lossOf(directory: string): Promise<string> {
    const inode = await inodeOf(directory);
    if (inode === undefined) return `${directory} is gone`;
    return inode === (this.#inodes.get(directory) ?? inode) ? '' : `${directory} has been replaced`;
  }

  async #measureSetAside(): Promise<void> {
    this.setAside = await findSetAsideFiles(this.#host.config.values).catch(() => undefined);
  }

  #setLoss(loss: string): void {
    if (loss === this.loss) return;
    this.loss = loss;
    this.#files.saves.noteLoss(loss !== '');
    reenterDirectory();
    if (loss === '') this.#host.logger.notice('The data files are in place again');
    else this.#host.logger.warning(`WARNING ${loss}, so a start would not find the data that is in memory`);
  }
}

function isStillThere(error: unknown): boolean {
  return !['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '');
}

function unlessGone<Result>(look: Promise<Result>): Promise<Result | undefined> {
  return look.catch((error: unknown) => {
    if (isStillThere(error)) throw error;
    return undefined;
  });
}

/** Resolves with undefined if nothing is there, and with 0 where a file system has no inodes. */
function inodeOf(path: string): Promise<number | undefined> {
  return unlessGone(fileSystem().stat(path)).then((found) => found && (found.ino || 0));
}

async function namesIn(directory: string): Promise<string[]> {
  return (await unlessGone(fileSystem().readdir(directory))) ?? [];
}
