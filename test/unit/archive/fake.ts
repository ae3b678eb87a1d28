/** An archive that is made by hand in memory. */
import { Catalog } from '../../../src/archive/catalog.ts';
import { chooseMoment } from '../../../src/archive/moment.ts';
import {
  type Base, type Heartbeat, heartbeatName, nextTerm, partName, segmentName, type Slots, snapshotName, type TermHeader,
} from '../../../src/archive/objects.ts';
import { vaultOn } from '../../../src/archive/open-vault.ts';
import { readSnapshot, readStream } from '../../../src/archive/playback.ts';
import { isInRange } from '../../../src/archive/store.ts';

/** The data is a text, to which each write adds a letter. The write that ends at offset n is made at the time 10 n. */
export class Fake {
  readonly objects = new Map<string, Buffer>();
  readonly vault = vaultOn({
    put: async (name, bytes) => void this.objects.set(name, Buffer.from(bytes)),
    get: async (name) => this.objects.get(name),
    list: async (range) => [...this.objects.keys()].filter((name) => isInRange(name, range)).toSorted().map((name) => ({ name, bytes: 0 })),
    remove: async (name) => void this.objects.delete(name),
  }, undefined);
  #last: string | undefined;

  async term(line = 'main', base?: Omit<Base, 'atMs' | 'source'>, header: Partial<TermHeader> = {}): Promise<string> {
    const term = this.#last = nextTerm(line, this.#last, '00000000');
    await this.vault.put(`terms/${term}`, { startMs: 0, base: base && { ...base, atMs: base.offset * 10, source: '' }, ...header });
    return term;
  }

  async heartbeat(term: string, fields: Partial<Heartbeat>): Promise<void> {
    const { header } = await this.vault.get(`terms/${term}`);
    await this.vault.put(heartbeatName(term), { atMs: 0, offset: 0, intervalMs: 1000, isEnded: false, term: header, ...fields });
  }

  async snapshot(term: string, data: string, slots?: Slots): Promise<void> {
    const name = snapshotName(term, data.length, data.length * 10);
    await this.vault.put(partName(name, 0), {}, Buffer.from(data));
    await this.vault.put(name, { partCount: 1, bytes: data.length, slots });
  }

  async writes(term: string, from: number, letters: string, slots?: Slots): Promise<void> {
    const marks = Array.from(letters, (_, i) => ({ offset: from + i + 1, atMs: (from + i + 1) * 10, slots }));
    await this.vault.put(segmentName(term, { from, to: from + letters.length, atMs: marks.at(-1)!.atMs }), { marks, isGrounded: true }, Buffer.from(letters));
  }

  async moment(atMs: number) {
    const catalog = new Catalog(this.vault);
    return await chooseMoment(await Promise.all((await catalog.lineNames()).map((name) => catalog.line(name))), atMs);
  }

  /** Resolves with the data of a moment, or with the error. */
  async at(atMs: number): Promise<string> {
    try {
      const { line, point } = (await this.moment(atMs)).shares[0]!;
      const snapshot = line.snapshotOf(point);
      const pieces = [...await Array.fromAsync((await readSnapshot(this.vault, snapshot)).pieces), ...await Array.fromAsync(await readStream(this.vault, line, snapshot, point))];
      return Buffer.concat(pieces).toString();
    } catch (error) {
      return `! ${(error as Error).message}`;
    }
  }
}
