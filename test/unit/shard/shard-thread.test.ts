import { expect, test } from 'vitest';
import { Setting } from '../../../src/channel/control.ts';
import { ShardPool } from '../../../src/door/shards/shard-pool.ts';
import { EffectLog } from '../../../src/effects/effect-log.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { ShardThread } from '../../../src/shard/shard-thread.ts';

test('a worker asks for the lock only if it has something to do', () => {
  const pool = new ShardPool(undefined, [EffectLog.create(1 << 16, LogControl.create('no'))], { databaseCount: 1, maxArenaBytes: 1 << 26, doorCount: 1, commandNames: new Map() });
  const { locks, settings } = pool.control;
  const worker = new ShardThread({ ...pool.memory, index: 0, randomSeed: 1, ports: [] });
  worker.step();
  expect(locks.tryLock(0)).toBe(true);
  expect(worker.step()).toBeLessThanOrEqual(100);
  expect(locks.isWanted(0)).toBe(false);
  settings[Setting.maxmemory] = 1;
  worker.step();
  expect(locks.isWanted(0)).toBe(true);
  for (const { port } of pool.links) port.close();
});
