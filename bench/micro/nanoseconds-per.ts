/** Returns the nanoseconds of this thread's CPU time for each operation. Other processes affect that less than a clock. */
export function nanosecondsPer(operations: number, work: () => void): number {
  const before = process.threadCpuUsage();
  work();
  const { user, system } = process.threadCpuUsage(before);
  return ((user + system) * 1000) / operations;
}
