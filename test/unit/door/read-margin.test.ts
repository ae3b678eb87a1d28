/** Reads of cold values keep the margin, even if no memory can be freed for them. */
import { describe, expect, it } from 'vitest';
import { evictionPolicies } from '../../../src/base/eviction-policy.ts';
import { Setting } from '../../../src/channel/control.ts';
import { applyLimits } from '../../../src/eviction/limits.ts';
import { makeColdShards } from '../cold/cold-fixture.ts';
import { DoorRig } from './door-rig.ts';

const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);
const valueBytes = 20_000;
const reads = keys.map((key) => `GETRANGE ${key} -1 -1`);
const replies = '$1\r\nx\r\n'.repeat(keys.length);
const script = `"for i, key in ipairs(KEYS) do ARGV[i] = redis.call('GETRANGE', key, -1, -1) end return ARGV"`;

/** The values of `keys` are cold, and others fill the memory up to the limit. */
async function open(way: string, limit: string, doorsExecute = true) {
  const cold = way === 'disk' ? makeColdShards(Infinity, 2).map(({ files }) => files) : undefined;
  const rig = new DoorRig(2, { doorsExecute, ...(cold && { cold }) });
  const { control } = rig;
  const { settings } = control;
  const { keyspaces, workers } = rig.node;
  const ask = async (...lines: string[]): Promise<string> => {
    const client = rig.connect();
    client.send(...lines, 'PING');
    while (!client.received.endsWith('+PONG\r\n')) await rig.drain();
    return client.received.slice(0, -'+PONG\r\n'.length);
  };
  const fill = (prefix: string) => ask(...keys.map((key) => `SETRANGE ${prefix}${key} ${valueBytes} x`));
  await fill('');
  await ask('PFADD counter a b c', `HSET hash ${Array.from({ length: 600 }, (_, i) => `f${i} ${i}`).join(' ')}`);
  settings[Setting.valueCompression] = Number(way === 'compression');
  settings[Setting.mayHaveCold] = settings[Setting.allCold] = 1;
  for (const keyspace of keyspaces) workers[0]!.shard.memory.makeAllCold(keyspace);
  settings[Setting.allCold] = 0;
  await fill('warm-');

  const isOfNode = limit !== 'database-maxmemory';
  const usedBytes = (): number =>
    keyspaces.reduce((sum, { arena, accounts }) => sum + (isOfNode ? arena.usedBytes : accounts.usedBytes(0)), 0);
  const limitBytes = usedBytes();
  const apply = (): void => applyLimits({ control, keyspaces, clock: rig.door.links.clock });
  settings[Setting.evictionPolicy] = evictionPolicies.findIndex(({ name }) => name === 'noeviction');
  settings[Setting.keepsAllKeys] = Number(limit === 'maxmemory with all keys kept');
  if (isOfNode) settings[Setting.maxmemory] = limitBytes;
  else control.databaseLimits.replace([{ db: 0, limitBytes, policy: 'noeviction' }]);
  apply();
  return {
    ask,
    settings,
    beyondBytes: () => usedBytes() - limitBytes - limitBytes / 32,
    coldCount: () => keyspaces.reduce((sum, each) => sum + each.compressed.count + (each.cold?.valueCount ?? 0), 0),
    closeWays() {
      settings[Setting.valueCompression] = 0;
      for (const files of cold ?? []) files.takesMore = () => false;
      apply();
    },
  };
}

describe.each(['disk', 'compression'])('with %s', (way) => {
  it.each([
    ['maxmemory', true],
    ['maxmemory', false],
    ['maxmemory with all keys kept', true],
    ['database-maxmemory', true],
  ])('reads go on within the margin of %s (doors execute: %s)', async (limit, doorsExecute) => {
    const { ask, closeWays, beyondBytes, coldCount } = await open(way, limit, doorsExecute);
    closeWays();
    for (const [lines, reply] of [
      [reads, replies],
      [['MULTI', ...reads, 'EXEC'], replies],
      [[`EVAL_RO ${script} ${keys.length} ${keys.join(' ')}`], replies],
      [['MGET k0 k1 k2 k0'], `$${valueBytes + 1}\r\n${'\0'.repeat(valueBytes)}x\r\n`.repeat(4)],
      [keys.map((key) => `PFCOUNT ${key}`), 'HyperLogLog string value.\r\n'],
      [['HGET hash f7', 'HLEN hash'], '$1\r\n7\r\n:600\r\n'],
    ] as const) {
      expect((await ask(...lines)).slice(-reply.length)).toBe(reply);
      expect(beyondBytes()).toBeLessThanOrEqual(0);
    }
    await ask(`DEL counter hash ${keys.join(' ')}`);
    expect(coldCount()).toBe(0);
  });

  it.each(['maxmemory', 'database-maxmemory'])('cold keys get no write beyond the margin of %s', async (limit) => {
    const { ask, closeWays, beyondBytes } = await open(way, limit);
    closeWays();
    await ask(...keys.map((key) => `GETEX ${key} EX 100`));
    expect(beyondBytes()).toBeLessThan(1.5 * valueBytes);
    const write = 'GETEX k19 EX 100';
    for (const lines of [[write], ['MULTI', write, 'EXEC'], [`EVAL "redis.call('GETEX', KEYS[1])" 1 k19`]]) {
      expect(await ask(...lines)).toContain('OOM command not allowed');
    }
    expect(await ask('GETEX warm-k0 EX 100', 'EXPIRE k19 100', 'DEL k19')).toMatch(/x\r\n:1\r\n:1\r\n$/);
  });

  it('a value that is larger than the margin stays in memory once it is read repeatedly', async () => {
    const { ask, beyondBytes, settings } = await open(way, 'maxmemory');
    settings[Setting.compressionIdleSeconds] = 5;
    const usageAfterRead = async () => Number((await ask(reads[0]!, 'MEMORY USAGE k0')).split(':')[1]);
    // The first read that wants the value plain only makes room for it.
    for (let i = 0; i < (way === 'disk' ? 1 : 4); i++) expect(await usageAfterRead()).toBeLessThan(valueBytes);
    expect(await usageAfterRead()).toBeGreaterThan(valueBytes);
    expect(beyondBytes()).toBeLessThanOrEqual(0);
  });

  it('the count that PFCOUNT stores in a cold value is not lost', async () => {
    const { ask, closeWays, settings } = await open(way, 'maxmemory');
    settings[Setting.maxmemory] = 1;
    closeWays();
    expect(await ask('PFCOUNT counter', 'GETRANGE counter 8 8')).toBe(':3\r\n$1\r\n\x03\r\n');
  });
});
