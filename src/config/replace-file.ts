/**
 * Replaces a file. After a crash it has either the old or the new content, complete. Its mode stays, and so does a symbolic link
 * to it.
 */
import { closeSync, fchmodSync, fsyncSync, openSync, realpathSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { syncDirectory } from '../base/sync-directory.ts';

export function replaceFile(linkOrPath: string, content: Uint8Array): void {
  const present = statSync(linkOrPath, { throwIfNoEntry: false });
  const path = present === undefined ? linkOrPath : realpathSync(linkOrPath);
  const mode = present?.mode ?? 0o644;
  const temporaryPath = `${path}.${process.pid}.tmp`;
  const file = openSync(temporaryPath, 'w', 0o600);
  try {
    try {
      writeFileSync(file, content);
      fchmodSync(file, mode & 0o777);
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
    renameSync(temporaryPath, path);
  } catch (error) {
    rmSync(temporaryPath, { force: true });
    throw error;
  }
  syncDirectory(dirname(path));
}
