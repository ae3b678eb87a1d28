/**
 * `tessera cluster backup`: fetches a snapshot of every primary at the same time. The backup counts only if no slot has changed its
 * owner meanwhile, since a key could be in no snapshot then. A run after an interruption fetches all again, so that no part is older.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { makeDirectory } from '../../base/make-directory.ts';
import { formatAmount, formatKeys, plural } from '../amounts.ts';
import { fetchSnapshot } from '../fetch-snapshot.ts';
import { reasonOf } from '../reason.ts';
import { countSlots, rangesText } from '../slot-ranges.ts';
import { CommandError } from '../usage.ts';
import { coverAllSlots, format, manifestName, survey, verifyChecksum, writeManifest } from './backup-files.ts';
import type { Manifest } from './backup-files.ts';
import type { BackupTask } from '../arguments.ts';
import type { Fleet } from './fleet.ts';
import { answers, hasSlots } from './members.ts';
import type { Member } from './members.ts';
import { refuseOpenSlots } from './move-by-key.ts';
import { untilNoneMigrates } from './move-slots.ts';
import type { Plan } from './report.ts';

type Part = Manifest['parts'][number];

/** The names of the snapshots that this command writes, finished or not. No other file is ever deleted. */
const ownFile = /^\d{8}T\d{9}Z-[0-9a-f]{40}\.rdb(\.part-\d+)?$/;

export async function planBackup(fleet: Fleet, { path, replaces }: BackupTask): Promise<Plan> {
  if (!replaces && existsSync(join(path, manifestName))) throw new CommandError(`${path} holds a backup already: choose another directory, or --replace`);
  await untilNoneMigrates(fleet);
  // A backup is needed most when something is wrong, so only the nodes with slots have to be well.
  const primaries = (await fleet.settled((await fleet.look()).filter((member) => !hasSlots(member)))).filter(hasSlots);
  refuseOpenSlots(primaries);
  return {
    steps: primaries.map(({ name, slots, figures: { keys } }) =>
      ({ step: 'save', node: name, slots, keys, text: `save ${plural(countSlots(slots), 'slot')} (${formatKeys(keys)}) of ${name} into ${path}` })),
    async run() {
      const createdAt = new Date().toISOString();
      makeDirectory(path);
      const parts = await withCleanUp(path, createdAt, async () => {
        const fetched = await fetchAll(fleet, primaries, path, createdAt);
        refuseChanges(primaries, await fleet.look());
        return await verifyAll(fleet, path, fetched);
      });
      await writeManifest(path, { format, createdAt, parts });
      removeSnapshots(path, (name) => !parts.some(({ file }) => file === name));
      const [keys, bytes] = [parts.reduce((sum, part) => sum + part.keys, 0), parts.reduce((sum, part) => sum + part.bytes, 0)];
      return { text: `Saved ${plural(keys, 'key')} (${formatAmount(bytes)}) into ${path}. Checked: the files read back whole and have all slots.`, keys, bytes, parts };
    },
  };
}

/** Runs `work`, and removes the snapshots of this run if it fails. */
async function withCleanUp<T>(directory: string, createdAt: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    removeSnapshots(directory, (name) => name.startsWith(stampOf(createdAt)));
    throw error;
  }
}

async function fetchAll(fleet: Fleet, primaries: readonly Member[], directory: string, createdAt: string): Promise<Omit<Part, 'keys'>[]> {
  const failure = new AbortController();
  const signal = AbortSignal.any([fleet.signal, failure.signal]);
  let receivedBytes = 0;
  const onBytes = (count: number): void => fleet.report.heartbeat(`  ${formatAmount(receivedBytes += count)} received`);
  const warn = (text: string): void => fleet.report.note(text);
  const parts = await Promise.all(primaries.map(async (node) => {
    const file = `${stampOf(createdAt)}-${node.id}.rdb`;
    try {
      const path = join(directory, file);
      const { bytes, sha256 } = await fetchSnapshot({ ...await fleet.routeTo(node), path, signal, onBytes, warn });
      fleet.report.progress(`Received ${formatAmount(bytes)} from ${node.name}`);
      return [{ file, node: node.name, server: node.figures.server, slots: node.slots, bytes, sha256 }];
    } catch (error) {
      failure.abort(new CommandError(`no snapshot of ${node.name}: ${reasonOf(error)}`, { cause: error }));
      return [];
    }
  }));
  signal.throwIfAborted();
  return parts.flat();
}

/** A node that gets slots takes a new epoch, so the epoch also shows slots that have left and come back. */
function refuseChanges(before: readonly Member[], after: readonly Member[]): void {
  const changed = before.find(({ id, slots, epoch }) => {
    const now = after.find((member) => member.id === id);
    return now === undefined || !answers(now) || now.open.length > 0 || now.epoch !== epoch || rangesText(now.slots) !== rangesText(slots);
  });
  if (changed === undefined && coverAllSlots(before.flatMap(({ slots }) => slots))) return;
  throw new CommandError(`the slots of ${changed?.name ?? 'the cluster'} have changed during the backup, which could lack keys: run it again`);
}

async function verifyAll(fleet: Fleet, directory: string, fetched: readonly Omit<Part, 'keys'>[]): Promise<Part[]> {
  const parts: Part[] = [];
  for (const part of fetched) {
    fleet.report.heartbeat(`  checking ${part.file}`);
    await verifyChecksum(directory, part, fleet.signal);
    parts.push({ ...part, keys: (await survey(directory, part, fleet.signal, true)).keys });
  }
  return parts;
}

function removeSnapshots(directory: string, isMeant: (name: string) => boolean): void {
  for (const name of readdirSync(directory)) if (ownFile.test(name) && isMeant(name)) rmSync(join(directory, name), { force: true });
}

function stampOf(isoTime: string): string {
  return isoTime.replaceAll(/[-:.]/g, '');
}
