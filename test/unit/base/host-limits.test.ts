/** The limits of a process, from files as Linux has them. */
import { describe, expect, it } from 'vitest';
import { availableMemoryBytes, limitsWithin } from '../../../src/base/host-limits.ts';

const gib = 2 ** 30;
const machine = { cores: 32, memoryBytes: 64 * gib };
/** What version 1 says for no limit on memory. */
const noLimit = '9223372036854771712';

function limits(groups: string, files: Readonly<Record<string, string | number>>): [cores: number, memoryBytes: number] {
  const texts = new Map(Object.entries(files).map(([path, text]) => [`/sys/fs/cgroup/${path}`, `${text}\n`])).set('/proc/self/cgroup', `${groups}\n`);
  const { cores, memoryBytes } = limitsWithin(machine, (path) => texts.get(path) ?? '');
  return [cores, memoryBytes];
}

function reading(files: Readonly<Record<string, string>>): (path: string) => string {
  return (path) => (path === '/proc/self/cgroup' ? '0::/' : files[path] ?? '');
}

describe('the limits of a process', () => {
  it('are those of the machine where the system has no such files', () => {
    expect(limitsWithin(machine, () => '')).toEqual({ ...machine, coreQuota: 32, addressSpaceBytes: Infinity });
  });

  it('are those of the machine where control groups set none', () => {
    expect(limits('0::/', { 'cpu.max': 'max 100000', 'memory.max': 'max', 'memory.high': 'max' })).toEqual([32, 64 * gib]);
    expect(limits('4:memory:/\n1:cpu:/', { 'cpu/cpu.cfs_quota_us': -1, 'cpu/cpu.cfs_period_us': 100_000, 'memory/memory.limit_in_bytes': noLimit })).toEqual([32, 64 * gib]);
  });

  it.each([[10_000, 1], [240_000, 2], [390_000, 4], [400_000, 4], [6_400_000, 32]])('with a quota of %i µs in 100 ms are %i cores', (quotaUs, cores) => {
    expect(limits('0::/', { 'cpu.max': `${quotaUs} 100000` })[0]).toBe(cores);
  });

  it.each([['0-31', 3.9, 4], ['0,4-5', 3, 3]])('keep the fraction that Node drops, on the CPUs %s', (cpus, ...want) => {
    const { coreQuota, cores } = limitsWithin({ ...machine, cores: 3 }, reading({
      '/sys/fs/cgroup/cpu.max': '390000 100000', '/proc/self/status': `Cpus_allowed_list:\t${cpus}`,
    }));
    expect([coreQuota, cores]).toEqual(want);
  });

  it.each([
    ['the host has', 'max', '', 20],
    ['the process leaves of its limit', 8 * gib, '', 7],
    ['its whole group leaves, whatever is cached', 8 * gib, `anon ${2 * gib}\nfile ${5 * gib}\nshmem ${gib}`, 5],
  ])('leave the memory that %s', (_, limit, stat, availableGib) => {
    expect(availableMemoryBytes(reading({
      '/sys/fs/cgroup/memory.max': String(limit), '/sys/fs/cgroup/memory.stat': stat,
      '/proc/self/status': 'VmRSS:\t 1048576 kB', '/proc/meminfo': 'MemAvailable:   20971520 kB',
    }))).toBe(availableGib * gib);
  });

  it('count the cache of ZFS as available, as far as it shrinks', () => {
    const arcstats = `name type data\nc_min    4    ${gib}\nsize     4    ${9 * gib}\nhdr_size 4    77\n`;
    const files = { '/proc/meminfo': 'MemAvailable: 1048576 kB', '/proc/spl/kstat/zfs/arcstats': arcstats };
    expect(availableMemoryBytes(reading(files))).toBe(9 * gib);
  });

  it.each([
    ['max', 7],
    ['0', 3],
    [`${2 * gib}`, 4],
  ])('leave what is below memory.high, with a memory.swap.max of %s', (swap, availableGib) => {
    const read = reading({
      '/sys/fs/cgroup/memory.max': `${16 * gib}`,
      '/sys/fs/cgroup/memory.high': `${4 * gib}`,
      '/sys/fs/cgroup/memory.swap.max': swap,
      '/sys/fs/cgroup/memory.swap.current': `${gib}`,
      '/proc/self/status': 'VmRSS: 1048576 kB',
      '/proc/meminfo': 'MemAvailable: 20971520 kB\nSwapFree: 4194304 kB',
    });
    expect([limitsWithin(machine, read).memoryBytes, availableMemoryBytes(read, true)]).toEqual([
      16 * gib,
      availableGib * gib,
    ]);
  });

  it('include that of a group above the container in version 1', () => {
    const files = {
      'memory/memory.limit_in_bytes': noLimit,
      'memory/memory.stat': `rss 0\nhierarchical_memory_limit ${gib}`,
    };
    expect(limits('4:memory:/task/container', files)[1]).toBe(gib);
  });

  it('are the lowest of its group and those above it', () => {
    expect(
      limits('0::/db.slice/tessera.service', {
        'db.slice/cpu.max': '200000 100000',
        'db.slice/memory.max': 8 * gib,
        'db.slice/tessera.service/cpu.max': '800000 100000',
        'db.slice/tessera.service/memory.max': gib,
        'other.slice/memory.max': 1000,
      }),
    ).toEqual([2, gib]);
  });

  it.each([['a container', ''], ['the host', '/docker/abc']])('are found in version 1 as %s shows it', (_, group) => {
    expect(limits('5:memory:/docker/abc\n4:cpu,cpuacct:/docker/abc\n3:cpuset:/\n0::/', {
      [`cpu${group}/cpu.cfs_quota_us`]: 150_000, [`cpu${group}/cpu.cfs_period_us`]: 50_000, [`memory${group}/memory.limit_in_bytes`]: 2 * gib,
    })).toEqual([3, 2 * gib]);
  });
});
