import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Setting } from '../../../src/channel/control.ts';
import { Pressure } from '../../../src/channel/process-memory.ts';
import { defaultValues } from '../../../src/config/options.ts';
import { allowance } from '../../../src/memory/growth.ts';
import { dataBudgetBytes } from '../../../src/server/process-budget.ts';
import { effectLogBytesWithin, ProcessLimit, type ProcessLimitParts } from '../../../src/server/process-limit.ts';
import { thinOut } from '../keyspace/fragmented.ts';
import { EvictionRig } from '../shard/eviction-rig.ts';

const mib = 2 ** 20;

/** Makes a process without maxmemory that takes 100 MB beside its arenas. */
function open(policy: string, limitMb: number) {
  const rig = new EvictionRig(policy, 2);
  const { control, keyspaces } = rig.bench;
  const world = {
    outsideBytes: 100 * mib,
    hostBytes: Infinity,
    clients: [] as number[],
    sockets: [] as number[],
    isSaving: false,
    givings: 0,
    nowMs: 0,
  };
  const warnings: string[] = [];
  const residentBytes = (): number =>
    keyspaces.reduce((sum, { arena }) => sum + arena.residentBytes, world.outsideBytes) +
    world.clients.reduce((sum, bytes) => sum + bytes, 0);
  const closeLargest: ProcessLimitParts['clients']['closeLargest'] = (excessOf, closing) => {
    const { leastBytes, countsSockets } = closing!;
    if (countsSockets) world.sockets.splice(0, excessOf(world.sockets.length * mib) / mib);
    const excessBytes = excessOf(world.clients.reduce((sum, bytes) => sum + bytes, 0));
    let freedBytes = 0;
    while (freedBytes < excessBytes && (world.clients[0] ?? -1) >= leastBytes) freedBytes += world.clients.shift()!;
    world.outsideBytes += freedBytes;
    return freedBytes;
  };
  const collections: (() => void)[] = [];
  const giveBack = () => ({ finally: (onEnd: () => void) => (world.givings += collections.push(onEnd)) });
  const endCollection = (): void => collections.pop()?.();
  const values = { ...defaultValues(), shards: 2, 'io-threads': 1, 'maxmemory-process': limitMb * mib };
  const host = {
    clock: { now: () => world.nowMs, uptimeMs: () => world.nowMs },
    config: { values },
    logger: { warning: (text: string) => warnings.push(text) },
    pool: { control, keyspaces },
    threads: { giveBack },
  } as unknown as ProcessLimitParts['host'];
  const system = {
    residentBytes,
    fileBytes: () => 30 * mib,
    hasSnapshotThread: () => world.isSaving,
    availableBytes: () => world.hostBytes - residentBytes() - world.sockets.length * mib,
  };
  const limit = new ProcessLimit({ host, clients: { closeLargest }, system });
  const look = (afterMs = 10): void => {
    world.nowMs += afterMs;
    limit.look();
  };
  let keyCount = 0;
  /** Returns how many megabytes were accepted. */
  const write = (megabytes: number): number => {
    let accepted = 0;
    for (let i = 0; i < megabytes * 16; i++) {
      look();
      endCollection();
      accepted += Number(rig.write(`SETRANGE key:${keyCount++} 65000 x`)) / 16;
    }
    return accepted;
  };
  rig.limitBytes = 0;
  look();
  return { rig, world, control, values, residentBytes, look, write, endCollection, warnings };
}

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));
afterEach(() => void vi.useRealTimers());

describe('the limit of the process', () => {
  it('keeps looking in a rest only while a nearly full process changes', () => {
    const { write, look } = open('noeviction', 200);
    write(5);
    look();
    expect(vi.getTimerCount()).toBe(1);
    look(1000);
    expect(vi.getTimerCount()).toBe(0);
  });

  it('costs commands nothing while it is far away', () => {
    const { control, world, look } = open('noeviction', 4096);
    const checks = [100, 2100, 1900, 1000].map((megabytes) => {
      world.outsideBytes = megabytes * mib;
      look();
      return control.memory.isLimited;
    });
    expect(checks).toEqual([false, true, true, false]);
  });

  it('refuses writes without a maxmemory, and leaves room for a snapshot', () => {
    const { rig, residentBytes, write } = open('noeviction', 200);
    expect(write(60)).toBeGreaterThan(25);
    expect(residentBytes()).toBeLessThan((200 - 55) * mib);
    expect([rig.hasRoom, rig.evictedCount]).toEqual([false, 0]);
    rig.bench.run('FLUSHALL');
    expect(write(1)).toBe(1);
  });

  it('leaves the data the same room, whatever the heaps and buffers take within their part', () => {
    const rooms = [80, 100, 113].map((outsideMb) => {
      const { control, world, look } = open('noeviction', 768);
      world.outsideBytes = outsideMb * mib;
      for (const afterMs of [10, 1000]) look(afterMs);
      return Math.round(control.memory.process.roomBytes[0]! / mib);
    });
    expect(rooms).toEqual([rooms[0], rooms[0], rooms[0]]);
    expect(rooms[0]).toBeGreaterThan(520);
  });

  it('sets no headroom aside under a small limit, and keeps that data when the process grows by 40 MB', () => {
    const { rig, world, look, write } = open('allkeys-lru', 256);
    world.outsideBytes = 80 * mib;
    write(110);
    const [fullBytes, evictedCount] = [rig.usedBytes, rig.evictedCount];
    expect(fullBytes).toBeGreaterThan(90 * mib);
    world.outsideBytes = 120 * mib;
    for (const afterMs of [10, 1000, 1000]) look(afterMs);
    rig.settle();
    expect(rig.evictedCount - evictedCount).toBeLessThan(16);
  });

  it.each([
    [80, true],
    [125, false],
  ])('refuses a write only after a collection, which leaves %i MB', (leftMb, hasRoom) => {
    const { rig, control, world, look, write, endCollection } = open('noeviction', 256);
    world.outsideBytes = 80 * mib;
    write(62);
    world.outsideBytes = 125 * mib;
    for (const afterMs of [1000, 1000]) look(afterMs);
    expect([control.memory.process.pressure, rig.limit.delaysWrites(), world.givings]).toEqual([
      Pressure.waiting,
      true,
      1,
    ]);
    world.outsideBytes = leftMb * mib;
    endCollection();
    expect([rig.limit.delaysWrites(), write(5) === 5]).toEqual([false, hasRoom]);
  });

  it('lets writes go on while the process shrinks to a lowered limit', () => {
    const { rig, control, values, residentBytes, look, write } = open('allkeys-lru', 400);
    write(120);
    values['maxmemory-process'] = 200 * mib;
    look();
    expect([control.memory.process.pressure, rig.limit.awaitsProcess()]).toEqual([Pressure.short, false]);
    expect(control.memory.process.ceilingBytes).toBeGreaterThan(residentBytes());
    rig.settle();
    expect(rig.usedBytes).toBeLessThan(70 * mib);
  });

  it('collects garbage again at once when three eighths of the reserve are used', () => {
    const { world, look, endCollection } = open('noeviction', 256);
    const givingsAt = (outsideMb: number): number => {
      world.outsideBytes = outsideMb * mib;
      look();
      // The collection takes half a second, and frees it all.
      Object.assign(world, { nowMs: world.nowMs + 500, outsideBytes: 100 * mib });
      endCollection();
      return world.givings;
    };
    expect([228, 228, 233].map(givingsAt)).toEqual([1, 1, 2]);
  });

  it('holds the writes of a full server too while garbage takes half of the reserve', () => {
    const { rig, world, control, residentBytes, look, write } = open('noeviction', 256);
    const { process } = control.memory;
    vi.spyOn(process, 'exceeds').mockImplementation((mark) => residentBytes() > process[mark]);
    expect(write(110)).toBeLessThan(110);
    const waitsAt = (residentMb: number): boolean => {
      world.outsideBytes += residentMb * mib - residentBytes();
      look();
      return rig.limit.delaysWrites();
    };
    expect([[230, 240, 230].map(waitsAt), rig.limit.isFull()]).toEqual([[false, true, false], true]);
  });

  it('collects much garbage again as soon as the process is above its goal', () => {
    const { world, look, endCollection } = open('noeviction', 256);
    const givingsAt = (outsideMb: number): number => {
      world.outsideBytes = outsideMb * mib;
      look(100);
      world.outsideBytes = 100 * mib;
      endCollection();
      return world.givings;
    };
    expect([218, 214, 218].map(givingsAt)).toEqual([1, 1, 2]);
  });

  it("keeps a snapshot's memory free beside heaps that outgrow their part, and gives it to that snapshot", () => {
    const { control, world, look } = open('noeviction', 256);
    const roomMbWith = (outsideMb: number, isSaving: boolean): number => {
      Object.assign(world, { outsideBytes: outsideMb * mib, isSaving });
      for (const afterMs of [10, 1000, 1000]) look(afterMs);
      return Math.round(control.memory.process.roomBytes[0]! / mib);
    };
    expect([roomMbWith(142, false), roomMbWith(142, true), roomMbWith(174, true)]).toEqual([40, 40, 40]);
  });

  it('has writes wait for memory that passes, and keeps the room', () => {
    const { control, world, look, write } = open('noeviction', 256);
    write(50);
    const [roomBytes] = control.memory.process.roomBytes;
    world.outsideBytes = 185 * mib;
    look();
    expect([control.memory.process.pressure, ...control.memory.process.roomBytes]).toEqual([
      Pressure.waiting,
      roomBytes,
    ]);
  });

  it('keeps loaded data above that room as long as it fits, and lets it grow by a few percent', () => {
    const { rig, control, world, look, write } = open('allkeys-lru', 200);
    world.outsideBytes = 90 * mib;
    control.settings[Setting.keepsAllKeys] = 1;
    write(60);
    control.settings[Setting.keepsAllKeys] = 0;
    for (const afterMs of [10, 1000]) look(afterMs);
    rig.settle();
    const loadedBytes = rig.usedBytes;
    expect([rig.evictedCount, loadedBytes > 60 * mib]).toEqual([0, true]);
    write(10);
    expect(rig.usedBytes).toBeLessThan(loadedBytes * 1.08);
  });

  it('has memory for further threads only beside the data, and beside all the room of a small limit', () => {
    const counts = [256, 400, 768].map((limitMb) => {
      const { process } = open('noeviction', limitMb).control.memory;
      return [process.spareThreadCount, process.spareThreadCountWhenFull];
    });
    expect(counts).toEqual([
      [0, 0],
      [0, 0],
      [7, 0],
    ]);
  });

  it('evicts by the policy, and for the rest of the process only when that stays large', () => {
    const { rig, world, look, write, endCollection } = open('allkeys-lru', 200);
    expect(write(60)).toBe(60);
    const fullBytes = rig.usedBytes;
    const usedAfter = (...periods: (readonly [outsideMb: number, ms: number])[]): number => {
      for (const [outsideMb, ms] of periods) {
        world.outsideBytes = outsideMb * mib;
        look(ms);
        rig.settle();
      }
      return rig.usedBytes;
    };
    expect(usedAfter([150, 10], [150, 300], [100, 10], [100, 1000])).toBeGreaterThan(fullBytes * 0.98);
    expect(world.givings).toBe(1);
    expect(usedAfter([158, 10], [158, 1000], [158, 1000])).toBeGreaterThan(fullBytes * 0.98);
    endCollection();
    expect(usedAfter([158, 10])).toBeLessThan(fullBytes / 2);
  });

  it('has writes wait for compaction, and evicts nothing for the gaps', () => {
    const { rig, control, look } = open('allkeys-lru', 200);
    thinOut(rig.bench, 5000, 16_000, 0.8);
    for (const afterMs of [10, 1000]) look(afterMs);
    rig.settle();
    expect([control.memory.process.pressure, rig.limit.delaysWrites()]).toEqual([Pressure.waiting, true]);
    expect(rig.evictedCount).toBe(0);
  });

  it('closes the largest clients once, and spares the others', () => {
    const { world, look, write } = open('allkeys-lru', 200);
    write(60);
    world.clients = [50 * mib, mib, 1000];
    for (let i = 0; i < 3; i++) look();
    expect([world.clients, world.givings]).toEqual([[mib, 1000], 1]);
  });

  it('closes small clients only once they have had time to finish, and no idle ones', () => {
    const { world, look } = open('noeviction', 200);
    world.clients = [...Array<number>(1024).fill(mib / 16), 1000];
    look(100);
    expect(world.clients).toHaveLength(1025);
    look(200);
    expect(world.clients).toEqual([...Array<number>(199).fill(mib / 16), 1000]);
  });

  it('closes clients whose sockets fill the container, and evicts no key for them', () => {
    const { rig, world, residentBytes, look, write } = open('allkeys-lru', 0);
    write(10);
    world.hostBytes = residentBytes() + 100 * mib;
    const leftOf = (socketCount: number): number => {
      world.sockets = Array<number>(socketCount).fill(1);
      look(1000);
      rig.settle();
      return world.sockets.length;
    };
    expect(leftOf(70)).toBe(70);
    expect(leftOf(95)).toBeLessThan(70);
    expect(rig.evictedCount).toBe(0);
  });

  it('still serves clients when the data alone is too large', () => {
    const { control, world, residentBytes, look } = open('noeviction', 90);
    world.clients = [mib];
    look();
    expect(world.clients).toEqual([mib]);
    expect(control.memory.process.closingBytes).toBeGreaterThan(residentBytes() + mib);
  });

  it('stops growing for other processes of the host, but does not shrink for them', () => {
    const { rig, world, residentBytes, look, write } = open('allkeys-lru', 0);
    world.outsideBytes += 40 * mib;
    write(30);
    world.hostBytes = residentBytes() + mib;
    for (let i = 0; i < 5; i++) look(1000);
    rig.settle();
    expect(rig.evictedCount).toBe(0);
    write(30);
    expect(rig.usedBytes).toBeLessThan(40 * mib);
    world.hostBytes = Infinity;
    look(1000);
    write(20);
    expect(rig.usedBytes).toBeGreaterThan(50 * mib);
  });

  it.each([0, 20, 40])('warns and keeps all keys when another process leaves %i MB, whatever is freed', (freeMb) => {
    const { rig, world, residentBytes, look, write, warnings } = open('allkeys-lru', 0);
    write(30);
    for (let i = 0; i < 20; i++) {
      world.hostBytes = residentBytes() + freeMb * mib + 1;
      world.outsideBytes += i % 2 === 0 ? 10 * mib : -10 * mib;
      look(1000);
      rig.settle();
    }
    expect(rig.evictedCount).toBe(0);
    expect(warnings).toEqual([expect.stringMatching(/^The process takes [\d.]+M of the [\d.]+M that it can have/)]);
  });

  it('holds the stream of a replica, which keeps its keys', () => {
    const { rig, control, world, look, write } = open('allkeys-lru', 200);
    write(20);
    control.settings[Setting.followsPrimary] = control.settings[Setting.isReplica] = 1;
    control.settings[Setting.pausedUntilMs] = Infinity;
    const pressures = [145, 167, 179, 100].map((outsideMb) => {
      world.outsideBytes = outsideMb * mib;
      for (const afterMs of [10, 1000]) look(afterMs);
      rig.settle();
      return control.memory.process.pressure;
    });
    expect(pressures).toEqual([Pressure.short, Pressure.waiting, Pressure.exhausted, Pressure.near]);
    expect(rig.evictedCount).toBe(0);
  });
});

it('a command takes no more pages than it is allowed', () => {
  const { bench } = new EvictionRig('noeviction');
  allowance.pages = 32;
  try {
    const lines = [
      'SETRANGE a 3000000 x',
      'SETRANGE a 700000 x',
      'SETRANGE b 700000 x',
      'DEL a',
      'SETRANGE b 700000 x',
    ];
    expect(lines.map((line) => bench.run(line).startsWith('-OOM'))).toEqual([true, false, true, false, false]);
  } finally {
    allowance.pages = -1;
  }
});

it('a write of many small fields is not taken for a large one', () => {
  const { bench } = new EvictionRig('noeviction');
  allowance.pages = 64;
  try {
    expect(bench.run(['HSET', 'h', ...Array.from({ length: 10_000 }, (_, i) => `text ${i}`)])).toBe(':5000\r\n');
  } finally {
    allowance.pages = -1;
  }
});

it.each([1, 2, 3, 4, 8, 16, 32])(
  'with %i cores, the memory by the rule of sizing.md has room for maxmemory',
  (cores) => {
    const threads =
      cores < 4 ? { 'io-threads': 1, shards: Math.max(1, cores - 1) } : { 'io-threads': cores, shards: cores };
    for (const sync of ['no', 'yes'] as const) {
      for (let maxmemory = 16 * mib; maxmemory < 2 ** 39; maxmemory *= 1.5) {
        const limitBytes = 1.125 * maxmemory + (160 + 80 * cores) * mib;
        expect(
          dataBudgetBytes(limitBytes, { ...defaultValues(), ...threads, 'sync-replication': sync }),
        ).toBeGreaterThan(maxmemory);
      }
    }
  },
);

it.each([
  [256, 1, 16],
  [1024, 16, 8],
  [16_384, 16, 64],
])('within %i MB, each of %i effect logs has %i MB', (limitMb, shardCount, logMb) => {
  expect(effectLogBytesWithin(limitMb * mib, shardCount)).toBe(logMb * mib);
});
