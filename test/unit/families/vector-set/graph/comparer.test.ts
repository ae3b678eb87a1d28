import { describe, expect, test } from 'vitest';
import { Random } from '../../../../../src/base/random.ts';
import { Arena, Purpose } from '../../../../../src/memory/arena.ts';
import { Comparer } from '../../../../../src/families/vector-set/graph/comparer.ts';
import { scalarSteps, simdSteps } from '../../../../../src/families/vector-set/graph/distance-steps.ts';
import { decodeVector, encodeVector, normalize, vectorBytes, VectorForm } from '../../../../../src/families/vector-set/graph/vector-form.ts';
import { nodeBytes, NodeWord, setFloatAt, vectorOffset } from '../../../../../src/families/vector-set/graph/vector-node.ts';
import { assemble } from '../../../../../src/memory/wasm-assembler.ts';

const nodeCount = 9;

/** Makes nodes with names of different lengths, and returns them with what their vectors have become. */
function makeNodes(arena: Arena, form: number, dimension: number): { readonly node: number; readonly vector: Float32Array }[] {
  const random = new Random(dimension);
  return Array.from({ length: nodeCount }, (_, i) => {
    const size = nodeBytes(i * 3, vectorBytes(form, dimension));
    const node = arena.alloc(size, Purpose.value);
    arena.u8.fill(0, node * 8, node * 8 + size);
    arena.i32[node * 2 + NodeWord.nameLength] = i * 3;
    const vector = Float32Array.from({ length: dimension }, () => random.below(2001) - 1000);
    normalize(vector, dimension);
    const offset = vectorOffset(arena.i32, node);
    const range = encodeVector(form, vector, dimension, arena.u8, offset);
    setFloatAt(arena, node * 2 + NodeWord.range, range);
    decodeVector(form, { bytes: arena.u8, offset, length: 1, range }, dimension, vector);
    return { node, vector };
  });
}

function distance(a: Float32Array, b: Float32Array, form: number): number {
  if (form === VectorForm.points) return a.reduce((sum, component, i) => sum + (component - b[i]!) ** 2, 0);
  const product = a.reduce((sum, component, i) => sum + component * b[i]!, 0);
  const exact = 1 - (form === VectorForm.bits ? product / a.length : product);
  return form === VectorForm.bytes ? Math.min(2, Math.max(0, exact)) : exact;
}

describe.each(Object.entries(VectorForm))('vectors of %s', (_, form) => {
  test.each([1, 3, 16, 17, 31, 32, 64, 65, 300])('with %d components are compared as if by hand', (dimension) => {
    const arena = Arena.create({ initialBytes: 0, maxBytes: 2 ** 26 });
    const nodes = makeNodes(arena, form, dimension);
    const comparer = new Comparer(arena);
    comparer.prepare(form, dimension);
    for (const query of nodes) {
      comparer.takeNode(query.node);
      comparer.nodes.set(nodes.map(({ node }) => node));
      comparer.measure(nodes.length);
      for (const [i, { vector }] of nodes.entries()) expect(comparer.distances[i]).toBeCloseTo(distance(query.vector, vector, form), 5);
    }
  });

  test.each([1, 17, 32, 300, 4097])('with %d components have the same distances without SIMD', (dimension) => {
    const arena = Arena.create({ initialBytes: 0, maxBytes: 2 ** 26 });
    const nodes = makeNodes(arena, form, dimension).map(({ node }) => node);
    const [scalar, simd] = [scalarSteps, simdSteps].map((steps) => {
      const comparer = new Comparer(arena, steps);
      comparer.prepare(form, dimension);
      comparer.nodes.set(nodes);
      return nodes.map((query) => {
        comparer.takeNode(query);
        comparer.measure(nodes.length);
        return [...comparer.distances.subarray(0, nodes.length)];
      });
    });
    expect(scalar).toEqual(simd);
  });

  test('are compared where they lie after the arena has grown', () => {
    const arena = Arena.create({ initialBytes: 0, maxBytes: 2 ** 28 });
    const comparer = new Comparer(arena);
    arena.alloc(2 ** 27, Purpose.value);
    const [first] = makeNodes(arena, form, 64);
    comparer.prepare(form, 64);
    comparer.takeNode(first!.node);
    expect(comparer.distanceTo(first!.node)).toBeLessThan(0.01);
  });
});

test('nodes are compared up to the very end of the memory', () => {
  const arena = Arena.create({ initialBytes: 0, maxBytes: 2 ** 20 });
  const comparer = new Comparer(arena);
  comparer.prepare(VectorForm.bytes, 32);
  const nodes: number[] = [];
  for (let node = arena.tryAlloc(64, Purpose.value); node !== 0; node = arena.tryAlloc(64, Purpose.value)) nodes.push(node);
  expect(nodes.at(-1)! * 8 + 64).toBe(arena.buffer.byteLength);
  for (const node of nodes) arena.u8.fill(0, node * 8, node * 8 + 64);
  comparer.nodes.set(nodes.slice(-100));
  comparer.takeNode(nodes[0]!);
  comparer.measure(100);
  expect([...comparer.distances.subarray(0, 100)]).toEqual(Array.from({ length: 100 }, () => 1));
});

test('an instruction that nobody knows is refused', () => {
  expect(() => assemble('func f (a i32) ()\n i32.divide\nend', {})).toThrow('no instruction i32.divide');
});
