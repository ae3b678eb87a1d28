/** When memory is short nothing fails halfway, and no command expands compressed values without a bound. */
import { describe, expect, it } from 'vitest';
import { lentBytesMax } from '../../../src/base/capacities.ts';
import { memoryReturn } from '../../../src/base/system-memory.ts';
import { Setting } from '../../../src/channel/control.ts';
import { Pressure } from '../../../src/channel/process-memory.ts';
import { sweepAll } from '../../../src/eviction/key-sweep.ts';
import { applyLimits } from '../../../src/eviction/limits.ts';
import { defaultLimits } from '../../../src/keyspace/value-limits.ts';
import { DoorRig } from './door-rig.ts';

const MB = 2 ** 20;

function open(compresses = true) {
  const valueCompression = Number(compresses);
  const rig = new DoorRig(1, { doorsExecute: true, limits: { ...defaultLimits, valueCompression } });
  const { control } = rig;
  const { keyspaces } = rig.node;
  const keyspace = keyspaces[0]!;
  const client = rig.connect();
  control.settings[Setting.valueCompression] = control.settings[Setting.mayHaveCold] = valueCompression;
  function limitTo(bytes: number): void {
    control.settings[Setting.maxmemory] = bytes;
    applyLimits({ control, keyspaces, clock: rig.door.links.clock });
  }
  async function ask(...lines: string[]): Promise<string> {
    const from = client.received.length;
    client.send(...lines, 'PING');
    while (!client.received.endsWith('+PONG\r\n') || client.received.length === from) await rig.drain();
    return client.received.slice(from, -'+PONG\r\n'.length);
  }
  limitTo(2 ** 30);
  return {
    ask,
    limitTo,
    keyspace,
    process: control.memory.process,
    /** Asks, compresses all, and so on, so that the arena never has the plain data. */
    async fill(lines: string[]) {
      for (const line of lines) {
        await ask(line);
        sweepAll(keyspace, { usesDictionary: false });
      }
    },
  };
}

const times = (count: number, each: (i: number) => string): string[] =>
  Array.from({ length: count }, (_, i) => each(i));
const names = times(24, (i) => `k${i}`).join(' ');
const strings = times(24, (i) => `SETRANGE k${i} ${MB} x`);
const entries = (i: number) =>
  `"for i = 1, 600 do redis.call('XADD', 's', ${i * 600} + i, 'f', string.rep('a', 1700)) end"`;

describe('with 24 MB of compressed values', () => {
  const document = `"redis.call('JSON.SET', KEYS[1], '$', cjson.encode({ n = 1, s = string.rep('a', ${MB}) }))"`;
  const hash = `"redis.call('HSET', KEYS[1], 'f', '1', 'text', string.rep('a', 50000))"`;
  const pushes = `"for i = 1, 250 do redis.call('RPUSH', 'list', 'x', string.rep('a', 4000)) end"`;
  const ids = times(7000, (i) => `${2 * i + 1}`).join(' ');
  const manyHashes = times(480, (i) => `EVAL ${hash} 1 h${i}`).concat(`RPUSH ids ${times(480, String).join(' ')}`);

  it.each([
    ['WATCH', strings, [`WATCH ${names}`], /^\+OK/],
    ['MGET of other types', times(24, (i) => `EVAL ${document} 1 k${i}`), [`MGET ${names}`], /^\*24\r\n\$-1/],
    ['JSON.MGET', times(24, (i) => `EVAL ${document} 1 k${i}`), [`JSON.MGET ${names} .n`], /^\*24\r\n\$1\r\n1/],
    [
      'JSON.MSET',
      times(24, (i) => `EVAL ${document} 1 k${i}`),
      [`JSON.MSET ${times(24, (i) => `k${i} $.n 2`).join(' ')}`, 'JSON.GET k9 .n'],
      /^\+OK\r\n\$1\r\n2/,
    ],
    ['SORT that stores', manyHashes, ['SORT ids BY h*->f STORE sorted'], /^:480/],
    ['the conditions of EXEC', strings, ['MULTI', `EXEC ${times(24, (i) => `IFNE k${i} a`).join(' ')}`], /\*0\r\n$/],
    ['LREM', times(24, () => `EVAL ${pushes} 0`), ['LREM list 0 x'], /^:6000/],
    ['XDEL', times(24, (i) => `EVAL ${entries(i)} 0`), [`XDEL s ${ids}`], /^:7000/],
  ])('%s takes a few megabytes', async (_, writes, lines, reply) => {
    const { ask, fill, keyspace } = open();
    await fill(writes);
    const { arena, compressed } = keyspace;
    const { residentBytes } = arena;
    expect(compressed.figure('savedBytes')).toBeGreaterThan(20 * MB);
    expect(await ask(...lines)).toMatch(reply);
    expect(arena.residentBytes - residentBytes).toBeLessThan(lentBytesMax + 4 * MB);
    arena.check();
  });

  it.runIf(memoryReturn() !== undefined)('a long script returns its free pages in a short process', async () => {
    const { ask, fill, keyspace, process } = open();
    await fill(times(24, (i) => `EVAL ${document} 1 k${i}`));
    process.pressure = Pressure.short;
    const { arena } = keyspace;
    const heldPages: number[] = [];
    const find = keyspace.find.bind(keyspace);
    keyspace.find = (...words) => (heldPages.push(arena.heldFreePages), find(...words));
    await ask(`EVAL "for i = 0, 23 do redis.call('JSON.GET', 'k' .. i, '.n') end" 0`);
    expect([heldPages.length >= 24, Math.min(...heldPages.slice(-6))]).toEqual([true, 0]);
  });

  it('BITOP is refused whole if the process has no room for its inputs, but not within a transaction', async () => {
    const { ask, fill, process } = open();
    await fill(strings);
    process.commandBytes = 8 * MB;
    expect(await ask(`BITOP OR all ${names}`, 'EXISTS all')).toMatch(/^-OOM.*\r\n:0\r\n$/);
    expect(await ask('MULTI', `BITOP OR all ${names}`, 'EXEC')).toContain(`*1\r\n:${MB + 1}\r\n`);
  });

  it('a command that replaces a value does not expand it', async () => {
    const { ask, fill, keyspace } = open();
    await fill([...strings, 'SADD set 1', 'SET a 1']);
    const stores = ['SORT set STORE k0', 'BITOP NOT k1 a', 'SUNIONSTORE k2 set', 'ZUNIONSTORE k3 1 set', 'RENAME a k4'];
    expect(await ask(...stores)).toBe(':1\r\n:1\r\n:1\r\n:1\r\n+OK\r\n');
    expect(keyspace.compressed.figure('decompressions')).toBe(0);
  });
});

describe('near the limit of the process', () => {
  const grow = `redis.call('SETRANGE', 'large', ${20 * MB}, 'x')`;

  it('a script is refused at its first write, or runs to its end', async () => {
    const { ask, process } = open(false);
    await ask('RPUSH jobs a');
    process.commandBytes = 2 * MB;
    expect(await ask(`EVAL "${grow} redis.call('LPOP', 'jobs')" 0`, 'DBSIZE')).toMatch(/^-OOM.*\r\n:1\r\n$/);
    expect(await ask(`EVAL "redis.call('LPOP', 'jobs') return ${grow}" 0`)).toBe(`:${20 * MB + 1}\r\n`);
  });

  it.each([
    ['COPY source a', 'COPY source b'],
    [`SETRANGE a ${2 * MB} x`, `SETBIT b ${16 * MB} 1`],
    ['SUNIONSTORE a none set', 'ZUNIONSTORE b 2 set none'],
  ])('a transaction with %s and %s is refused whole', async (...writes) => {
    const { ask, process } = open(false);
    await ask(`SETRANGE source ${2 * MB} x`, 'MSET old 1');
    await ask(`EVAL "for i = 1, 2000 do redis.call('SADD', 'set', i .. string.rep('x', 1000)) end" 0`);
    process.commandBytes = 3 * MB;
    expect(await ask('MULTI', 'DEL old', ...writes, 'EXEC', 'DBSIZE')).toMatch(/-EXECABORT.*OOM.*\r\n:3\r\n$/);
  });

  it.each([
    [[`SETRANGE large ${20 * MB} x`]],
    [[`EVAL "return ${grow}" 0`]],
    [['MULTI', `SETRANGE large ${20 * MB} x`, 'EXEC']],
  ])('%j is not refused while compression can make room for it', async (lines) => {
    const { ask, process, keyspace } = open();
    await ask(...strings);
    const { usedBytes } = keyspace.arena;
    process.commandBytes = 2 * MB;
    expect(await ask(...lines)).toContain(`:${20 * MB + 1}`);
    expect(keyspace.arena.usedBytes).toBeLessThan(usedBytes + 3 * MB);
  });

  it('a transaction whose growth is not known runs to its end', async () => {
    const { ask, process } = open(false);
    await ask(`SETRANGE source ${8 * MB} x`);
    process.commandBytes = 2 * MB;
    const reply = await ask('MULTI', 'BITOP NOT a source', 'BITOP NOT b source', 'EXEC');
    expect(reply).toContain(`*2\r\n:${8 * MB + 1}\r\n:${8 * MB + 1}\r\n`);
  });

  it('scripts stop once they have taken half of the reserve, and pops go on', async () => {
    const { ask, process } = open(false);
    await ask('RPUSH jobs a b c');
    process.roomBytes[0] = MB;
    const move = `EVAL "redis.call('LPOP', 'jobs') ${grow}" 0`;
    expect(await ask(move, move, 'LPOP jobs')).toMatch(/^\$-1\r\n-OOM.*\r\n\$1\r\nb\r\n$/);
  });
});

describe('on a full node', () => {
  const [add, pop] = [`EVAL "redis.call('SET', 'new', 1)" 0`, `EVAL "return redis.call('LPOP', 'jobs')" 0`];
  const declaredPop = `EVAL "#!lua flags=allow-oom\\nreturn redis.call('LPOP', 'jobs')" 0`;

  it.each([
    [['LPOP jobs', add], /-EXECABORT.*OOM/, 3],
    [[pop, add], /-EXECABORT.*OOM/, 3],
    [['LLEN jobs', pop], /\*2\r\n:3\r\n\$1\r\na/, 2],
    [['LPOP jobs', declaredPop], /\*2\r\n\$1\r\na\r\n\$1\r\nb/, 1],
  ])('the transaction %j is done whole or not at all', async (lines, reply, left) => {
    const { ask, limitTo } = open(false);
    await ask('RPUSH jobs a b c');
    limitTo(1);
    expect(await ask('MULTI', ...lines, 'EXEC')).toMatch(reply);
    expect(await ask('LLEN jobs', 'EXISTS new')).toBe(`:${left}\r\n:0\r\n`);
  });
});
