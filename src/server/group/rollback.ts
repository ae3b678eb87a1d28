/** Finds out whether a member's next start would be that of an older version, into which its data does not fit. */
import { join } from 'node:path';
import { readText } from '../../base/host-limits.ts';
import { needsPlainMemory, plainExcessText } from '../../health/fullness.ts';
import type { Fields } from '../../health/info-fields.ts';
import { rollbackTooSmall } from '../../protocol/group-errors.ts';

/** Returns the reason against a restart, or ''. `info` has INFO memory, and `mainPath` is where the program began. */
export function rollbackRefusal(info: Fields, mainPath = process.argv[1] ?? ''): string {
  const excess = plainExcessText(info);
  const version = excess === undefined ? undefined : installedVersion(mainPath);
  return version !== undefined && needsPlainMemory(version) ? rollbackTooSmall(version, excess!) : '';
}

/** The program begins at src/main.ts or dist/src/main.js of its package, which may have been replaced since. */
function installedVersion(mainPath: string): string | undefined {
  const manifests = ['../..', '../../..'].map((up) => readText(join(mainPath, up, 'package.json')));
  const manifest = manifests.find((text) => /"name":\s*"tessera-server"/.test(text));
  return /"version":\s*"([^"]+)"/.exec(manifest ?? '')?.[1];
}
