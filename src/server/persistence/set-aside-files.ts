/** Measures the copies of data that a node has set aside and never deletes, so that health can name them. */
import { join, resolve } from 'node:path';
import { diskSpace } from '../../base/disk-space.ts';
import { fileSystem } from '../../base/lazy-modules.ts';
import type { ConfigValues } from '../../config/options.ts';
import type { SetAsideFiles } from '../../observe/info/info-source.ts';

/** Data that a sync or an archive has replaced, damaged files, an outdated AOF, and the AOF of a Redis. */
const setAsideName = /^(replaced-.+\.rdb|damaged-\d.+|.+\.outdated-\d+|redis-server-\d+)$/;
const namesMax = 10;

/** Resolves with undefined if there are none. Rejects if a file goes meanwhile, or the disk fails. */
export async function findSetAsideFiles({ dir, appenddirname }: ConfigValues): Promise<SetAsideFiles | undefined> {
  const inDir = await fileSystem().readdir(resolve(dir));
  const inLogs = inDir.includes(appenddirname) ? await fileSystem().readdir(resolve(dir, appenddirname)) : [];
  const names = [...inDir.filter(isSetAside), ...inLogs.filter(isSetAside).map((name) => join(appenddirname, name))];
  const disk = names.length === 0 ? undefined : await diskSpace(dir);
  if (disk === undefined) return undefined;
  const files = [];
  for (const name of names) files.push({ name, bytes: await bytesIn(resolve(dir, name)) });
  const largest = files.toSorted((one, other) => other.bytes - one.bytes).slice(0, namesMax);
  const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
  return { names: largest.map(({ name }) => name), bytes, freeBytes: disk.freeBytes };
}

function isSetAside(name: string): boolean {
  return setAsideName.test(name);
}

async function bytesIn(path: string): Promise<number> {
  const stats = await fileSystem().stat(path);
  if (!stats.isDirectory()) return stats.size;
  let bytes = 0;
  for (const name of await fileSystem().readdir(path)) bytes += await bytesIn(join(path, name));
  return bytes;
}
