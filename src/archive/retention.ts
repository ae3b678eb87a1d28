/** Deletes what no promised moment of a line needs. Manifests go first and terms last, so whatever is listed meanwhile can still be restored. */
import type { Catalog } from './catalog.ts';
import { wasAliveAt } from './heartbeat.ts';
import type { Line } from './line.ts';
import { chooseMoment } from './moment.ts';
import { nextTerm, partsOf, segmentsFrom, type Snapshot, termOfObject } from './objects.ts';
import type { Vault } from './vault.ts';

const atOnceCount = 8;

/** Returns the oldest snapshot that a moment from `sinceMs` on needs; undefined if there is none before that moment. */
export function oldestNeeded(line: Line, sinceMs: number): Snapshot | undefined {
  const first = line.termAt(sinceMs);
  // Where a clock was set back, a term with early times may be younger than promised moments.
  if (first === undefined || (line.resetAround(sinceMs) !== undefined && !wasAliveAt(first, sinceMs))) return undefined;
  return line.grounded.filter(({ id }) => id >= first.id).map((term) => line.snapshotOf(line.startOf(term, Math.max(sinceMs, line.sinceMsOf(term)))))
    .reduce((oldest, snapshot) => (snapshot.name < oldest.name ? snapshot : oldest));
}

/** Deletes the line's objects from before a snapshot. Resolves with their number. */
export async function deleteBefore(vault: Vault, line: string, { name, term, offset }: Omit<Snapshot, 'atMs'>): Promise<number> {
  let count = 0;
  for (const before of [name, partsOf(name), segmentsFrom(term, offset), `terms/${term}`]) {
    const entries = (await vault.list({ prefix: `${before.split('/')[0]}/${line}-`, before })).filter((entry) => termOfObject(entry.name) !== undefined);
    // Manifests go in their order, by which a reader tells this from a loss.
    const step = before === name ? 1 : atOnceCount;
    for (let at = 0; at < entries.length; at += step) await Promise.all(entries.slice(at, at + step).map((entry) => vault.remove(entry.name)));
    count += entries.length;
  }
  return count;
}

/**
 * Deletes the lines that have ended before `sinceMs`, and all of whose slots others had by then: those of removed shards and of replaced clusters.
 * A last term says so first, since readers could not tell what is left of a line from a damaged one. Resolves with their names.
 */
export async function deleteEndedLines(catalog: Catalog, liveNames: readonly string[], sinceMs: number): Promise<string[]> {
  const names = await catalog.lineNames();
  if (names.every((name) => liveNames.includes(name))) return [];
  const [lines, deleted] = [await Promise.all(names.map((name) => catalog.line(name))), [] as string[]];
  // A moment in a gap tells nothing, and a later call asks for another.
  const moment = await chooseMoment(lines, sinceMs).catch(() => undefined);
  for (const line of lines.filter(({ name }) => !liveNames.includes(name))) {
    const last = line.terms.at(-1);
    if (last !== undefined) {
      const isNeeded = moment === undefined || moment.missingSlots.length > 0 || moment.shares.some((share) => share.line === line);
      if (isNeeded || Math.max(last.startMs, (await line.tip())?.atMs ?? 0) >= sinceMs) continue;
      await catalog.vault.put(`terms/${nextTerm(line.name, last.id, 'ffffffff')}`, { startMs: sinceMs, isRemoval: true });
    }
    const term = (await catalog.termIds(line.name)).at(-1)!;
    if (!await catalog.isRemoval(term)) continue;
    await deleteBefore(catalog.vault, line.name, { name: `snapshots/${term}`, term, offset: 0 });
    await catalog.vault.remove(`terms/${term}`);
    deleted.push(line.name);
  }
  return deleted;
}
