/** The file in which a member keeps its votes and the roster. Its name has the port, so that members on one machine never share it. */
import { resolve } from 'node:path';
import type { Logger } from '../../base/logger.ts';
import type { ConfigValues } from '../../config/options.ts';
import { type Kept, parseStateFile, type StateFile } from '../../group/status.ts';
import { StartError } from '../../lifecycle/start-error.ts';
import { checksumOfText } from '../../persistence/checksums.ts';
import { diskFiles } from '../../persistence/files.ts';
import { readTextFile } from '../../persistence/text-file.ts';
import { damagedName } from '../persistence/damaged-files.ts';
import { withHashes } from './stored-passwords.ts';

/** The roster has the members' key and the hashes of passwords, so only the server's own user can read the file. */
export const privateFile = { mode: 0o600 };

export function stateFilePath(values: ConfigValues): string {
  return resolve(values.dir, `group-${values.port || values['tls-port']}.json`);
}

/** Returns undefined if there is no file. Throws StartError if it is damaged. */
export function readStateFile(path: string): StateFile | undefined {
  const text = readTextFile(diskFiles, path);
  const state = text === undefined ? undefined : parseChecked(text);
  if (text !== undefined && state === undefined) throw new StartError(`${path} is damaged: remove it, and this member learns its content from the others`);
  return state;
}

/**
 * Moves a damaged file aside, so that the member learns its content from the others. Until then it has only the password of its configuration.
 * If there is none, the file stays and stops the start, unless it shows that the group has none either.
 */
export function moveAsideIfDamaged(values: ConfigValues, logger: Logger, nowMs: number): void {
  const path = stateFilePath(values);
  const text = readTextFile(diskFiles, path);
  if (text === undefined || parseChecked(text) !== undefined) return;
  const isOfLaterRelease = /"format": (?!1,)\d+,/.test(text);
  if (isOfLaterRelease || (values.requirepass === '' && !text.includes('"user default on nopass '))) return;
  const keptIn = `${path}.${damagedName(nowMs)}`;
  diskFiles.rename(path, keptIn);
  logger.warning(`${path} is damaged, so this member learns its content from the others. It is kept as ${keptIn}`);
}

export function printStateFile(name: string, kept: Kept): string {
  const { settings } = kept.roster;
  const roster = settings === undefined ? kept.roster : { ...kept.roster, settings: withHashes(settings) };
  const state: StateFile = { format: 1, name, ...kept, roster };
  const checksum = checksumOfText(JSON.stringify(state));
  return `${JSON.stringify({ checksum, ...state }, undefined, 2)}\n`;
}

/** A file without a checksum was edited, or is of an earlier release. */
function parseChecked(text: string): StateFile | undefined {
  const stored: (StateFile & { readonly checksum?: unknown }) | undefined = parseStateFile(text.trim());
  if (stored === undefined) return undefined;
  const { checksum, ...state } = stored;
  return checksum === undefined || checksum === checksumOfText(JSON.stringify(state)) ? state : undefined;
}
