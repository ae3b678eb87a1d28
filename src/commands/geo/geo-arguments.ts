/**
 * Arguments that several geo commands take: positions, units, distances. What cannot be read has been
 * answered with an error when a function returns undefined.
 */
import { parseDouble } from '../../base/parse-double.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import { formatFixed } from '../../protocol/format-fixed.ts';
import { type GeoPosition, latitudeMax, longitudeMax } from '../../structures/geo/geohash.ts';
import type { Call } from '../call/call.ts';

const units = [['m', 1], ['km', 1000], ['ft', 0.3048], ['mi', 1609.34]] as const;
const unitWords = units.map(([word, meters]) => ({ word: wordBytes(word), meters }));

/** Reads longitude and latitude from the arguments `i` and `i + 1` into `position`, and returns that. */
export function readPosition(call: Call, i: number, position: GeoPosition): GeoPosition | undefined {
  const longitude = parseDouble(call.bytes, call.offset(i), call.length(i));
  const latitude = parseDouble(call.bytes, call.offset(i + 1), call.length(i + 1));
  if (Number.isNaN(longitude) || Number.isNaN(latitude)) return refuse(call, errors.notFloat);
  position.longitude = longitude;
  position.latitude = latitude;
  if (Math.abs(longitude) <= longitudeMax && Math.abs(latitude) <= latitudeMax) return position;
  return refuse(call, errors.invalidPosition(formatFixed(longitude, 6), formatFixed(latitude, 6)));
}

/** The meters of the unit that argument `i` names. */
export function readUnit(call: Call, i: number): number | undefined {
  for (const { word, meters } of unitWords) if (call.is(i, word)) return meters;
  return refuse(call, errors.unsupportedUnit);
}

export function readDouble(call: Call, i: number, error: string): number | undefined {
  const value = parseDouble(call.bytes, call.offset(i), call.length(i));
  return Number.isNaN(value) ? refuse(call, error) : value;
}

export function refuse(call: Call, error: string): undefined {
  call.fail(error);
  return undefined;
}
