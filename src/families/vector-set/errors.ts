/** Error replies of the commands about vector sets, exactly in Redis's words (see errors.ts). */
export const invalidVector = 'ERR invalid vector specification';
export const invalidVectorEffort = 'ERR invalid EF';
export const invalidVectorDegree = 'ERR invalid M';
export const invalidVectorCount = 'ERR invalid COUNT';
export const invalidVectorDistance = 'ERR invalid EPSILON';
export const invalidFilterEffort = 'ERR invalid FILTER-EF';
export const unknownVaddOption = 'ERR invalid option after element';
export const unknownVsimOption = 'ERR syntax error in VSIM command';
export const unknownVembOption = 'ERR invalid option';
export const otherVectorForm = 'ERR asked quantization mismatch with existing vector set';
export const otherVectorDegree = 'ERR asked M value mismatch with existing vector set';
export const noProjection = 'ERR cannot add projection to existing set without projection';
export const noVectorElement = 'ERR element not found in set';
export const noVectorKey = 'ERR key does not exist';
export const invalidDrawCount = 'ERR COUNT value is not an integer';
export const invalidRangeCount = 'ERR invalid COUNT value';
export const invalidRangeStart = 'ERR invalid start range format';
export const invalidRangeEnd = 'ERR invalid end range format';
export const swappedRange = "ERR '-' can only be used as first argument, '+' only as second";

export function otherDimension(given: number, expected: number): string {
  return `ERR Vector dimension mismatch - got ${given} but set has ${expected}`;
}

export function otherInputDimension(given: number, expected: number): string {
  return `ERR Input dimension mismatch for projection - got ${given} but projection expects ${expected}`;
}

export function invalidFilter(rest: string): string {
  return `ERR syntax error in FILTER expression near: ${rest}`;
}
