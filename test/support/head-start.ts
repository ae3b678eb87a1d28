/** Has the servers of tests born large and old (src/base/head-start.ts). Those of the bench and of other tools are not. */
import { crc32 } from 'node:zlib';

let current = '';

/** Gives all further servers the head start that follows from a seed and a test file. */
export function useHeadStartOf(path: string, seed: number): void {
  current = String(crc32(`${seed} ${/\btest\/.*/.exec(path)?.[0]}`));
}

/** Returns a server's TESSERA_HEAD_START. That of this process comes first, and an empty one means no head start. */
export function headStart(): string {
  return process.env['TESSERA_HEAD_START'] ?? current;
}
