/** Looks for objects that a line has lost, as to a bucket's lifecycle rule. It goes by their names; `tessera archive verify` reads them. */
import type { Catalog } from './catalog.ts';
import type { Line } from './line.ts';
import { partName, partsOf, type SnapshotHeader } from './objects.ts';
import { isObjectError, missingObject } from './store.ts';
import type { Vault } from './vault.ts';

export interface Loss {
  readonly reason: string;
  /** The snapshot, if that is what cannot be used. */
  readonly snapshot?: string;
}

/** Resolves with why the latest moment cannot be restored from the snapshot of this name; undefined if all is there. */
export async function findLoss(vault: Vault, line: Line, snapshot: string): Promise<Loss | undefined> {
  const ofSnapshot = await objectErrorOf(async () => {
    const { partCount } = (await vault.get<SnapshotHeader>(snapshot)).header;
    const names = new Set((await vault.list({ prefix: partsOf(snapshot) })).map(({ name }) => name));
    const lost = Array.from({ length: partCount }, (_, index) => partName(snapshot, index)).find((name) => !names.has(name));
    if (lost !== undefined) throw missingObject(lost);
  });
  if (ofSnapshot !== undefined) return { reason: ofSnapshot, snapshot };
  const reason = await objectErrorOf(async () => {
    const tip = await line.wholeTip();
    if (tip !== undefined) await line.route(line.snapshotOf(tip), tip);
  });
  return reason === undefined ? undefined : { reason };
}

/** Writes the terms again that were stored before `sinceMs`, or that only their heartbeat tells of. A term may be needed for years. */
export async function renewTerms(catalog: Catalog, line: string, sinceMs: number): Promise<void> {
  for (const [id, entries] of await catalog.termEntries(line)) {
    if (entries.term !== undefined && (entries.term.storedAtMs ?? Infinity) >= sinceMs) continue;
    const header = await catalog.headerOf(id, entries);
    if (header !== undefined) await catalog.vault.put(`terms/${id}`, header);
  }
}

async function objectErrorOf(check: () => Promise<void>): Promise<string | undefined> {
  try {
    await check();
    return undefined;
  } catch (error) {
    if (!isObjectError(error)) throw error;
    return error.message;
  }
}
