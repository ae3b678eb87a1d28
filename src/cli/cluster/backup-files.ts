/**
 * The files of a cluster's backup. A directory holds an RDB file of each primary and manifest.json, which is written last: a directory
 * without it is no backup. Only keys in the slots that the manifest gives a file belong to the backup, since a snapshot may also have keys
 * that were on their way to or from the node.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import { SLOT_COUNT } from '../../base/crc16.ts';
import { replaceFile } from '../../base/durable-file.ts';
import { slotOfKey } from '../../base/slot-of-key.ts';
import { FileWindow } from '../../persistence/file-window.ts';
import { diskFiles } from '../../persistence/files.ts';
import { PersistenceError } from '../../persistence/persistence-error.ts';
import { LeftOut } from '../../persistence/rdb/left-out.ts';
import { RdbFile } from '../../persistence/rdb/rdb-file.ts';
import type { RdbKey, RdbKeyName } from '../../persistence/rdb/rdb-file.ts';
import { parseSavedSettings, type SavedSettings, settingsFact } from '../../persistence/rdb/saved-settings.ts';
import { reasonOf } from '../reason.ts';
import { countSlots, slotsIn, slotsOutside } from '../slot-ranges.ts';
import type { SlotRange } from '../slot-ranges.ts';
import { isStandardInput } from '../standard-streams.ts';
import { CommandError } from '../usage.ts';
import { type BackupInput, gzipMark, openInput, plainOrGzipped } from './backup-input.ts';

export interface BackupPart extends BackupInput {
  /** The name of the RDB file in the directory. */
  readonly file: string;
  readonly slots: readonly SlotRange[];
}

export interface Manifest {
  readonly format: typeof format;
  readonly createdAt: string;
  /** The other fields of a part are for people, and are not read. */
  readonly parts: readonly (BackupPart & { readonly node: string; readonly server: string; readonly keys: number; readonly bytes: number })[];
}

/** What a file holds. */
export interface Contents {
  readonly keys: number;
  /** The number of keys outside database 0. */
  readonly foreignKeys: number;
  readonly functions: readonly Uint8Array[];
  readonly definitions: Readonly<RdbFile['definitions']>;
  readonly saved: SavedSettings | undefined;
}

export const format = 1;
export const manifestName = 'manifest.json';
/** The number of keys that are read before signals get their turn. */
const keysPerTurn = 10_000;

export function writeManifest(directory: string, manifest: Manifest): Promise<void> {
  const path = join(directory, manifestName);
  return replaceFile(path, `${JSON.stringify(manifest, undefined, 2)}\n`, { temporary: `${path}.part`, mode: 0o600 });
}

/** Returns the parts of the backup at `path`, which is a directory, its manifest, a single RDB file, or `-`. Throws CommandError. */
export async function readBackup(path: string, signal: AbortSignal): Promise<{ readonly directory: string; readonly parts: readonly BackupPart[] }> {
  const slots = [{ start: 0, end: SLOT_COUNT - 1 }];
  if (isStandardInput(path)) return { directory: '', parts: [{ file: 'standard input', slots, ...await openInput(path, signal) }] };
  if (!existsSync(path)) throw new CommandError(`cannot read ${path}: No such file or directory`);
  const isDirectory = statSync(path).isDirectory();
  const directory = isDirectory ? path : dirname(path);
  if (!isDirectory && basename(path, '.gz') !== manifestName) {
    return { directory, parts: [{ file: basename(path), slots, ...await openInput(path, signal) }] };
  }
  const parts: BackupPart[] = [];
  for (const part of readParts(plainOrGzipped(join(directory, manifestName)))) parts.push(await verifyChecksum(directory, part, signal));
  return { directory, parts };
}

/** Resolves with the part as it can be read. Throws CommandError. */
export async function verifyChecksum(directory: string, { file, slots, sha256 }: BackupPart, signal: AbortSignal): Promise<BackupPart> {
  const path = plainOrGzipped(join(directory, file));
  const input = await openInput(path, signal);
  if (input.sha256 !== sha256) throw new CommandError(`${path} is damaged: its checksum is not the one in the manifest`);
  return { file: basename(path), slots, ...input };
}

/** Reads a whole file. Values that cannot be loaded here are an error, unless `skipsUnknown`. Throws CommandError. */
export async function survey(directory: string, part: BackupPart, signal: AbortSignal, skipsUnknown: boolean): Promise<Contents> {
  let [keys, foreignKeys] = [0, 0];
  return await withFile(directory, part, new LeftOut(skipsUnknown), async (file, isInPart) => {
    const count = (name: RdbKeyName): boolean => {
      if (!isInPart(name)) return false;
      if (name.db !== 0) foreignKeys++;
      return ++keys % keysPerTurn === 0;
    };
    while (file.next(count, false) !== undefined) await nextTurn(undefined, { signal });
    const saved = parseSavedSettings(file.facts[settingsFact]);
    return { keys, foreignKeys, saved, functions: file.functions, definitions: file.definitions };
  });
}

/** Calls `use` with each key of a part, and waits for what it returns. Throws CommandError. */
export async function eachKey(directory: string, part: BackupPart, use: (key: RdbKey) => Promise<void> | undefined): Promise<void> {
  await withFile(directory, part, new LeftOut(), async (file, isInPart) => {
    for (let key = file.next(isInPart); key !== undefined; key = file.next(isInPart)) await use(key);
  });
}

export function slotOfName({ key }: RdbKeyName): number {
  return slotOfKey(Buffer.from(key.buffer, key.byteOffset, key.length));
}

async function withFile<T>(
  directory: string, part: BackupPart, leftOut: LeftOut, use: (file: RdbFile, isInPart: (name: RdbKeyName) => boolean) => Promise<T>,
): Promise<T> {
  const { copy } = part;
  const files = copy === undefined ? diskFiles : { ...diskFiles, open: () => copy.file, close: () => undefined };
  const window = new FileWindow(files, join(directory, part.file));
  const slots = new Set(slotsIn(part.slots));
  try {
    const file = new RdbFile(window, 'dump', leftOut);
    const result = await use(file, (name) => slots.has(slotOfName(name)));
    if (file.isAtCommand) throw new CommandError(`${window.path} has commands between its keys, which only a server can load`);
    return result;
  } catch (error) {
    throw error instanceof PersistenceError ? new CommandError(error.message, { cause: error }) : error;
  } finally {
    window.close();
  }
}

function readParts(path: string): readonly BackupPart[] {
  if (!existsSync(path)) throw new CommandError(`${dirname(path)} has no ${manifestName}: it is no backup, or one that was not finished`);
  let manifest: Partial<Manifest> | null;
  try {
    const bytes = readFileSync(path);
    manifest = JSON.parse((bytes[0] === gzipMark ? gunzipSync(bytes) : bytes).toString().replace(/^\uFEFF/, '')) as Partial<Manifest> | null;
  } catch (error) {
    throw new CommandError(`cannot read ${path}: ${reasonOf(error)}`, { cause: error });
  }
  if (Number(manifest?.format) > format) throw new CommandError(`${path} has format ${manifest!.format}, which needs a newer release`);
  const parts = manifest?.parts;
  if (manifest?.format !== format || !Array.isArray(parts) || !parts.every(isPart)) throw new CommandError(`${path} is damaged, or no manifest of a backup`);
  const ranges = (parts as readonly BackupPart[]).flatMap(({ slots }) => slots);
  if (!coverAllSlots(ranges)) throw new CommandError(`${path} is damaged: its parts do not have each slot once`);
  return parts;
}

export function coverAllSlots(ranges: readonly SlotRange[]): boolean {
  return countSlots(ranges) === SLOT_COUNT && slotsOutside(ranges).length === 0;
}

function isPart(part: Partial<BackupPart> | null): boolean {
  const { file, sha256, slots } = part ?? {};
  return typeof file === 'string' && file === basename(file) && typeof sha256 === 'string' && Array.isArray(slots) && slots.every(isRange);
}

function isRange(range: Partial<SlotRange> | null): boolean {
  const { start = Number.NaN, end = Number.NaN } = range ?? {};
  return Number.isInteger(start) && Number.isInteger(end) && start >= 0 && start <= end && end < SLOT_COUNT;
}
