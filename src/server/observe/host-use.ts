/** Reads the figures about the host that ACTIVITY has and INFO lacks. */
import { join } from 'node:path';
import { diskSpace, isMissing } from '../../base/disk-space.ts';
import { hostLimits, readText } from '../../base/host-limits.ts';
import type { ConfigValues } from '../../config/options.ts';
import type { HostUse } from '../../health/activity.ts';

export async function readHostUse(values: ConfigValues): Promise<Omit<HostUse, 'stalledMs'>> {
  const { cores, memoryBytes } = hostLimits();
  const { appendonly, appenddirname, save, dir, witness } = values;
  const dataDir = appendonly && !witness ? join(dir, appenddirname) : dir;
  const savesData = appendonly || save.length > 0;
  const [disk, lacksDirectory] = savesData ? await Promise.all([diskSpace(dir), isMissing(dataDir)]) : [];
  return {
    cores,
    memoryBytes,
    swappedBytes: 1024 * Number(/^VmSwap:\s+(\d+)/m.exec(readText('/proc/self/status'))?.[1] ?? 0),
    majorFaults: process.resourceUsage().majorPageFault,
    disk,
    lacksDirectory,
  };
}
