/** Lists what an archive has, and adds terms to it. The headers of terms never change, and are read once. */
import { Line, type Term } from './line.ts';
import {
  claimName, type Heartbeat, heartbeatName, nextTerm, parseSnapshot, parseTerm, type Snapshot, type TermHeader, termOfObject,
} from './objects.ts';
import { type Entry, ignoreMissing, isObjectError } from './store.ts';
import type { Vault } from './vault.ts';

/** The objects that tell of a term. Either is enough. */
export interface TermEntries {
  readonly term?: Entry;
  readonly heartbeat?: Entry;
}

const defaultDatabaseCount = 16;

export class Catalog {
  readonly vault: Vault;
  readonly #headers = new Map<string, TermHeader>();
  readonly #heartbeats = new Map<string, Term['heartbeat']>();

  constructor(vault: Vault) {
    this.vault = vault;
  }

  async lineNames(): Promise<string[]> {
    const entries = [...await this.vault.list({ prefix: 'terms/' }), ...await this.vault.list({ prefix: 'snapshots/' })];
    return [...new Set(entries.flatMap(({ name }) => (parseTerm(name) ?? parseSnapshot(name)?.term)?.split('-')[0] ?? []))];
  }

  async lines(): Promise<Line[]> {
    const lines: Line[] = [];
    for (const name of await this.lineNames()) lines.push(await this.line(name));
    return lines;
  }

  async termIds(line: string): Promise<string[]> {
    return [...(await this.termEntries(line)).keys()];
  }

  /** Resolves with the terms by their ids, in order. */
  async termEntries(line: string): Promise<Map<string, TermEntries>> {
    const terms = new Map<string, TermEntries>();
    for (const entry of await this.vault.list({ prefix: `terms/${line}-` })) {
      const id = termOfObject(entry.name) ?? '';
      if (entry.name === `terms/${id}`) terms.set(id, { term: entry });
      else if (entry.name === heartbeatName(id)) terms.set(id, { ...terms.get(id), heartbeat: entry });
    }
    return terms;
  }

  /** A term is written before its snapshots and deleted after them, so one that lacks is lost. */
  async line(name: string): Promise<Line> {
    const snapshots = (await this.vault.list({ prefix: `snapshots/${name}-` })).flatMap((entry) => parseSnapshot(entry.name) ?? []);
    const listed = await this.termEntries(name);
    const ids = [...new Set([...listed.keys(), ...snapshots.map(({ term }) => term)])].toSorted();
    if (await this.isRemoval(ids.at(-1))) return new Line(this.vault, name, []);
    const terms: Term[] = [];
    const lostIds = skippedAmong(ids.filter((id) => id >= (snapshots[0]?.term ?? '~')));
    for (const id of ids) {
      const [entries, own] = [listed.get(id) ?? {}, snapshots.filter(({ term }) => term === id)];
      const header = await this.headerOf(id, entries);
      if (header === undefined && own.length === 0) continue;
      if (header === undefined) lostIds.push(id);
      const heartbeat = await this.#heartbeat(entries.heartbeat, id === ids.at(-1));
      terms.push({ ...header ?? standIn(own[0]!, terms.at(-1)), id, snapshots: own, heartbeat });
    }
    return new Line(this.vault, name, terms, lostIds);
  }

  async isRemoval(term: string | undefined): Promise<boolean> {
    return term !== undefined && (await this.headerOf(term, {}))?.isRemoval === true;
  }

  /** Resolves with false if another term has claimed the count. That one is written then, since its server may have ended. */
  async beginTerm(term: string, header: TermHeader, isExclusive: boolean): Promise<boolean> {
    const [{ vault }, own] = [this, { term, header }];
    const first = !isExclusive || await vault.putIfNew(claimName(term), own) ? own : (await vault.get<typeof own>(claimName(term))).header;
    await vault.put(`terms/${first.term}`, first.header);
    return first.term === term;
  }

  /** Resolves with undefined if the term is lost, or has just been deleted. */
  async headerOf(id: string, { heartbeat }: TermEntries): Promise<TermHeader | undefined> {
    const header = this.#headers.get(id)
      ?? (await this.vault.get<TermHeader>(`terms/${id}`).catch(ignoreMissing))?.header
      ?? (await this.#heartbeat(heartbeat, false))?.term;
    if (header !== undefined) this.#headers.set(id, header);
    return header;
  }

  /** One that is damaged counts as absent. The last term's is always read, since it may change twice within the store's second. */
  async #heartbeat(entry: Entry | undefined, isLast: boolean): Promise<Term['heartbeat']> {
    if (entry === undefined) return undefined;
    const { name, storedAtMs } = entry;
    const known = this.#heartbeats.get(name);
    if (known !== undefined && known.storedAtMs === storedAtMs && !isLast) return known;
    try {
      const heartbeat = { ...(await this.vault.get<Heartbeat>(name)).header, storedAtMs };
      this.#heartbeats.set(name, heartbeat);
      return heartbeat;
    } catch (error) {
      if (!isObjectError(error)) throw error;
      return undefined;
    }
  }
}

/** Returns a header for a lost term, with which its moments can be restored from its first snapshot on. No server has its replication id. */
function standIn({ term, atMs }: Snapshot, former: Term | undefined): TermHeader {
  return {
    startMs: atMs, server: 'an unknown server', owner: '', epoch: 0, historyIds: [term.slice(-8).padStart(40, 'f')], intervalMs: 0,
    databases: Math.max(defaultDatabaseCount, former?.databases ?? 0),
  };
}

/** Returns the first count of each run that these terms leave out. Two that were begun at once have the same. */
function skippedAmong(ids: readonly string[]): string[] {
  return ids.map((id) => nextTerm(id.split('-')[0]!, id, '…')).filter((next, index) => (ids[index + 1] ?? '') > next);
}
