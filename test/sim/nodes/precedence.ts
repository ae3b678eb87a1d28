/** A directed graph of what comes before what, and why. A round adds tens of thousands of edges, so they lie in flat arrays. */
const none = -1;

export class Precedence<Vertex> {
  readonly #numbers = new Map<Vertex, number>();
  readonly #firsts: number[] = [];
  readonly #seconds: number[] = [];
  readonly #reasons: string[] = [];

  add(first: Vertex, second: Vertex, why: string): void {
    this.#firsts.push(this.#numberOf(first));
    this.#seconds.push(this.#numberOf(second));
    this.#reasons.push(why);
  }

  /** Forgets the edges that `action` adds. */
  tentatively(action: () => void): void {
    const { length } = this.#firsts;
    action();
    this.#firsts.length = this.#seconds.length = this.#reasons.length = length;
  }

  /** Returns a shortest cycle through one of the vertices that are on any, with the reason why each follows the one before. Empty if there is none. */
  findCycle(): [vertex: Vertex, why: string][] {
    const [firsts, seconds, blockers] = [this.#firsts, this.#seconds, this.#sort()];
    let start = blockers.findIndex((count) => count > 0);
    if (start === none) return [];
    // Going backwards through what is left ends on a cycle.
    const incoming = Map.groupBy(firsts.keys().filter((edge) => blockers[firsts[edge]!]! > 0), (edge) => seconds[edge]!);
    for (const visited = new Set<number>(); !visited.has(start); start = firsts[incoming.get(start)![0]!]!) visited.add(start);
    const onward = new Map<number, number>();
    for (const queue = [start]; !onward.has(start);) {
      for (const edge of incoming.get(queue.shift()!)!) {
        if (onward.has(firsts[edge]!)) continue;
        onward.set(firsts[edge]!, edge);
        queue.push(firsts[edge]!);
      }
    }
    const edges = [onward.get(start)!];
    while (seconds[edges.at(-1)!] !== start) edges.push(onward.get(seconds[edges.at(-1)!]!)!);
    const vertices = [...this.#numbers.keys()];
    return edges.map((edge) => [vertices[seconds[edge]!]!, this.#reasons[edge]!]);
  }

  /** Takes vertices away as long as some have nothing before them. Returns for each how many edges to it are left. */
  #sort(): Int32Array {
    const [firsts, seconds, { size }] = [this.#firsts, this.#seconds, this.#numbers];
    const [blockers, lastEdges, formerEdges] = [new Int32Array(size), new Int32Array(size).fill(none), new Int32Array(firsts.length)];
    for (let edge = 0; edge < firsts.length; edge++) {
      blockers[seconds[edge]!]! += 1;
      formerEdges[edge] = lastEdges[firsts[edge]!]!;
      lastEdges[firsts[edge]!] = edge;
    }
    const free = [...blockers.keys()].filter((vertex) => blockers[vertex] === 0);
    for (const vertex of free) {
      for (let edge = lastEdges[vertex]!; edge !== none; edge = formerEdges[edge]!) if (--blockers[seconds[edge]!]! === 0) free.push(seconds[edge]!);
    }
    return blockers;
  }

  #numberOf(vertex: Vertex): number {
    return this.#numbers.get(vertex) ?? this.#numbers.set(vertex, this.#numbers.size).size - 1;
  }
}
