/**
 * The instructions that compare vectors, for wasm-assembler.ts. A query lies in the thread's own memory, and so do the list of nodes that
 * it is compared with and the distances that come out; the vectors of nodes are read where they lie in the arena (vector-node.ts).
 *
 * There are two functions for each form of vectors: `take…` makes the vector of a node the query, and `measure…` compares the query with
 * all nodes of the list, of which there is at least one. A distance is one minus the cosine: 0 is the same direction, 2 the opposite one.
 */
import type { DistanceSteps } from './distance-steps.ts';
import { nameAt, nameLengthAt, rangeAt } from './vector-node.ts';

/** Where the parts of the thread's own memory begin, in bytes. The query is first, with up to 65,536 components of 4 bytes. */
export const listAt = 262_144;
export const listMax = 1024;
export const distancesAt: number = listAt + listMax * 4;
/** The code for touching leaves what it has read here, so that it has a purpose. */
const touchedAt: number = distancesAt + listMax * 4;
export const scratchPages = 5;

/** Leaves the address in bytes of node `$node`, an int32 count of 8 bytes, on the stack. */
const addressOf = (node: string): string => `local.get ${node} i64.extend_i32_u i64.const 3 i64.shl`;

/** Sets `$vector` to the address of the vector of `$node`, which is an address in bytes. It lies behind the name, at the next multiple of 8. */
const findVector = `
    local.get node i64.const ${nameAt + 7} i64.add
    local.get node i32.load+${nameLengthAt} i64.extend_i32_u i64.add
    i64.const -8 i64.and local.set vector`;

/** Begins the walk through the list: the next node is in `$node`, its vector in `$vector`. */
const beginNode = `
    loop
      local.get at i32.load@1+${listAt} i64.extend_i32_u i64.const 3 i64.shl local.set node
      ${findVector}
      i64.const 0 local.set query`;

/** Stores the distance that is on the stack below the place, and goes on with the next node. */
const endNode = `
      f32.store@1+${distancesAt}
      local.get at i64.const 4 i64.add local.tee at
      local.get count i64.extend_i32_u i64.const 2 i64.shl i64.lt_u br_if 0
    end`;

/** Goes on with the next `size` bytes of the query until `$end` is reached. */
const nextOfQuery = (size: number): string => `
      local.get query i64.const ${size} i64.add local.tee query local.get end i64.lt_u br_if 0`;
const nextOfVector = (size: number): string => `local.get vector i64.const ${size} i64.add local.set vector`;

/**
 * Reads a word of each cache line of all nodes of the list, whose first `size` bytes will be needed. None of these reads depends on another,
 * so the processor fetches many lines at once, where it would wait for one vector after the other.
 */
const touching = `
func touch (count i32 size i32) (at i64 node i64 end i64 behind i64 sum i32)
    local.get count i64.extend_i32_u i64.const 2 i64.shl local.set behind
    loop
      local.get at i32.load@1+${listAt} i64.extend_i32_u i64.const 3 i64.shl local.tee node
      local.get size i64.extend_i32_u i64.add local.set end
      loop
        local.get node i32.load local.get sum i32.add local.set sum
        local.get node i64.const 64 i64.add local.tee node local.get end i64.lt_u br_if 0
      end
      local.get at i64.const 4 i64.add local.tee at local.get behind i64.lt_u br_if 0
    end
    i64.const 0 local.get sum i64.extend_i32_u i64.store@1+${touchedAt}
end`;

/**
 * Bytes are widened to 16 bits when they become the query, since it is read so often. `size` is the length of the query in bytes, a multiple
 * of 32, and `range` what 127 stands for in it, divided by 127. With `isLong` the last step rounds once, as in Redis where vectors have at
 * least 32 components, else after the multiplication, too.
 */
const bytes = (steps: DistanceSteps): string => `
func takeBytes (address i32 size i32) (node i64 vector i64 query i64 end i64 ${steps.locals})
    ${addressOf('address')} local.set node
    ${findVector}
    local.get size i64.extend_i32_u local.set end
    loop
      ${steps.widenBytes}
      ${nextOfVector(16)}
      ${nextOfQuery(32)}
    end
end

func measureBytes (count i32 size i32 range f32 isLong i32)
    (at i64 node i64 vector i64 query i64 end i64 ${steps.locals} product f32 scale f32)
    local.get size i64.extend_i32_u local.set end
    ${beginNode}
      ${steps.clearSum}
      loop
        ${steps.addByteProducts}
        ${nextOfVector(16)}
        ${nextOfQuery(32)}
      end
      ${steps.integerSum}
      f32.convert_i32_s local.set product
      local.get node f32.load+${rangeAt} f32.const 127 f32.div local.get range f32.mul local.set scale
      local.get at
      f32.const 1 f64.promote_f32
      local.get product f64.promote_f32 local.get scale f64.promote_f32 f64.mul f64.sub f32.demote_f64
      f32.const 1 local.get product local.get scale f32.mul f32.sub
      local.get isLong select
      f32.const 0 f32.max f32.const 2 f32.min
    ${endNode}
end`;

/** Floats are compared as they are. `size` is a multiple of 16. What is no number, as it comes from infinite components, counts as 1. */
const floats = (steps: DistanceSteps): string => `
func takeFloats (address i32 size i32) (node i64 vector i64 query i64 end i64)
    ${addressOf('address')} local.set node
    ${findVector}
    local.get size i64.extend_i32_u local.set end
    loop
      ${steps.copyFloats}
      ${nextOfVector(16)}
      ${nextOfQuery(16)}
    end
end

func measureFloats (count i32 size i32 range f32 isLong i32)
    (at i64 node i64 vector i64 query i64 end i64 distance f32 ${steps.locals})
    local.get size i64.extend_i32_u local.set end
    ${beginNode}
      ${steps.clearSum}
      loop
        ${steps.addFloatProducts}
        ${nextOfVector(16)}
        ${nextOfQuery(16)}
      end
      f32.const 1
      ${steps.floatSum}
      f32.sub local.set distance
      local.get at
      local.get distance f32.const 1 local.get distance local.get distance f32.eq select
    ${endNode}
end`;

/** The squared Euclidean distance of floats, which become the query by `takeFloats`. */
const squares = (steps: DistanceSteps): string => `
func measureSquares (count i32 size i32 range f32 isLong i32)
    (at i64 node i64 vector i64 query i64 end i64 ${steps.locals})
    local.get size i64.extend_i32_u local.set end
    ${beginNode}
      ${steps.clearSum}
      loop
        ${steps.addSquaredDifferences}
        ${nextOfVector(16)}
        ${nextOfQuery(16)}
      end
      local.get at
      ${steps.floatSum}
    ${endNode}
end`;

/** Bits are counted where they differ. `size` is a multiple of 8, and `range` the number of components. */
const bits = `
func takeBits (address i32 size i32) (node i64 vector i64 query i64 end i64)
    ${addressOf('address')} local.set node
    ${findVector}
    local.get size i64.extend_i32_u local.set end
    loop
      local.get query local.get vector i64.load i64.store@1
      ${nextOfVector(8)}
      ${nextOfQuery(8)}
    end
end

func measureBits (count i32 size i32 range f32 isLong i32) (at i64 node i64 vector i64 query i64 end i64 sum i64)
    local.get size i64.extend_i32_u local.set end
    ${beginNode}
      i64.const 0 local.set sum
      loop
        local.get vector i64.load local.get query i64.load@1 i64.xor i64.popcnt local.get sum i64.add local.set sum
        ${nextOfVector(8)}
        ${nextOfQuery(8)}
      end
      local.get at
      local.get sum f32.convert_i64_u f32.const 2 f32.mul local.get range f32.div
    ${endNode}
end`;

export function distanceCode(steps: DistanceSteps): string {
  return touching + bytes(steps) + floats(steps) + squares(steps) + bits;
}
