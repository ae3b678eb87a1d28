/**
 * Finds the scores that a geo search has to look at: those in the cell of its center and in neighbouring cells, whose size covers
 * the shape. Sizes, corrections and the order of cells are those of Redis, because results that are not sorted come in the order
 * of cells.
 */
import { cellOf, cellScore, edgeOf, latitudeMax, longitudeMax, stepMax } from './geohash.ts';
import type { GeoBounds, GeoPoint, GeoShape } from './geo-shape.ts';

/** Half the width of the map in meters, which is half the length of the equator. */
const halfEquatorMeters = 20_037_726.37;
/** The neighbours of a cell as steps to the east and north, in the order of the search. The cell itself comes first. */
const stepsEast: readonly number[] = [0, 0, 0, 1, -1, 1, -1, 1, -1];
const stepsNorth: readonly number[] = [0, 1, -1, 0, 0, 1, 1, -1, -1];

/** At most nine ranges of scores, in the order in which they are searched. They may overlap where the map is small. */
export class ScoreRanges {
  count = 0;
  /** Range i has the scores s with `from[i]` ≤ s < `to[i]`. */
  readonly from = new Float64Array(stepsEast.length);
  readonly to = new Float64Array(stepsEast.length);
  readonly #cell = new Cell();

  /** Takes the ranges of a shape. */
  cover({ center, bounds, reachMeters }: GeoShape): this {
    const cell = this.#cell;
    cell.moveTo(center, estimateStep(reachMeters, center.latitude));
    if (cell.step > 1 && !cell.neighboursCover(bounds)) cell.moveTo(center, cell.step - 1);
    this.count = 0;
    for (let i = 0; i < stepsEast.length; i++) {
      if (cell.step >= 2 && !cell.needsNeighbour(bounds, stepsEast[i]!, stepsNorth[i]!)) continue;
      const x = cell.beside(cell.x, stepsEast[i]!);
      const y = cell.beside(cell.y, stepsNorth[i]!);
      const from = cellScore(x, y, cell.step, 0);
      // Large cells have the same neighbour on both sides, which is searched only once. The center's cell is not
      // compared, as in Redis.
      if (this.count > 1 && from === this.from[this.count - 1]) continue;
      this.from[this.count] = from;
      this.to[this.count++] = cellScore(x, y, cell.step, 1);
    }
    return this;
  }
}

/** The cell of a shape's center. */
class Cell {
  x = 0;
  y = 0;
  step = 0;

  /** The center of a polygon may be off the map; the search then begins in the first cell. */
  moveTo({ longitude, latitude }: GeoPoint, step: number): void {
    const isOff = Math.abs(longitude) > longitudeMax || Math.abs(latitude) > latitudeMax;
    this.x = isOff ? 0 : cellOf(longitude, longitudeMax, step);
    this.y = isOff ? 0 : cellOf(latitude, latitudeMax, step);
    this.step = step;
  }

  /** Returns the column or row beside one. The map has no edge here: after its last cell comes the first one. */
  beside(index: number, steps: number): number {
    return steps === 0 ? index : (index + steps) & ((1 << this.step) - 1);
  }

  neighboursCover({ west, south, east, north }: GeoBounds): boolean {
    const { x, y, step } = this;
    // The bounds of an endless shape are not numbers. Such a shape counts as covered.
    const isBeyond =
      edgeOf(this.beside(y, 1) + 1, latitudeMax, step) < north ||
      edgeOf(this.beside(y, -1), latitudeMax, step) > south ||
      edgeOf(this.beside(x, 1) + 1, longitudeMax, step) < east ||
      edgeOf(this.beside(x, -1), longitudeMax, step) > west;
    return !isBeyond;
  }

  /** Whether a shape extends from the cell into a neighbour. */
  needsNeighbour(bounds: GeoBounds, east: number, north: number): boolean {
    const { x, y, step } = this;
    if (north < 0 && edgeOf(y, latitudeMax, step) < bounds.south) return false;
    if (north > 0 && edgeOf(y + 1, latitudeMax, step) > bounds.north) return false;
    if (east < 0 && edgeOf(x, longitudeMax, step) < bounds.west) return false;
    return !(east > 0 && edgeOf(x + 1, longitudeMax, step) > bounds.east);
  }
}

/** Returns the step whose cells are about as wide as the shape, or wider. */
function estimateStep(reachMeters: number, latitude: number): number {
  if (reachMeters === 0) return stepMax;
  let step = -1;
  for (let meters = reachMeters; meters < halfEquatorMeters; meters *= 2) step++;
  // Cells become narrow towards the poles.
  if (Math.abs(latitude) > 66) step--;
  if (Math.abs(latitude) > 80) step--;
  return Math.min(stepMax, Math.max(1, step));
}
