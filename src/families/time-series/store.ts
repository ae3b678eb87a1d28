/** The time series of a keyspace. */
import type { Sha1Digest } from '../../base/sha1-digest.ts';
import { keyLength, keyOffset, setValueAddress, valueAddress } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { BlockMover } from '../../memory/block-mover.ts';
import type { FamilyKind } from '../../persistence/rdb/family-codec.ts';
import type { ModuleReader, ModuleWriter } from '../../persistence/rdb/module-items.ts';
import { latin1 } from '../../protocol/ascii.ts';
import { typeNamed } from '../family-code.ts';
import { readSeries, writeSeries } from './codec.ts';
import { LabelIndex } from './label-index.ts';
import { Series } from './series.ts';
import { slotOfKey } from './texts.ts';

export const seriesType = typeNamed('TSDB-TYPE');

export function storeOf(keyspace: Keyspace): SeriesStore {
  return keyspace.kindOfType(seriesType) as SeriesStore;
}

export class SeriesStore implements FamilyKind {
  readonly index: LabelIndex;
  readonly #keyspace: Keyspace;
  readonly #current: Series;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    this.index = new LabelIndex(keyspace);
    this.#current = new Series(keyspace.arena, 0);
  }

  of(entry: number): Series {
    return new Series(this.#keyspace.arena, valueAddress(this.#keyspace.arena, entry), entry);
  }

  /** Does what `of` does without allocating. The view is good until the next call. */
  current(entry: number): Series {
    this.#current.head = valueAddress(this.#keyspace.arena, entry);
    this.#current.entry = entry;
    return this.#current;
  }

  /** Gives a prepared entry a series without settings. Throws ArenaFullError; the entry has to be discarded then. */
  begin(entry: number): Series {
    const { arena } = this.#keyspace;
    const series = Series.create(arena, entry);
    setValueAddress(arena, entry, series.head);
    series.key = latin1(arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
    return series;
  }

  free(entry: number): void {
    const series = this.#removed(entry);
    this.index.relabel(series, []);
    series.free();
  }

  freeSome(entry: number, budget: number): boolean {
    const series = this.#removed(entry);
    const count = series.chunkCount;
    if (count <= budget) this.free(entry);
    else series.removeChunks(count - budget, count);
    return count <= budget;
  }

  /** Returns a view that never opens its entry, whose words serve the freeing by now. */
  #removed(entry: number): Series {
    return new Series(this.#keyspace.arena, valueAddress(this.#keyspace.arena, entry));
  }

  moveHead(entry: number, mover: BlockMover): void {
    setValueAddress(this.#keyspace.arena, entry, this.index.move(this.of(entry), mover));
  }

  moveSome(entry: number, mover: BlockMover, position: number): number {
    return this.of(entry).moveSome(mover, position);
  }

  usedBytes(entry: number): number {
    return this.of(entry).usedBytes;
  }

  blockCount(entry: number): number {
    return this.of(entry).chunkCount + 4;
  }

  /** A series without samples is still a value. */
  length(): number {
    return 1;
  }

  encodingName(): string {
    return 'raw';
  }

  staysInMemory(entry: number): boolean {
    return !this.of(entry).isOnItsOwn;
  }

  write(writer: ModuleWriter, entry: number): void {
    writeSeries(writer, this.of(entry));
  }

  read(reader: ModuleReader, entry: number): void {
    const series = this.begin(entry);
    this.index.relabel(series, readSeries(reader, series));
    this.noteLinks(series);
  }

  /** Tells the node if a series names a key of another slot. */
  noteLinks({ key, linkedKeys }: Series): void {
    if (linkedKeys.some((other) => slotOfKey(other) !== slotOfKey(key))) this.#keyspace.onLinkAcrossSlots();
  }

  /** The source is left out, since it may be out of date on one node and not on another. */
  digest(digest: Sha1Digest, entry: number): void {
    const series = this.of(entry);
    const { retention, chunkBytes, isPlain, policy, ignoredTime, ignoredValue, labels } = series;
    const rules = series.rules.map(({ destination, aggregator, duration, alignment, openStart, open }) =>
      [destination, aggregator, duration, alignment, openStart, open.isEmpty || String(open.result())]);
    digest.mix(Buffer.from(JSON.stringify([retention, chunkBytes, isPlain, policy, ignoredTime, ignoredValue, labels, rules])));
    const pairs: number[] = [];
    const mixPairs = (): unknown => digest.mix(new Uint8Array(Float64Array.from(pairs.splice(0)).buffer));
    series.scan(series.keptFrom, Infinity, false, ({ time, value }) => {
      if (pairs.push(time, Number.isNaN(value) ? NaN : value) === 8192) mixPairs();
      return true;
    });
    mixPairs();
  }
}
