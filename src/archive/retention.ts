/** Deletes what no promised moment of a line needs. Manifests go first and terms last, so whatever is listed meanwhile can still be restored. */
import type { Line } from './line.ts';
import { segmentsFrom, type Snapshot, termOfObject } from './objects.ts';
import type { Vault } from './vault.ts';

const atOnceCount = 8;

/** Returns the oldest snapshot that a moment from `sinceMs` on needs; undefined if there is none before that moment. */
export function oldestNeeded(line: Line, sinceMs: number): Snapshot | undefined {
  const first = line.grounded.findLastIndex((term) => line.sinceMsOf(term) <= sinceMs);
  if (first < 0) return undefined;
  return line.grounded.slice(first).map((term) => line.snapshotOf(line.startOf(term, Math.max(sinceMs, line.sinceMsOf(term)))))
    .reduce((oldest, snapshot) => (snapshot.name < oldest.name ? snapshot : oldest));
}

/** Deletes the line's objects from before a snapshot. Resolves with their number. */
export async function deleteBefore(vault: Vault, line: string, { name, term, offset }: Snapshot): Promise<number> {
  let count = 0;
  for (const before of [name, name.replace('snapshots/', 'parts/'), segmentsFrom(term, offset), `terms/${term}`]) {
    const entries = (await vault.list({ prefix: `${before.split('/')[0]}/${line}-`, before })).filter((entry) => termOfObject(entry.name) !== undefined);
    for (let at = 0; at < entries.length; at += atOnceCount) await Promise.all(entries.slice(at, at + atOnceCount).map((entry) => vault.remove(entry.name)));
    count += entries.length;
  }
  return count;
}
