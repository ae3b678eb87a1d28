/** What a data directory remembers of its archive, so that a server is known as the same one after a crash. */
import { resolve } from 'node:path';
import { diskFiles } from '../../persistence/files.ts';
import { readTextFile, replaceTextFile } from '../../persistence/text-file.ts';

export interface Ownership {
  /** `blank`: the directory began without data. `partial`: a restore has begun to fill it. `whole`: its data has a history. */
  readonly data: 'blank' | 'partial' | 'whole';
  /** The last term that it has begun, and one that it was about to. */
  readonly terms: readonly string[];
}

const fileName = 'tessera.archive';
const pattern = /^tessera archive owner 1\ndata (blank|partial|whole)\nterms((?: [\w-]+)*)\n$/;

export function readOwnership(dir: string): Ownership | undefined {
  const [, data, terms] = pattern.exec(readTextFile(diskFiles, resolve(dir, fileName)) ?? '') ?? [];
  return data === undefined ? undefined : { data: data as Ownership['data'], terms: terms!.split(' ').slice(1) };
}

export function writeOwnership(dir: string, { data, terms }: Ownership): void {
  const path = resolve(dir, fileName);
  replaceTextFile(diskFiles, path, `${path}.new`, `tessera archive owner 1\ndata ${data}\n${['terms', ...terms].join(' ')}\n`);
}
