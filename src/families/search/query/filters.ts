/** Checks ranges and circles, which stand in queries and behind FILTER and GEOFILTER. */
import { latitudeMax, longitudeMax } from '../../../structures/geo/geohash.ts';
import { SearchError } from '../search-error.ts';
import { printFixed } from './numbers.ts';
import { type Circle, metersPerUnit, type Range } from './syntax.ts';

export interface Bound {
  readonly value: number;
  readonly isExcluded: boolean;
}

export function rangeOf(field: string, min: Bound, max: Bound): Range {
  if (min.value > max.value) throw new SearchError(`Invalid numeric range (min > max): @${field}:[${printFixed(min.value)} ${printFixed(max.value)}]`);
  return { kind: 'range', field, min: min.value, max: max.value, excludesMin: min.isExcluded, excludesMax: max.isExcluded };
}

export function circleOf(field: string, [longitude, latitude, radius]: readonly [number, number, number], unitName: string): Circle {
  const unit = unitName.toLowerCase();
  if (!Object.hasOwn(metersPerUnit, unit)) throw new SearchError('Invalid GeoFilter unit');
  if (!(Math.abs(longitude) <= longitudeMax && Math.abs(latitude) <= latitudeMax)) throw new SearchError('Invalid GeoFilter lat/lon');
  if (!(radius > 0)) throw new SearchError('Invalid GeoFilter radius');
  return { kind: 'circle', field, longitude, latitude, radius, unit: unit as Circle['unit'] };
}
