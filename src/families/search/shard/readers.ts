/**
 * The searches that are under way in one index. Each sees the documents that the index had when it began, while the index goes on changing:
 * a document that is added meanwhile is passed over, one that is removed stays in all lists until no search sees it, and cursors find their places again.
 */
import { type Cursor, noteCursors } from './sorted-lists.ts';

export class Reader {
  /** The number of the last change that it sees. */
  readonly version: number;
  readonly beganMs: number;
  readonly #readers: Readers;
  #cursors: Cursor[] = [];
  #isParked = false;

  constructor(readers: Readers, version: number, nowMs: number) {
    this.version = version;
    this.beganMs = nowMs;
    this.#readers = readers;
  }

  sees(document: number): boolean {
    const { added, removed } = this.#readers;
    return (added.size === 0 || (added.get(document) ?? 0) <= this.version) && (removed.size === 0 || (removed.get(document) ?? Infinity) > this.version);
  }

  /** Returns the documents that it sees and that the index no longer finds by their keys. */
  removedDocuments(): number[] {
    return [...this.#readers.removed.keys()].filter((document) => this.sees(document));
  }

  /** Has to be called before each step of the search, and `leave` after it. */
  enter(): void {
    if (this.#isParked) for (const cursor of this.#cursors) cursor.unpark();
    this.#isParked = false;
    noteCursors(this.#cursors);
  }

  leave(): void {
    noteCursors(undefined);
  }

  park(): void {
    if (this.#isParked) return;
    this.#isParked = true;
    this.#cursors = this.#cursors.filter(({ at }) => at !== 0);
    for (const cursor of this.#cursors) cursor.park();
  }
}

export class Readers {
  /** Documents and terms without documents, each with the number of its change, in the order of these. */
  readonly added = new Map<number, number>();
  readonly removed = new Map<number, number>();
  readonly emptiedTerms = new Map<number, number>();
  /** The oldest comes first. */
  readonly #all: Reader[] = [];
  #version = 0;

  get isEmpty(): boolean {
    return this.#all.length === 0;
  }

  get lastBeganMs(): number {
    return this.#all.at(-1)?.beganMs ?? -Infinity;
  }

  open(nowMs: number): Reader {
    this.#all.push(new Reader(this, this.#version, nowMs));
    return this.#all.at(-1)!;
  }

  close(reader: Reader): void {
    this.#all.splice(this.#all.indexOf(reader), 1);
    if (this.isEmpty) this.added.clear();
    else for (const document of this.seenByAll(this.added, Infinity)) this.added.delete(document);
  }

  /** Has to be called before a list of the index changes. */
  park(): void {
    for (const reader of this.#all) reader.park();
  }

  /** Notes a change in one of the maps. Returns false if there is no search that could mind it. */
  note(changes: Map<number, number>, address: number): boolean {
    if (this.isEmpty) return false;
    changes.delete(address);
    changes.set(address, ++this.#version);
    return true;
  }

  /** Returns the first addresses whose change came before all searches. */
  seenByAll(changes: ReadonlyMap<number, number>, countMax: number): number[] {
    const addresses: number[] = [];
    for (const [address, version] of changes) if (version > (this.#all[0]?.version ?? Infinity) || addresses.push(address) === countMax) break;
    return addresses;
  }
}
