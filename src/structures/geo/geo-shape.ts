/**
 * The shapes in which geo searches look: circles, boxes and polygons. A shape tells whether a position is in it, and how far that
 * is from its center. Its size is given by `bounds` in degrees and by `reachMeters` from the center, from which the search
 * derives the cells to look at (geo-search.ts). One circle or box serves many searches, each of which sets it anew.
 */
import type { Float } from '../../base/float.ts';
import { distanceMeters, earthRadiusMeters, meridianMeters, toDegrees, toRadians } from './geo-distance.ts';

/** The edges of an area, in degrees. */
export interface GeoBounds {
  readonly west: number;
  readonly south: number;
  readonly east: number;
  readonly north: number;
}

export interface GeoPoint {
  readonly longitude: number;
  readonly latitude: number;
}

export interface GeoShape {
  readonly center: GeoPoint;
  readonly bounds: GeoBounds;
  readonly reachMeters: number;
  /**
   * Returns the distance from the center in meters, or -1 for a position outside of the shape. For the point exactly opposite on
   * the globe it is NaN, which counts as inside a circle.
   */
  distanceTo(longitude: number, latitude: number): number;
}

export const outside = -1;

/** A shape that reaches equally far to both sides of its center. */
abstract class CenteredShape {
  readonly center = { longitude: 0, latitude: 0 };
  readonly bounds = { west: 0, south: 0, east: 0, north: 0 };
  reachMeters: Float = 0;

  /** The same distance spans more degrees of longitude near a pole, so the side that is nearer to one decides. */
  protected place({ longitude, latitude }: GeoPoint, eastMeters: number, northMeters: number): this {
    const { center, bounds } = this;
    const latitudeDelta = toDegrees(northMeters / earthRadiusMeters);
    const poleward = latitude < 0 ? latitude - latitudeDelta : latitude + latitudeDelta;
    const longitudeDelta = toDegrees(eastMeters / earthRadiusMeters / Math.cos(toRadians(poleward)));
    center.longitude = longitude;
    center.latitude = latitude;
    bounds.west = longitude - longitudeDelta;
    bounds.south = latitude - latitudeDelta;
    bounds.east = longitude + longitudeDelta;
    bounds.north = latitude + latitudeDelta;
    return this;
  }
}

export class GeoCircle extends CenteredShape implements GeoShape {
  /** The radius with a small addition, so that rounding errors do not matter. */
  #reachForSure: Float = 0;

  around(center: GeoPoint, radiusMeters: number): this {
    this.reachMeters = radiusMeters;
    this.#reachForSure = radiusMeters * 1.000001 + 1;
    return this.place(center, radiusMeters, radiusMeters);
  }

  distanceTo(longitude: number, latitude: number): number {
    // The distance straight north or south is a lower bound, and is found without a sine.
    if (meridianMeters(latitude, this.center.latitude) > this.#reachForSure) return outside;
    const meters = distanceMeters(this.center.longitude, this.center.latitude, longitude, latitude);
    return meters > this.reachMeters ? outside : meters;
  }
}

export class GeoBox extends CenteredShape implements GeoShape {
  #halfWidthMeters: Float = 0;
  #halfHeightMeters: Float = 0;

  /** `width` and `height` are in a unit of `unitMeters`. */
  around(center: GeoPoint, width: number, height: number, unitMeters: number): this {
    this.#halfWidthMeters = (width * unitMeters) / 2;
    this.#halfHeightMeters = (height * unitMeters) / 2;
    this.reachMeters = Math.sqrt((width / 2) * (width / 2) + (height / 2) * (height / 2)) * unitMeters;
    return this.place(center, this.#halfWidthMeters, this.#halfHeightMeters);
  }

  distanceTo(longitude: number, latitude: number): number {
    const { center } = this;
    if (meridianMeters(latitude, center.latitude) > this.#halfHeightMeters) return outside;
    if (distanceMeters(longitude, latitude, center.longitude, latitude) > this.#halfWidthMeters) return outside;
    return distanceMeters(center.longitude, center.latitude, longitude, latitude);
  }
}

/** A polygon. Its edges are straight on the map, and it may not cross the 180th meridian. */
export class GeoPolygon implements GeoShape {
  readonly center: GeoPoint;
  readonly bounds: GeoBounds;
  readonly reachMeters: number;
  readonly #vertices: readonly GeoPoint[];

  constructor(vertices: readonly GeoPoint[]) {
    this.#vertices = vertices;
    this.center = centroidOf(vertices);
    this.bounds = boundsOf(vertices);
    const { west, south, east, north } = this.bounds;
    const corners = [[west, north], [east, north], [west, south], [east, south]] as const;
    this.reachMeters = Math.max(...corners.map(([longitude, latitude]) =>
      distanceMeters(this.center.longitude, this.center.latitude, longitude, latitude)));
  }

  distanceTo(longitude: number, latitude: number): number {
    if (!this.#encloses(longitude, latitude)) return outside;
    return distanceMeters(this.center.longitude, this.center.latitude, longitude, latitude);
  }

  /** Whether the polygon contains a position. A ray from there to the east then crosses its edges an odd number of times. */
  #encloses(longitude: number, latitude: number): boolean {
    let isInside = false;
    let before = this.#vertices.at(-1)!;
    for (const vertex of this.#vertices) {
      if (isCrossed(vertex, before, longitude, latitude)) isInside = !isInside;
      before = vertex;
    }
    return isInside;
  }
}

function isCrossed(from: GeoPoint, to: GeoPoint, longitude: number, latitude: number): boolean {
  if ((from.latitude > latitude) === (to.latitude > latitude)) return false;
  const slope = ((to.longitude - from.longitude) * (latitude - from.latitude)) / (to.latitude - from.latitude);
  return longitude < slope + from.longitude;
}

function boundsOf(vertices: readonly GeoPoint[]): GeoBounds {
  const longitudes = vertices.map(({ longitude }) => longitude);
  const latitudes = vertices.map(({ latitude }) => latitude);
  return { west: least(longitudes), south: least(latitudes), east: greatest(longitudes), north: greatest(latitudes) };
}

function least(values: readonly number[]): number {
  return values.reduce((a, b) => Math.min(a, b));
}

function greatest(values: readonly number[]): number {
  return values.reduce((a, b) => Math.max(a, b));
}

/** Returns the direction of the mean of the vertices, taken as points in space. */
function centroidOf(vertices: readonly GeoPoint[]): GeoPoint {
  let [x, y, z] = [0, 0, 0];
  for (const { longitude, latitude } of vertices) {
    const [lambda, phi] = [toRadians(longitude), toRadians(latitude)];
    x += earthRadiusMeters * Math.cos(phi) * Math.cos(lambda);
    y += earthRadiusMeters * Math.cos(phi) * Math.sin(lambda);
    z += earthRadiusMeters * Math.sin(phi);
  }
  const count = vertices.length;
  x /= count;
  y /= count;
  z /= count;
  return { longitude: toDegrees(Math.atan2(y, x)), latitude: toDegrees(Math.atan2(z, Math.sqrt(x * x + y * y))) };
}
