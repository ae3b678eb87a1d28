/**
 * A fixed number of floats, the leaves, under a tree in which each node is the lowest of its eight children. `tree` is the index of its first
 * float. That holds the number of leaves; the nodes follow level by level, as in a heap.
 */
const fanOut = 8;

/** Returns the number of floats that a tree takes. */
export function treeFloats(leafCount: number): number {
  return 1 + innerCount(leafCount) + leafCount;
}

export function formatTree(f64: Float64Array, tree: number, leafCount: number, value: number): void {
  f64[tree] = leafCount;
  f64.fill(value, tree + 1, tree + treeFloats(leafCount));
}

export function leafCountOf(f64: Float64Array, tree: number): number {
  return f64[tree]! | 0;
}

export function lowestOf(f64: Float64Array, tree: number): number {
  return f64[tree + 1]!;
}

export function leafValue(f64: Float64Array, tree: number, leaf: number): number {
  return f64[tree + 1 + innerCount(leafCountOf(f64, tree)) + leaf]!;
}

/** Returns a leaf that has the lowest value. */
export function lowestLeaf(f64: Float64Array, tree: number): number {
  const inner = innerCount(leafCountOf(f64, tree));
  const lowest = lowestOf(f64, tree);
  let node = 0;
  while (node < inner) {
    node = node * fanOut + 1;
    while (f64[tree + 1 + node]! > lowest) node++;
  }
  return node - inner;
}

/** Gives a leaf a value, unless it has a lower one. */
export function lowerLeaf(f64: Float64Array, tree: number, leaf: number, value: number): void {
  let node = innerCount(leafCountOf(f64, tree)) + leaf;
  for (; node >= 0 && value < f64[tree + 1 + node]!; node = parentOf(node)) f64[tree + 1 + node] = value;
}

export function setLeaf(f64: Float64Array, tree: number, leaf: number, value: number): void {
  const leafCount = leafCountOf(f64, tree);
  const inner = innerCount(leafCount);
  f64[tree + 1 + inner + leaf] = value;
  for (let node = parentOf(inner + leaf); node >= 0; node = parentOf(node)) {
    const end = Math.min((node + 1) * fanOut + 1, inner + leafCount);
    let lowest = Infinity;
    for (let child = node * fanOut + 1; child < end; child++) lowest = Math.min(lowest, f64[tree + 1 + child]!);
    if (f64[tree + 1 + node] === lowest) return;
    f64[tree + 1 + node] = lowest;
  }
}

function innerCount(leafCount: number): number {
  return ((leafCount + fanOut - 3) / (fanOut - 1)) | 0;
}

/** Returns -1 for the root. */
function parentOf(node: number): number {
  return (node - 1) >> 3;
}
