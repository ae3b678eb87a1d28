/**
 * Finds the scores that a geo search has to look at: those in the cell of its center and in neighbouring cells, whose size covers
 * the shape. Sizes, corrections and the order of cells are those of Redis, because results that are not sorted come in the order
 * of cells.
 */
import { cellOf, cellScore, edgeOf, latitudeMax, longitudeMax, stepMax } from './geohash.ts';
import type { GeoBounds, GeoPoint, GeoShape } from './geo-shape.ts';

/** The scores s with `from` ≤ s < `to`. */
export interface ScoreRange {
  readonly from: number;
  readonly to: number;
}

/** Half the width of the map in meters, which is half the length of the equator. */
const halfEquatorMeters = 20_037_726.37;
/** The neighbours of a cell as steps to the east and north, in the order of the search. The cell itself comes first. */
const neighbours = [[0, 0], [0, 1], [0, -1], [1, 0], [-1, 0], [1, 1], [-1, 1], [1, -1], [-1, -1]] as const;

interface Cell {
  readonly x: number;
  readonly y: number;
}

/** Returns at most nine ranges, in the order in which they are searched. They may overlap where the map is small. */
export function scoreRangesOf(shape: GeoShape): ScoreRange[] {
  const { center, bounds } = shape;
  let step = estimateStep(shape.reachMeters, center.latitude);
  let cell = cellAt(center, step);
  if (step > 1 && !neighboursCover(cell, step, bounds)) cell = cellAt(center, --step);
  const ranges: ScoreRange[] = [];
  let last: Cell | undefined;
  for (const [east, north] of neighbours) {
    if (step >= 2 && !isNeeded(cell, step, bounds, east, north)) continue;
    const searched = neighbour(cell, step, east, north);
    // Large cells have the same neighbour on both sides, which is searched only once. The center's cell is not compared, as in
    // Redis.
    if (last !== undefined && last.x === searched.x && last.y === searched.y) continue;
    if (ranges.length > 0) last = searched;
    ranges.push({ from: cellScore(searched.x, searched.y, step, 0), to: cellScore(searched.x, searched.y, step, 1) });
  }
  return ranges;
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

/** Returns the cell of a point. The center of a polygon may be off the map; the search then begins in the first cell. */
function cellAt({ longitude, latitude }: GeoPoint, step: number): Cell {
  if (Math.abs(longitude) > longitudeMax || Math.abs(latitude) > latitudeMax) return { x: 0, y: 0 };
  return { x: cellOf(longitude, longitudeMax, step), y: cellOf(latitude, latitudeMax, step) };
}

/** Returns the neighbour of a cell. The map has no edge here: after its last cell comes the first one. */
function neighbour({ x, y }: Cell, step: number, east: number, north: number): Cell {
  const mask = (1 << step) - 1;
  return { x: east === 0 ? x : (x + east) & mask, y: north === 0 ? y : (y + north) & mask };
}

function neighboursCover(cell: Cell, step: number, { west, south, east, north }: GeoBounds): boolean {
  const lineOf = (rows: number): number => neighbour(cell, step, 0, rows).y;
  const columnOf = (columns: number): number => neighbour(cell, step, columns, 0).x;
  // The bounds of an endless shape are not numbers. Such a shape counts as covered.
  const isBeyond = edgeOf(lineOf(1) + 1, latitudeMax, step) < north || edgeOf(lineOf(-1), latitudeMax, step) > south
    || edgeOf(columnOf(1) + 1, longitudeMax, step) < east || edgeOf(columnOf(-1), longitudeMax, step) > west;
  return !isBeyond;
}

/** Whether the shape extends from the center's cell into a neighbour. */
function isNeeded({ x, y }: Cell, step: number, bounds: GeoBounds, east: number, north: number): boolean {
  if (north < 0 && edgeOf(y, latitudeMax, step) < bounds.south) return false;
  if (north > 0 && edgeOf(y + 1, latitudeMax, step) > bounds.north) return false;
  if (east < 0 && edgeOf(x, longitudeMax, step) < bounds.west) return false;
  return !(east > 0 && edgeOf(x + 1, longitudeMax, step) > bounds.east);
}
