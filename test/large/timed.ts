/** Runs a step with so many bytes of data, and prints its time. */
export async function timed<Result>(step: string, bytes: number, action: () => Promise<Result>): Promise<Result> {
  const startMs = performance.now();
  const result = await action();
  const seconds = (performance.now() - startMs) / 1000;
  const [total, perGb] = [seconds, seconds / (bytes / 1e9)].map((figure) => figure.toFixed(1).padStart(6));
  console.log(`  ${step.padEnd(40)}${total} s ${perGb} s per GB`);
  return result;
}
