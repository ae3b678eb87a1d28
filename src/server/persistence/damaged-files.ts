/**
 * Moves the damaged files of a node aside, so that it starts empty and copies the data from the others of its group or shard. Until it has, a
 * marker file says that it is not empty by right, and so it is not elected, also after further restarts (replication/survivors.ts).
 */
import { join, resolve } from 'node:path';
import { hasWrongRdbChecksum } from '../../persistence/checksums.ts';
import { ignoreSystemError, removeFile } from '../../base/durable-file.ts';
import { errnoOf } from '../../persistence/errno-of.ts';
import { errnoText } from '../../base/errno-text.ts';
import { diskFiles } from '../../persistence/files.ts';
import { DamageError, PersistenceError } from '../../persistence/persistence-error.ts';
import { readTextFile, replaceTextFile } from '../../persistence/text-file.ts';
import type { Host } from '../host.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'clock' | 'config' | 'logger' | 'pool'>;

/** The files of an AOF, in the order in which they are moved. What a crash leaves in between is found damaged again. */
const logNames = [/^replication\./, /^gen-\d+$/, /^tessera\.layout$/];

export class DamagedFiles {
  /** The folder with the damaged files, while the node lacks their data. */
  keptIn: string | undefined;
  readonly #host: Surroundings;
  readonly #directory: string;
  readonly #markerPath: string;

  constructor(host: Surroundings) {
    const { appendonly, appenddirname, dbfilename, dir } = host.config.values;
    this.#host = host;
    this.#directory = resolve(dir, appendonly ? appenddirname : '');
    this.#markerPath = join(this.#directory, `${appendonly ? 'tessera' : dbfilename}.damaged`);
  }

  /** Called before the data is loaded. */
  recall(): void {
    if (!this.#host.config.values.witness) this.keptIn = readTextFile(diskFiles, this.#markerPath)?.trim();
  }

  /** Throws PersistenceError if the disk does not allow it. */
  moveAside(damage: DamageError): void {
    const { clock, config: { values }, logger } = this.#host;
    const directory = this.#directory;
    const folder = join(directory, damagedName(clock.now()));
    const present = diskFiles.list(directory)!;
    const names = values.appendonly ? logNames.flatMap((pattern) => present.filter((name) => pattern.test(name))) : [values.dbfilename];
    const errno = errnoOf(() => {
      diskFiles.makeDirectory(folder);
      replaceTextFile(diskFiles, this.#markerPath, `${this.#markerPath}.new`, `${folder}\n`);
      for (const name of names) {
        diskFiles.rename(join(directory, name), join(folder, name));
        diskFiles.syncDirectory(folder);
        diskFiles.syncDirectory(directory);
      }
    });
    if (errno !== 0) throw new PersistenceError(`${damage.finding}. The files cannot be moved to ${folder}: ${errnoText(errno)}`);
    this.keptIn = folder;
    logger.warning(`${damage.finding}. This node starts empty, and copies the data from the others. Its files are kept in ${folder}`);
  }

  /** Called once the data is loaded. Throws PersistenceError if it is still missing, and nobody can send it. */
  afterLoad(hasOtherCopies: boolean): void {
    const { pool } = this.#host;
    if (this.keptIn === undefined) return;
    if (Array.from({ length: pool.keyspaces[0]!.databaseCount }).some((_, db) => pool.keyCount(db) > 0)) {
      this.noteRepaired();
    } else if (!hasOtherCopies) {
      throw new PersistenceError(`The damaged files of this node were moved to ${this.keptIn}, and it knows no other node with the data: `
        + `bring the data back, or remove ${this.#markerPath} to start empty`);
    }
  }

  /** Notes that the node has data again, or that an operator has given it up. A marker that cannot be removed only makes a start more careful. */
  noteRepaired(): void {
    if (this.keptIn === undefined) return;
    this.keptIn = undefined;
    void removeFile(this.#markerPath).catch(ignoreSystemError);
  }
}

/** Returns the damage that has failed a load, if any. A snapshot's checksum is at its end, so a changed byte may fail it in any other way first. */
export function damageBehind(error: unknown, dumpPath: string | undefined): DamageError | undefined {
  if (error instanceof DamageError) return error;
  const isDumpDamaged = error instanceof PersistenceError && dumpPath !== undefined && hasWrongRdbChecksum(diskFiles, dumpPath);
  return isDumpDamaged ? new DamageError(`${dumpPath} is damaged: its checksum is wrong`) : undefined;
}

export function damagedName(nowMs: number): string {
  return `damaged-${new Date(nowMs).toISOString().replace(/[-:.]/g, '')}`;
}
