/** What a data directory remembers of its archive, so that a server is known as the same one after a crash. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { replaceFile } from '../../base/durable-file.ts';
import { crypto } from '../../base/lazy-modules.ts';
import { diskFiles } from '../../persistence/files.ts';
import { readTextFile } from '../../persistence/text-file.ts';

/**
 * `forked`: as in archive/succession.ts. `promoted`: it is a standby no more, whatever the configuration says. `new-aof`: the sizes that its terms
 * tell are those of another AOF. `at-…`: the place in which its data is known to be the owner's.
 */
export type Flag = 'forked' | 'promoted' | 'new-aof' | Place;
export type Place = `at-${string}`;

export interface Ownership {
  /** `blank`: the directory began without data. `partial`: a restore has begun to fill it. `whole`: its data has a history. */
  readonly data: 'blank' | 'partial' | 'whole';
  /** The last term that it has begun, and one that it was about to. */
  readonly terms: readonly string[];
  readonly flags: readonly Flag[];
}

const fileName = 'tessera.archive';
const machineIdPath = '/etc/machine-id';
const pattern = /^tessera archive owner 1\ndata (blank|partial|whole)\nterms((?: [\w-]+)*)\n(?:flags ([\w -]+)\n)?$/;

export function readOwnership(dir: string): Ownership | undefined {
  const [, data, terms, flags] = pattern.exec(readTextFile(diskFiles, resolve(dir, fileName)) ?? '') ?? [];
  if (data === undefined) return undefined;
  return { data: data as Ownership['data'], terms: terms!.split(' ').slice(1), flags: (flags?.split(' ') ?? []) as Flag[] };
}

/**
 * Returns what tells a directory from its copies. A copy of its files has another time of creation, or inode where the
 * file system keeps no such time. A copy of its whole volume is on another machine. Containers have no machine id.
 */
export function placeOf(dir: string): Place {
  const { birthtimeNs, ino } = statSync(dir, { bigint: true });
  const machineId = existsSync(machineIdPath) ? readFileSync(machineIdPath, 'latin1') : '';
  return `at-${crypto().hash('sha256', `${birthtimeNs || ino} ${machineId}`).slice(0, 16)}`;
}

export async function writeOwnership(dir: string, { data, terms, flags }: Ownership): Promise<void> {
  const path = resolve(dir, fileName);
  const flagLine = flags.length === 0 ? '' : `flags ${flags.join(' ')}\n`;
  await replaceFile(path, `tessera archive owner 1\ndata ${data}\n${['terms', ...terms].join(' ')}\n${flagLine}`);
}
