/** Reads the figures about the host that ACTIVITY has and INFO lacks. */
import { diskSpace } from '../../base/disk-space.ts';
import { hostLimits, readText } from '../../base/host-limits.ts';
import type { ConfigValues } from '../../config/options.ts';
import type { HostUse } from '../../health/activity.ts';

export async function readHostUse(values: ConfigValues): Promise<Omit<HostUse, 'stalledMs'>> {
  const { cores, memoryBytes } = hostLimits();
  const { appendonly, save, dir } = values;
  const savesData = appendonly || save.length > 0;
  const disk = savesData ? await diskSpace(dir) : undefined;
  return {
    cores,
    memoryBytes,
    swappedBytes: 1024 * Number(/^VmSwap:\s+(\d+)/m.exec(readText('/proc/self/status'))?.[1] ?? 0),
    majorFaults: process.resourceUsage().majorPageFault,
    disk,
  };
}
