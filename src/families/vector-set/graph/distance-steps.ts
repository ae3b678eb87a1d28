/**
 * The steps of distance-code.ts that work on 16 bytes of a vector at once, with SIMD instructions and without. Both
 * add in the same order, so a replica on another CPU gets the same distances to the bit, and builds the same graph.
 *
 * A step finds the addresses in the locals `vector` and `query`.
 */

export interface DistanceSteps {
  /** The declaration of the locals that the steps use. */
  readonly locals: string;
  readonly clearSum: string;
  /** Makes 16 bytes of the vector 16 components of the query. */
  readonly widenBytes: string;
  readonly copyFloats: string;
  readonly addByteProducts: string;
  readonly addFloatProducts: string;
  readonly addSquaredDifferences: string;
  /** These leave the sum on the stack, as an i32 and as an f32. */
  readonly integerSum: string;
  readonly floatSum: string;
}

const sumOfLanes = (type: 'i32' | 'f32'): string => `
  local.get sum ${type}x4.extract_lane 0 local.get sum ${type}x4.extract_lane 1 ${type}.add
  local.get sum ${type}x4.extract_lane 2 local.get sum ${type}x4.extract_lane 3 ${type}.add ${type}.add`;

export const simdSteps: DistanceSteps = {
  locals: 'part v128 sum v128',
  clearSum: 'v128.const 0 local.set sum',
  widenBytes: `
    (local.set part (v128.load vector))
    (v128.store@1 query (i16x8.extend_low_i8x16_s part))
    (v128.store@1+16 query (i16x8.extend_high_i8x16_s part))`,
  copyFloats: '(v128.store@1 query (v128.load vector))',
  addByteProducts: `
    (local.set part (v128.load vector))
    (i32x4.dot_i16x8_s (i16x8.extend_low_i8x16_s part) (v128.load@1 query))
    (i32x4.dot_i16x8_s (i16x8.extend_high_i8x16_s part) (v128.load@1+16 query))
    i32x4.add sum i32x4.add local.set sum`,
  addFloatProducts: '(local.set sum (f32x4.add (f32x4.mul (v128.load vector) (v128.load@1 query)) sum))',
  addSquaredDifferences: `
    (local.set part (f32x4.sub (v128.load vector) (v128.load@1 query)))
    (local.set sum (f32x4.add (f32x4.mul part part) sum))`,
  integerSum: sumOfLanes('i32'),
  floatSum: sumOfLanes('f32'),
};

function times(count: number, code: (i: number) => string): string {
  return Array.from({ length: count }, (_, i) => code(i)).join('\n');
}

const floatsOf = (lane: number): string => `(f32.load+${4 * lane} vector) (f32.load@1+${4 * lane} query)`;
const addToLane = (lane: number, term: string): string => `(local.set lane${lane} (f32.add ${term} lane${lane}))`;
const byteProduct = (i: number): string => `(i64.mul (i64.load8_s+${i} vector) (i64.load16_s@1+${2 * i} query))`;

export const scalarSteps: DistanceSteps = {
  locals: 'part f32 sum i64 lane0 f32 lane1 f32 lane2 f32 lane3 f32',
  clearSum: `(local.set sum 0) ${times(4, (lane) => `f32.const 0 local.set lane${lane}`)}`,
  widenBytes: times(16, (i) => `(i64.store16@1+${2 * i} query (i64.load8_s+${i} vector))`),
  copyFloats: times(2, (i) => `(i64.store@1+${8 * i} query (i64.load+${8 * i} vector))`),
  addByteProducts: times(16, (i) => `(local.set sum (i64.add sum ${byteProduct(i)}))`),
  addFloatProducts: times(4, (lane) => addToLane(lane, `(f32.mul ${floatsOf(lane)})`)),
  addSquaredDifferences: times(4, (lane) =>
    addToLane(lane, `(f32.mul (local.tee part (f32.sub ${floatsOf(lane)})) part)`),
  ),
  integerSum: '(i32.wrap_i64 sum)',
  floatSum: '(f32.add (f32.add lane0 lane1) (f32.add lane2 lane3))',
};
