/** Returns the least CPU time that this thread needs for `work` in some rounds. Other load hardly changes it. */
export function cpuMsOf(work: () => unknown, rounds = 3): number {
  const timesMs = Array.from({ length: rounds }, () => {
    const before = process.threadCpuUsage();
    work();
    const { user, system } = process.threadCpuUsage(before);
    return (user + system) / 1000;
  });
  return Math.min(...timesMs);
}
