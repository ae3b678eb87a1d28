/**
 * Documents sorted by the values of a NUMERIC or GEO field. An entry is the value in two words that sort as it does, and the document.
 * A point's value is its band of latitudes and its longitude, so a circle is one or two intervals in each band that it touches.
 */
import type { Arena } from '../../../memory/arena.ts';
import { earthRadiusMeters, toDegrees, toRadians } from '../../../structures/geo/geo-distance.ts';
import { SortedLists } from './sorted-lists.ts';

/** Both ends belong to it. */
export type Interval = readonly [min: number, max: number];

const bandsPerDegree = 20;
const bandWidth = 512;
/** More than rounding can move a coordinate. */
const slackDegrees = 1e-6;

const double = new Float64Array(1);
const words = new Int32Array(double.buffer);

export class NumberLists extends SortedLists {
  constructor(arena: Arena) {
    super(arena, 3);
  }

  at(value: number, document: number): this {
    // Adding 0 turns -0 into 0.
    double[0] = value + 0;
    const sign = words[1]! >> 31;
    this.entry[0] = words[1]! ^ (sign >>> 1);
    this.entry[1] = words[0]! ^ sign ^ (1 << 31);
    this.entry[2] = document;
    return this;
  }
}

export function valueOfPoint(longitude: number, latitude: number): number {
  return bandOf(latitude) * bandWidth + longitude + 180;
}

/** Returns disjoint intervals, in order, that hold the values of all points in a circle. */
export function intervalsAround(longitude: number, latitude: number, radiusMeters: number): Interval[] {
  const angle = radiusMeters / earthRadiusMeters;
  const height = toDegrees(angle) + slackDegrees;
  const hasPole = Math.abs(latitude) + height >= 90;
  const width = hasPole ? 180 : toDegrees(Math.asin(Math.sin(angle) / Math.cos(toRadians(latitude)))) + slackDegrees;
  const [west, east] = [longitude + 180 - width, longitude + 180 + width];
  const spans: Interval[] = hasPole ? [[0, 360]] : west < 0 ? [[0, east], [west + 360, 360]] : east > 360 ? [[0, east - 360], [west, 360]] : [[west, east]];
  const intervals: Interval[] = [];
  for (let band = bandOf(Math.max(-90, latitude - height)); band <= bandOf(Math.min(90, latitude + height)); band++) {
    for (const [from, to] of spans) intervals.push([band * bandWidth + from, band * bandWidth + to]);
  }
  return intervals;
}

function bandOf(latitude: number): number {
  return Math.floor((latitude + 90) * bandsPerDegree);
}
