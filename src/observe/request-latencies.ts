/**
 * The latency of requests over all doors (door/request-timer.ts), and the time that each replica takes to confirm writes. Both are kept since the
 * last CONFIG RESETSTAT and for the last seconds, as differences between copies of the histograms.
 */
import { waitCauses } from '../base/wait-causes.ts';
import type { DoorFigures } from '../channel/door-figures.ts';
import { Durations } from '../channel/durations.ts';

export interface Latency {
  /** `total`, a cause, or the address of a replica. */
  readonly name: string;
  readonly isReplica: boolean;
  readonly sinceReset: Durations;
  readonly recent: Durations;
}

type Copy = Map<string, Durations>;

const ticksPerCopy = 10;
const recentSeconds = 10;
/** Beyond this number, the replica with the oldest connection is forgotten. */
const replicasMax = 16;

export class RequestLatencies {
  readonly #doors: DoorFigures['requests'];
  readonly #replicas = new Map<string, Durations>();
  #atReset = new Map<string, Durations>();
  /** A copy for each of the last seconds, the oldest first. */
  #copies = [this.#atReset];
  #tickCount = 0;
  readonly #ofDoors: readonly (readonly [name: string, parts: readonly Durations[]])[];
  /** The last latencies, each with its number of requests, and the copy from which their last seconds count. */
  #known = new Map<string, { readonly count: number; readonly latency: Latency }>();
  #knownFrom: Copy | undefined;

  constructor({ requests }: DoorFigures) {
    this.#doors = requests;
    this.#ofDoors = [
      ['total', requests.map(({ whole }) => whole)],
      ...waitCauses.map((name, cause) => [name, requests.map(({ byCause }) => byCause[cause]!)] as const),
    ];
  }

  /** Has to be called ten times a second. */
  tick(): void {
    if (++this.#tickCount % ticksPerCopy === 0 && this.#copies.push(this.#copy()) > recentSeconds) this.#copies.shift();
  }

  /** Returns the histogram for a replica that has connected. */
  ofReplica(address: string): Durations {
    const durations = this.#replicas.get(address) ?? new Durations();
    this.#replicas.delete(address);
    this.#replicas.set(address, durations);
    if (this.#replicas.size > replicasMax) {
      const [oldest] = this.#replicas.keys();
      for (const each of [this.#replicas, this.#known, this.#atReset, ...this.#copies]) each.delete(oldest!);
    }
    return durations;
  }

  /** A latency that has not changed since the last call is the same object. */
  all(): Latency[] {
    const oldest = this.#copies[0]!;
    if (oldest !== this.#knownFrom) [this.#known, this.#knownFrom] = [new Map(), oldest];
    return this.#parts().map(([name, parts]) => {
      const count = parts.reduce((sum, part) => sum + part.count, 0);
      const known = this.#known.get(name);
      if (known?.count === count) return known.latency;
      const now = sumOf(parts);
      const since = (copy: Copy): Durations => new Durations().merge(now).merge(copy.get(name), -1);
      const isReplica = this.#replicas.has(name);
      const latency = { name, isReplica, sinceReset: since(this.#atReset), recent: since(oldest) };
      this.#known.set(name, { count, latency });
      return latency;
    });
  }

  /** Calls back with the longest wait for each cause since the last call. */
  takePeaks(take: (cause: string, ms: number) => void): void {
    for (const { byCause } of this.#doors) byCause.forEach((durations, cause) => take(waitCauses[cause]!, durations.takePeakUs() / 1000));
  }

  reset(): void {
    this.#atReset = this.#copy();
    this.#copies = [this.#atReset];
  }

  #copy(): Copy {
    return new Map(this.#parts().map(([name, parts]) => [name, sumOf(parts)]));
  }

  /** Returns the histograms that add up to each latency. */
  #parts(): (readonly [name: string, parts: readonly Durations[]])[] {
    return [...this.#ofDoors, ...Array.from(this.#replicas, ([address, durations]) => [address, [durations]] as const)];
  }
}

function sumOf(parts: readonly Durations[]): Durations {
  return parts.reduce((sum, part) => sum.merge(part), new Durations());
}
