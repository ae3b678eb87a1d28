/** The file in which a member keeps its votes and the roster. Its name has the port, so that members on one machine never share it. */
import { openSync } from 'node:fs';
import { resolve } from 'node:path';
import type { ConfigValues } from '../../config/options.ts';
import { type Kept, parseStateFile, type StateFile } from '../../group/status.ts';
import { StartError } from '../../lifecycle/start-error.ts';
import { diskFiles, type Files } from '../../persistence/files.ts';
import { readTextFile, replaceTextFile } from '../../persistence/text-file.ts';

/** The roster may have passwords, so only the server's own user can read the file. */
const privateFiles: Files = { ...diskFiles, open: (path) => openSync(path, 'w', 0o600) };

export function stateFilePath(values: ConfigValues): string {
  return resolve(values.dir, `group-${values.port || values['tls-port']}.json`);
}

/** Returns undefined if there is no file. Throws StartError if it is damaged. */
export function readStateFile(path: string): StateFile | undefined {
  const text = readTextFile(diskFiles, path);
  const state = text === undefined ? undefined : parseStateFile(text.trim());
  if (text !== undefined && state === undefined) throw new StartError(`${path} is damaged: remove it, and this member learns its content from the others`);
  return state;
}

export function writeStateFile(path: string, name: string, kept: Kept): void {
  const state: StateFile = { format: 1, name, ...kept };
  replaceTextFile(privateFiles, path, `${path}.new`, `${JSON.stringify(state, undefined, 2)}\n`);
}
