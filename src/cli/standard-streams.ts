/** `-` in the place of a file, which stands for standard input or output. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { reasonOf } from './reason.ts';
import { CommandError } from './usage.ts';

let input: Buffer | undefined;

export function isStandardInput(path: string): boolean {
  return ['-', '/dev/stdin', '/dev/fd/0', '/proc/self/fd/0'].includes(path);
}

export function isStandardOutput(path: string): boolean {
  return ['-', '/dev/stdout', '/dev/fd/1', '/proc/self/fd/1'].includes(path);
}

/** Reads a certificate or a key. Standard input gives the same bytes each time. */
export function readSmallFile(path: string): Buffer {
  return isStandardInput(path) ? input ??= readFileSync(0) : readFileSync(path);
}

/** Returns a path at which a child process finds a small file too. */
export function pathForChildren(path: string): string {
  if (!isStandardInput(path)) return path;
  const copy = temporaryPath('standard-input');
  writeFileSync(copy, readSmallFile(path), { mode: 0o600 });
  return copy;
}

/** Returns a path in a private directory, which is removed when the process exits. */
export function temporaryPath(name: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  return join(directory, name);
}

/** Resolves once standard output has taken all pieces. `signal` ends the process, since a write that nobody reads cannot be taken back. */
export async function writeOutput(pieces: AsyncIterable<Buffer>, signal: AbortSignal): Promise<void> {
  const write = promisify<Buffer, void>(process.stdout.write.bind(process.stdout));
  signal.throwIfAborted();
  signal.addEventListener('abort', () => process.exit(1));
  for await (const piece of pieces) {
    await write(piece).catch((error: unknown) => {
      throw new CommandError(`cannot write the output: ${reasonOf(error)}`, { cause: error });
    });
  }
}
