/**
 * Geohashes, which are the scores of positions in sorted sets. A position on the globe has 52 bits, in which the 26 of the
 * longitude and the 26 of the latitude alternate, so that near positions mostly have near scores.
 *
 *     score    bit 51   50   49   48  …   1    0
 *              lon 25  lat  lon  lat  …  lon  lat 0
 *
 * A cell of step s is one of 2^s × 2^s equal parts of the map, which ends at ±85.05112878 degrees of latitude (the square of Web
 * Mercator). `x` counts cells from the west, `y` from the south. A position exactly on the east or north edge of the map is in
 * the cell 2^s, one beyond all others, as in Redis.
 */
import type { Float } from '../../base/float.ts';
import { uint32Range } from '../../base/uint32-range.ts';

export const longitudeMax = 180;
export const latitudeMax = 85.05112878;
/** The step of a full score, which is the number of times that each axis is halved. */
export const stepMax = 26;

const alphabet = '0123456789bcdefghjkmnpqrstuvwxyz';
const text = new Uint8Array(11).fill(alphabet.charCodeAt(0));
const two63 = 2 ** 63;
const two64 = 2 ** 64;

/** The cell of a longitude or latitude on an axis from -max to max. */
export function cellOf(degrees: number, degreesMax: number, step: number): number {
  return Math.trunc(((degrees + degreesMax) / (degreesMax + degreesMax)) * (1 << step));
}

/** Returns where a cell begins on its axis. It ends where the next one begins. */
export function edgeOf(cell: number, degreesMax: number, step: number): number {
  return -degreesMax + (cell / (1 << step)) * (degreesMax + degreesMax);
}

/** The score of a position on the map. */
export function scoreOf(longitude: number, latitude: number): number {
  return cellScore(cellOf(longitude, longitudeMax, stepMax), cellOf(latitude, latitudeMax, stepMax), stepMax, 0);
}

/** Returns the least score of a cell or, if `further` is not 0, of the cell that many places behind it in the order of scores. */
export function cellScore(x: number, y: number, step: number, further: number): number {
  const low = (spread(y) | (spread(x) << 1)) >>> 0;
  const high = (spread(y >>> 16) | (spread(x >>> 16) << 1)) >>> 0;
  const side = 1 << (stepMax - step);
  return (high * uint32Range + (low + further)) * side * side;
}

/** A position that is read from a score or from arguments. */
export class GeoPosition {
  longitude: Float = 0;
  latitude: Float = 0;

  /** Takes the position of a score. Every double has one, since clients may ask for any member; it is truncated as C does it. */
  setScore(score: number): void {
    const whole = Math.trunc(score);
    const isInRange = whole < two64 && whole >= -two63;
    const high = isInRange ? Math.floor(whole / uint32Range) | 0 : beyondRange(score);
    const low = isInRange ? whole | 0 : 0;
    this.longitude = middleOf(gather(low >>> 1) + gather(high >>> 1) * 0x10000, longitudeMax);
    this.latitude = middleOf(gather(low) + gather(high) * 0x10000, latitudeMax);
  }
}

/** Returns a position's geohash in the usual form, whose latitudes go up to 90. The next call overwrites it. */
export function geohashText({ longitude, latitude }: GeoPosition): Uint8Array {
  const x = cellOf(longitude, longitudeMax, stepMax);
  const y = cellOf(latitude, 90, stepMax);
  // The 52 bits give ten characters and a rest, in place of which there is a 0.
  for (let at = 0; at < text.length - 1; at++) {
    let digit = 0;
    for (let bit = at * 5; bit < at * 5 + 5; bit++) {
      const axis = bit % 2 === 0 ? x : y;
      digit = digit * 2 + ((axis >>> (stepMax - 1 - (bit >> 1))) & 1);
    }
    text[at] = alphabet.charCodeAt(digit);
  }
  return text;
}

/** Returns the high word of a double that does not fit in a uint64, as x86-64 converts it. */
function beyondRange(score: number): number {
  return score < 0 ? 0x8000_0000 | 0 : 0;
}

/** Returns the middle of a cell of step 26, limited to the map. */
function middleOf(cell: number, degreesMax: number): number {
  const begin = edgeOf(cell, degreesMax, stepMax);
  const end = edgeOf(cell + 1, degreesMax, stepMax);
  const middle = (begin + end) / 2;
  return middle > degreesMax ? degreesMax : middle < -degreesMax ? -degreesMax : middle;
}

/** Spreads the low 16 bits, so that there is a zero above each. */
function spread(value: number): number {
  let bits = value & 0xffff;
  bits = (bits | (bits << 8)) & 0x00ff00ff;
  bits = (bits | (bits << 4)) & 0x0f0f0f0f;
  bits = (bits | (bits << 2)) & 0x33333333;
  return (bits | (bits << 1)) & 0x55555555;
}

/** Reverses `spread`: joins every second bit from bit 0 on. */
function gather(value: number): number {
  let bits = value & 0x55555555;
  bits = (bits | (bits >>> 1)) & 0x33333333;
  bits = (bits | (bits >>> 2)) & 0x0f0f0f0f;
  bits = (bits | (bits >>> 4)) & 0x00ff00ff;
  return (bits | (bits >>> 8)) & 0xffff;
}
