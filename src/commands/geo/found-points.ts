/**
 * What a geo search has found: members with their scores, positions and distances, by the hundred
 * thousand if need be, so in arrays that are kept from one search to the next.
 */
import type { SortedSetCursor } from '../../keyspace/sorted-sets/cursor.ts';
import { ByteStrings } from '../../structures/byte-strings.ts';
import type { GeoPosition } from '../../structures/geo/geohash.ts';
import { KeyedItems, type TieOrder } from '../../structures/keyed-items.ts';
import { sortPart } from '../../structures/partial-sort.ts';
import type { SearchQuery } from './search-query.ts';

const roomCount = 256;
/** The number of points for which memory is kept. More than that is given back. */
const keptCount = 65_536;
const fieldCount = 4;
const [scoreField, longitudeField, latitudeField, metersField] = [0, 1, 2, 3];
const asFound: TieOrder = { compare: (i, j) => i - j };

export class FoundPoints {
  readonly members = new ByteStrings();
  readonly #chosen = new KeyedItems();
  #fields = new Float64Array(roomCount * fieldCount);

  get length(): number {
    return this.members.length;
  }

  add({ bytes, offset, length }: SortedSetCursor, score: number, position: GeoPosition, meters: number): void {
    const { longitude, latitude } = position;
    const at = this.members.length * fieldCount;
    if (at === this.#fields.length) this.#grow();
    const fields = this.#fields;
    fields[at + scoreField] = score;
    fields[at + longitudeField] = longitude;
    fields[at + latitudeField] = latitude;
    fields[at + metersField] = meters;
    this.members.add(bytes, offset, length);
  }

  score(i: number): number {
    return this.#fields[i * fieldCount + scoreField]!;
  }

  longitude(i: number): number {
    return this.#fields[i * fieldCount + longitudeField]!;
  }

  latitude(i: number): number {
    return this.#fields[i * fieldCount + latitudeField]!;
  }

  meters(i: number): number {
    return this.#fields[i * fieldCount + metersField]!;
  }

  /** Chooses the first `count` points in an order. */
  choose(order: SearchQuery['order'], count: number): void {
    const chosen = this.#chosen;
    const sign = order === 'descending' ? -1 : 1;
    const compare = order === 'descending' ? this.#farFirst : this.#nearFirst;
    // The point opposite on the globe has no distance, and is the farthest.
    for (let i = 0; i < this.length; i++) chosen.push(sign * (this.meters(i) >= 0 ? this.meters(i) : Infinity), i);
    if (order !== 'none' && count === this.length) chosen.sort(asFound);
    else if (order !== 'none') sortPart(chosen.items, compare, 0, count - 1, this.length);
    chosen.length = count;
  }

  get chosenCount(): number {
    return this.#chosen.length;
  }

  /** Returns the number of a chosen point. */
  chosenAt(rank: number): number {
    return this.#chosen.items[rank]!;
  }

  clear(): void {
    this.members.clear();
    this.#chosen.clear();
    if (this.#fields.length > keptCount * fieldCount) this.#fields = new Float64Array(roomCount * fieldCount);
  }

  readonly #nearFirst = (i: number, j: number): number => {
    const a = this.#fields[i * fieldCount + metersField]!;
    const b = this.#fields[j * fieldCount + metersField]!;
    return a > b ? 1 : a === b ? 0 : -1;
  };

  readonly #farFirst = (i: number, j: number): number => 0 - this.#nearFirst(i, j);

  #grow(): void {
    const fields = new Float64Array(this.#fields.length * 2);
    fields.set(this.#fields);
    this.#fields = fields;
  }
}
