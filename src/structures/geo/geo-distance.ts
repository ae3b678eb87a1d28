/**
 * Distances on the globe, which counts as a ball. The haversine formula is computed term for term as in Redis, so that results
 * are equal.
 */
export const earthRadiusMeters = 6_372_797.560856;

const radiansOfDegree = Math.PI / 180;

export function toRadians(degrees: number): number {
  return degrees * radiansOfDegree;
}

export function toDegrees(radians: number): number {
  return radians / radiansOfDegree;
}

/** Returns the distance in meters along the great circle. */
export function distanceMeters(longitude1: number, latitude1: number, longitude2: number, latitude2: number): number {
  const v = Math.sin((toRadians(longitude2) - toRadians(longitude1)) / 2);
  if (v === 0) return meridianMeters(latitude1, latitude2);
  const from = toRadians(latitude1);
  const to = toRadians(latitude2);
  const u = Math.sin((to - from) / 2);
  return 2 * earthRadiusMeters * Math.asin(Math.sqrt(u * u + Math.cos(from) * Math.cos(to) * v * v));
}

/** Returns the distance in meters between two latitudes on the same longitude. */
export function meridianMeters(latitude1: number, latitude2: number): number {
  return earthRadiusMeters * Math.abs(toRadians(latitude2) - toRadians(latitude1));
}
