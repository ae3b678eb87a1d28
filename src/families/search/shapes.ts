/**
 * The points and polygons of GEOSHAPE fields. A shape is a list of doubles: west, south, east and north of the box around it, and then for each ring
 * the number of its points and their coordinates. A point is a ring of one. Boxes decide most comparisons, and JSTS the others.
 */
import { createRequire } from 'node:module';
import { codeLoads } from '../../base/code-loads.ts';
import { toDegrees, toRadians } from '../../structures/geo/geo-distance.ts';
import { readNumber } from './query/numbers.ts';
import type { ShapeQuery } from './query-tree.ts';
import { SearchError } from './search-error.ts';

type Point = readonly [x: number, y: number];
type Geometry = object;

interface Library {
  readonly geom: {
    readonly Coordinate: new (x: number, y: number) => object;
    readonly GeometryFactory: new () => {
      createPoint(coordinate: object): Geometry;
      createLinearRing(coordinates: object[]): Geometry;
      createPolygon(shell: Geometry, holes: Geometry[]): Geometry;
    };
  };
  readonly algorithm: { readonly locate: { readonly IndexedPointInAreaLocator: new (area: Geometry) => { locate(coordinate: object): number } } };
  readonly operation: {
    readonly relate: { readonly RelateOp: Readonly<Record<'contains' | 'intersects', (a: Geometry, b: Geometry) => boolean>> };
    readonly valid: { readonly IsValidOp: new (geometry: Geometry) => { isValid(): boolean } };
  };
}

/** Bounds the time of one comparison, which is not interrupted. */
export const shapePointsMax = 10_000;
const textBytesMax = 64 * shapePointsMax;
const boxLength = 4;
const pointLength = boxLength + 3;
/** On the sphere an edge is the shortest way. It is kept as straight pieces of at most so many degrees. */
const pieceDegrees = 1;
const Location = { interior: 0, exterior: 2 } as const;

let loaded: Library | undefined;

/** Reads `POINT (x y)` or `POLYGON ((x y, ...), ...)`. Throws SearchError. */
export function parseShape(text: string, isFlat: boolean): number[] {
  if (text.length > textBytesMax) invalid(`it has more than ${textBytesMax} bytes`);
  const [, type, body = ''] = /^(POINT|POLYGON)\s*\(([^]*)\)$/i.exec(text.trim()) ?? invalid('expected POINT or POLYGON in well-known text');
  const isPoint = type!.toUpperCase() === 'POINT';
  const given = isPoint ? [[pointOf(body)]] : ringsOf(body.trim());
  if (!isFlat && given.flat().some(([x, y]) => Math.abs(x) > 180 || Math.abs(y) > 90)) invalid('a longitude or latitude is out of range');
  const rings: Point[][] = [];
  let count = 0;
  const counted = (points: Point[]): Point[] => ((count += points.length) > shapePointsMax ? invalid(`it has more than ${shapePointsMax} points`) : points);
  for (const ring of given) rings.push(ring.flatMap((point, i) => counted(isFlat || i === 0 ? [point] : wayTo(ring[i - 1]!, point))));
  const [xs, ys] = [rings[0]!.map(([x]) => x), rings[0]!.map(([, y]) => y)];
  const shape = [Math.min(...xs), Math.min(...ys), Math.max(...xs), Math.max(...ys), ...rings.flatMap((ring) => [ring.length, ...ring.flat()])];
  return isPoint || new (library().operation.valid.IsValidOp)(geometryOf(shape, 0, shape.length)).isValid() ? shape : invalid('its rings cross, or enclose nothing');
}

/** Returns a test of the shapes that lie between two indexes, of which one has to be in the relation to `query`. */
export function shapeTest(relation: ShapeQuery['relation'], query: readonly number[]): (f64: Float64Array, from: number, to: number) => boolean {
  const [west, south, east, north] = query as [number, number, number, number];
  const { algorithm, geom, operation: { relate: { RelateOp } } } = library();
  const whole = geometryOf(query, 0, query.length);
  const locator = query.length === pointLength ? undefined : new algorithm.locate.IndexedPointInAreaLocator(whole);
  return (f64, from, to) => {
    if (from === to) return false;
    if (f64[from]! > east || f64[from + 1]! > north || f64[from + 2]! < west || f64[from + 3]! < south) return relation === 'DISJOINT';
    if (to - from === pointLength && locator !== undefined) {
      const location = locator.locate(new geom.Coordinate(f64[from]!, f64[from + 1]!));
      return relation === 'WITHIN' ? location === Location.interior : relation !== 'CONTAINS' && (location === Location.exterior) === (relation === 'DISJOINT');
    }
    const own = geometryOf(f64, from, to);
    if (relation === 'WITHIN' || relation === 'CONTAINS') return relation === 'WITHIN' ? RelateOp.contains(whole, own) : RelateOp.contains(own, whole);
    return RelateOp.intersects(own, whole) === (relation === 'INTERSECTS');
  };
}

function ringsOf(body: string): Point[][] {
  if (!body.startsWith('(') || !body.endsWith(')')) invalid('expected a ring in parentheses');
  return body.slice(1, -1).split(/\)\s*,\s*\(/).map((text) => {
    const ring = text.split(',').map(pointOf);
    if (String(ring[0]) !== String(ring.at(-1))) ring.push(ring[0]!);
    return ring.length < 4 ? invalid('a ring has fewer than three corners') : ring;
  });
}

function pointOf(text: string): Point {
  const numbers = text.trim().split(/\s+/, 3).map(readNumber);
  return numbers.length === 2 && numbers.every(Number.isFinite) ? numbers as [number, number] : invalid('expected two numbers');
}

/** Returns points on the great circle behind `from`, of which the last is `to`. */
function wayTo(from: Point, to: Point): Point[] {
  const width = to[0] - from[0];
  if (Math.abs(width) >= 180) invalid('an edge crosses the 180th meridian, or spans half of the earth');
  const count = Math.abs(from[1]) === 90 || Math.abs(to[1]) === 90 ? 1 : Math.ceil(Math.abs(width) / pieceDegrees);
  const [sin, tan] = [(degrees: number): number => Math.sin(toRadians(degrees)), (degrees: number): number => Math.tan(toRadians(degrees))];
  // Both directions of an edge give the same points, so that neighbours still touch.
  const [west, east] = width < 0 ? [to, from] : [from, to];
  const between = Array.from({ length: Math.max(0, count - 1) }, (_, i): Point => {
    const x = west[0] + Math.abs(width) * (i + 1) / count;
    return [x, toDegrees(Math.atan((tan(west[1]) * sin(east[0] - x) + tan(east[1]) * sin(x - west[0])) / sin(Math.abs(width))))];
  });
  return [...(width < 0 ? between.toReversed() : between), to];
}

function geometryOf(numbers: ArrayLike<number>, from: number, to: number): Geometry {
  const { Coordinate, GeometryFactory } = library().geom;
  const factory = new GeometryFactory();
  if (to - from === pointLength) return factory.createPoint(new Coordinate(numbers[from]!, numbers[from + 1]!));
  const rings: Geometry[] = [];
  for (let at = from + boxLength; at < to; at += 1 + 2 * numbers[at]!) {
    rings.push(factory.createLinearRing(Array.from({ length: numbers[at]! }, (_, i) => new Coordinate(numbers[at + 1 + 2 * i]!, numbers[at + 2 + 2 * i]!))));
  }
  return factory.createPolygon(rings[0]!, rings.slice(1));
}

/** The library's one file puts itself into a global variable where it is taken for an ES module. */
function library(): Library {
  if (loaded === undefined) {
    codeLoads.count++;
    const exported = createRequire(import.meta.url)('jsts/dist/jsts.min.js') as Partial<Library>;
    loaded = exported.geom === undefined ? (globalThis as unknown as { jsts: Library }).jsts : exported as Library;
  }
  return loaded;
}

function invalid(reason: string): never {
  throw new SearchError(`Invalid geoshape: ${reason}`);
}
