/** INFO beside that of redis-server: the same fields in the same order, with the same kinds of values; and what a field follows. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasRedis } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startRedis, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';
import { addedSince, fieldsOf70, kindOf, parseFields } from '../../unit/observe/redis-fields.ts';

/** The fields that Tessera leaves out: what Redis tells of its sources and compiler. */
const leftOut = `
  redis_git_sha1 redis_git_dirty redis_build_id atomicvar_api gcc_version
`.trim().split(/\s+/);

let server: Server;
let client: RespClient;

beforeAll(async () => {
  server = await startTessera({ shards: 2, config: { appendonly: 'yes' } });
  client = await connect(server);
});

afterAll(async () => {
  client.close();
  await server.stop();
});

it.runIf(hasRedis())('the list of fields is that of redis-server', async () => {
  const redis = await startRedis();
  const guest = await connect(redis);
  for (const [title, list] of Object.entries(fieldsOf70)) expect(await fieldsOf(guest, title)).toEqual(parseFields(list));
  guest.close();
  await redis.stop();
});

describe('INFO has of redis-server', () => {
  it.each(Object.entries(fieldsOf70))('the fields of %s', async (title, list) => {
    const wanted = parseFields(list).filter((field) => !leftOut.includes(nameOf(field)));
    const shown = await fieldsOf(client, title);
    expect(shown.filter((field) => wanted.includes(field))).toEqual(wanted);
  });

  it.each(Object.entries(addedSince))('what newer versions have added to %s', async (title, list) => {
    const shown = await fieldsOf(client, title);
    expect(parseFields(list).filter((field) => !shown.includes(field))).toEqual([]);
  });

  it('nothing that it could not tell truthfully', async () => {
    const names = (await fieldsOf(client, 'everything')).map(nameOf);
    expect(leftOut.filter((name) => names.includes(name))).toEqual([]);
  });
});

it('scripts are counted with their memory until they are removed', async () => {
  const names = ['number_of_cached_scripts', 'used_memory_scripts_eval', 'evicted_scripts'];
  const shown = async (): Promise<number[]> => {
    const values = await valuesOf(client, 'everything');
    return names.map((name) => Number(values[name]));
  };
  expect(await shown()).toEqual([0, 0, 0]);
  await client.call('SCRIPT', 'LOAD', 'return 1');
  await client.call('EVAL', `return '${'x'.repeat(1000)}'`, '0');
  const [count, bytes, evicted] = await shown();
  expect([count, evicted]).toEqual([2, 0]);
  expect(bytes).toBeGreaterThan(1000);
  await client.call('SCRIPT', 'FLUSH');
  expect(await shown()).toEqual([0, 0, 0]);
});

describe('values follow what happens', () => {
  it('the memory in which scripts run', async () => {
    const before = Number((await valuesOf(client, 'memory'))['used_memory_lua']);
    await client.call('EVAL', "local t = {} for i = 1, 500000 do t[i] = 'text' .. i end return #t", '0');
    await until('it has grown', async () => Number((await valuesOf(client, 'memory'))['used_memory_vm_total']) > before + 1_000_000);
    expect(before).toBeGreaterThan(1_000_000);
  });

  it('the size of the append-only files', async () => {
    await client.call('SET', 'long', 'x'.repeat(100_000));
    const bytes = await until('the files have grown', async () => {
      const size = Number((await valuesOf(client, 'persistence'))['aof_current_size']);
      return size > 100_000 ? size : undefined;
    });
    expect(bytes).toBeLessThan(101_000);
  });

  it('how long keys live, and hashes with fields that expire', async () => {
    await client.pipeline([['FLUSHALL'], ['SET', 'a', 1, 'EX', 100], ['SET', 'b', 1, 'EX', 300], ['HSET', 'h', 'f', 'v'], ['HEXPIRE', 'h', 100, 'FIELDS', 1, 'f']]);
    const line = await until('active expiry has met the keys', async () => {
      const { db0 } = await valuesOf(client, 'keyspace');
      return /avg_ttl=(19\d{4}|200000)/.test(db0!) ? db0 : undefined;
    });
    expect(line).toMatch(/^keys=3,expires=2,avg_ttl=\d+,subexpiry=1$/);
  });

  it('the keys and fields that no command had to find', async () => {
    const names = ['expired_keys', 'expired_keys_active', 'expired_subkeys', 'expired_subkeys_active'];
    const shown = async (): Promise<number[]> => {
      const values = await valuesOf(client, 'stats');
      return names.map((name) => Number(values[name]));
    };
    const before = await shown();
    const rise = async (): Promise<number[]> => (await shown()).map((count, i) => count - before[i]!);
    await client.pipeline([['DEBUG', 'SET-ACTIVE-EXPIRE', 0], ['SET', 'met', 1, 'PX', 1], ['HSET', 'fields', 'a', 1, 'b', 1]]);
    await until('its time is over', async () => await client.call('EXISTS', 'met') === 0);
    expect(await rise()).toEqual([1, 0, 0, 0]);
    await client.pipeline([['SET', 'unmet', 1, 'PX', 1], ['HPEXPIRE', 'fields', 1, 'FIELDS', 1, 'a'], ['DEBUG', 'SET-ACTIVE-EXPIRE', 1]]);
    await until('both are gone', async () => (await rise()).join(' ') === '2 1 1 1');
  });

  it('the time with more memory in use than maxmemory allows', async () => {
    await client.call('CONFIG', 'SET', 'maxmemory', 1);
    const { current_eviction_exceeded_time: first } = await valuesOf(client, 'stats');
    await until('time has passed', async () => Number((await valuesOf(client, 'stats'))['current_eviction_exceeded_time']) > Number(first));
    await client.call('CONFIG', 'SET', 'maxmemory', 0);
    const { current_eviction_exceeded_time: now, total_eviction_exceeded_time: total } = await valuesOf(client, 'stats');
    expect([now, Number(total) > 0]).toEqual(['0', true]);
  });

  it('reads and writes of sockets, turns of the event loop, and wrong passwords', async () => {
    const names = ['total_reads_processed', 'total_writes_processed', 'eventloop_cycles', 'eventloop_duration_sum', 'acl_access_denied_auth'];
    const before = await valuesOf(client, 'stats');
    await client.call('AUTH', 'default', 'wrong');
    await client.call('AUTH', 'nobody', 'wrong');
    for (let i = 0; i < 10; i++) await client.call('PING');
    const after = await valuesOf(client, 'stats');
    const risen = names.map((name) => Number(after[name]) - Number(before[name]));
    // The commands were twelve, and INFO itself.
    expect(risen.slice(0, 2)).toEqual([13, 13]);
    expect(risen[2]).toBeGreaterThanOrEqual(13);
    expect(risen[3]).toBeGreaterThan(0);
    expect(risen[4]).toBe(1);
  });

  it('clients that are held back', async () => {
    const guest = await connect(server);
    await client.call('CLIENT', 'PAUSE', 10_000, 'WRITE');
    guest.write('SET a b\r\n');
    await until('it waits', async () => (await valuesOf(client, 'clients'))['blocked_clients'] === '1');
    await client.call('CLIENT', 'UNPAUSE');
    expect(await guest.readReply()).toEqual(Buffer.from('+OK\r\n'));
    expect((await valuesOf(client, 'clients'))['blocked_clients']).toBe('0');
    guest.close();
  });
});

/** `name=kind` of each field of a section. */
async function fieldsOf(asked: RespClient, section: string): Promise<string[]> {
  return Object.entries(await valuesOf(asked, section)).map(([name, value]) => `${name}=${kindOf(value)}`);
}

async function valuesOf(asked: RespClient, section: string): Promise<Record<string, string>> {
  const lines = (await asked.call('INFO', section) as string).split('\r\n').filter((line) => line.includes(':'));
  return Object.fromEntries(lines.map((line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 1)]));
}

function nameOf(field: string): string {
  return field.slice(0, field.indexOf('='));
}
