/** How the tests of this folder measure: by turns with a control, several times, and as medians. */
import { expect } from 'vitest';

type Measure = () => number | Promise<number>;

export interface Medians {
  readonly measured: number;
  /** The same work without what is in question, or on the reference. It shows what the host itself takes. */
  readonly control: number;
}

export async function mediansOf(measure: Measure, control: Measure, roundCount = 5): Promise<Medians> {
  const [figures, controls]: [number[], number[]] = [[], []];
  for (let round = 0; round < roundCount; round++) {
    controls.push(await control());
    figures.push(await measure());
  }
  return { measured: medianOf(figures), control: medianOf(controls) };
}

/** A failure shows the control too. The test goes on, so that one run shows all its figures. */
export function expectBelow({ measured, control }: Medians, limit: number, what = 'the median'): void {
  expect.soft(measured, `${what}, beside a control of ${control}`).toBeLessThan(limit);
}

export function medianOf(figures: readonly number[]): number {
  return figures.toSorted((a, b) => a - b)[figures.length >> 1]!;
}

export async function elapsedMsOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

/** Returns the CPU time that this thread needs for `work`. */
export function cpuMsOf(work: () => unknown): number {
  const before = process.threadCpuUsage();
  work();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1000;
}
