/** Lists what an archive has, and adds terms to it. The headers of terms never change, and are read once. */
import { Line, type Term } from './line.ts';
import { claimName, nextTerm, parseSnapshot, parseTerm, type TermHeader } from './objects.ts';
import { ArchiveError } from './store.ts';
import type { Vault } from './vault.ts';

export class Catalog {
  readonly vault: Vault;
  readonly #headers = new Map<string, TermHeader>();

  constructor(vault: Vault) {
    this.vault = vault;
  }

  async lineNames(): Promise<string[]> {
    const entries = [...await this.vault.list({ prefix: 'terms/' }), ...await this.vault.list({ prefix: 'snapshots/' })];
    return [...new Set(entries.flatMap(({ name }) => (parseTerm(name) ?? parseSnapshot(name)?.term)?.split('-')[0] ?? []))];
  }

  async termIds(line: string): Promise<string[]> {
    return (await this.vault.list({ prefix: `terms/${line}-` })).flatMap(({ name }) => parseTerm(name) ?? []);
  }

  /** A term is written before its snapshots and deleted after them, so one that lacks is lost. */
  async line(name: string): Promise<Line> {
    const snapshots = (await this.vault.list({ prefix: `snapshots/${name}-` })).flatMap((entry) => parseSnapshot(entry.name) ?? []);
    const ids = await this.termIds(name);
    if (await this.isRemoval(ids.at(-1))) return new Line(this.vault, name, []);
    const lost = snapshots.find(({ term }) => !ids.includes(term))?.term ?? skippedAmong(ids.filter((id) => id >= (snapshots[0]?.term ?? '~')));
    if (lost !== undefined) throw new ArchiveError(`the object terms/${lost} is missing`);
    const terms: Term[] = [];
    for (const id of ids) terms.push({ ...await this.#header(id), id, snapshots: snapshots.filter(({ term }) => term === id) });
    return new Line(this.vault, name, terms);
  }

  async isRemoval(term: string | undefined): Promise<boolean> {
    return term !== undefined && (await this.#header(term)).isRemoval === true;
  }

  /** Resolves with false if another term has claimed the count. That one is written then, since its server may have ended. */
  async beginTerm(term: string, header: TermHeader, isExclusive: boolean): Promise<boolean> {
    const [{ vault }, own] = [this, { term, header }];
    const first = !isExclusive || await vault.putIfNew(claimName(term), own) ? own : (await vault.get<typeof own>(claimName(term))).header;
    await vault.put(`terms/${first.term}`, first.header);
    return first.term === term;
  }

  async #header(id: string): Promise<TermHeader> {
    const header = this.#headers.get(id) ?? (await this.vault.get<TermHeader>(`terms/${id}`)).header;
    this.#headers.set(id, header);
    return header;
  }
}

/** Returns the first count that these terms leave out. Two that were begun at once have the same. */
function skippedAmong(ids: readonly string[]): string | undefined {
  return ids.map((id) => nextTerm(id.split('-')[0]!, id, '…')).find((next, index) => (ids[index + 1] ?? '') > next);
}
