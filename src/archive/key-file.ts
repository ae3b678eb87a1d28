/** Reads the secret with which an archive is encrypted. */
import { readFileSync, statSync } from 'node:fs';
import { decodeText } from '../base/text-file.ts';
import { systemReason } from '../config/system-reason.ts';
import { ArchiveError } from './store.ts';

const fileBytesMax = 4096;

/** Returns undefined for the path ''. Throws ArchiveError. */
export function readKeyFile(path: string): Uint8Array | undefined {
  if (path === '') return undefined;
  let text = '';
  try {
    const found = statSync(path);
    if (found.isFile() && found.size <= fileBytesMax) text = decodeText(readFileSync(path)).text.trim();
  } catch (error) {
    throw new ArchiveError(`cannot read the key file ${path}: ${systemReason(error)}`, { cause: error });
  }
  if (!/^[\da-f]{64}$/i.test(text)) throw new ArchiveError(`the key file ${path} has to hold 64 hexadecimal digits, as "openssl rand -hex 32" writes them`);
  return Uint8Array.from(Buffer.from(text, 'hex'));
}
