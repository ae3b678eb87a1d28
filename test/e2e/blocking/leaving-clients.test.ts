/** A worker may leave whatever it is waiting for. It takes no job along that is pushed afterwards, and its descriptor is closed. */
import { once } from 'node:events';
import { readdirSync, readlinkSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { longOnly } from '../../support/long-run.ts';
import { CLOSED, encodeCommand, type RespClient, type Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { freeze, pass, unfreeze } from '../../support/server-time.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

/** Keys of the shards 0, 1 and 2 of three. */
const [jobs, urgent, other] = ['{image}jobs', '{video}jobs', '{mail}other'];
const pops: Readonly<Record<string, Word[]>> = {
  'one shard': ['BLPOP', jobs, 0],
  'several shards': ['BLPOP', urgent, jobs, 0],
  'a move between shards': ['BLMOVE', jobs, urgent, 'LEFT', 'LEFT', 0],
};
const endless = "while true do redis.call('EXISTS', KEYS[1]) end";

/** Brings about that a worker has to wait. Returns the commands that it sends before its pop, and what ends the wait. */
type Hold = () => Promise<{ readonly before?: Word[][]; readonly release?: () => Promise<unknown> }>;

describe.each([{ isCold: false }, ...longOnly({ isCold: true })])('values on disk: $isCold', ({ isCold }) => {
  let server: Server;
  let admin: RespClient;
  let producer: RespClient;
  let sockets: number;
  /** Is used for whatever keeps the worker waiting. */
  let holder: RespClient;

  beforeAll(async () => {
    const cold = isCold ? { maxmemory: '1gb', 'cold-directory': 'cold' } : {};
    server = await startTessera({ shards: 3, config: { 'io-threads': '1', 'busy-reply-threshold': '0', ...cold } });
    [admin, producer, holder] = [await connect(server), await connect(server), await connect(server)];
    await admin.call('ACL', 'SETUSER', 'worker', 'on', 'nopass', '~*', '+@all');
    if (isCold) await admin.call('DEBUG', 'SET-ALL-COLD', 1);
    for (const tag of ['{image}', '{video}', '{mail}']) await admin.call('SET', `${tag}text`, 'x'.repeat(1000));
    await Promise.all([producer.call('PING'), holder.call('PING')]);
    sockets = socketCount();
  });
  afterAll(async () => {
    await server.kill();
  });

  /** Only Linux tells. */
  function socketCount(): number {
    if (process.platform !== 'linux') return 0;
    const folder = `/proc/${server.pid}/fd`;
    return readdirSync(folder).filter((name) => {
      try {
        return readlinkSync(`${folder}/${name}`).startsWith('socket:');
      } catch {
        return false;
      }
    }).length;
  }

  /** Resolves once the door has read whatever had reached the server before. */
  async function letDoorRead(): Promise<void> {
    for (let turn = 0; turn < 4; turn++) await admin.call('PING');
  }

  async function holdShardOf(key: string): Promise<() => Promise<void>> {
    const digest = String(await holder.call('SCRIPT', 'LOAD', endless));
    const ended = holder.callRaw('EVALSHA', digest, 1, key);
    await letDoorRead();
    const fromMs = performance.now();
    await until('the script has run for a while', () => performance.now() - fromMs > 50);
    return async () => {
      await until('the script is killed', async () => await admin.call('SCRIPT', 'KILL') === 'OK');
      await ended;
    };
  }

  /** Has a key migrated to a target that does not answer. */
  async function holdMigration(commandsAround: (migrate: Word[]) => Word[][]): Promise<() => Promise<void>> {
    const target = createServer().listen(0, '127.0.0.1');
    await once(target, 'listening');
    await holder.call('SET', other, 'value');
    const migrated = holder.pipelineRaw(commandsAround(['MIGRATE', '127.0.0.1', (target.address() as AddressInfo).port, other, 0, 600_000]));
    const [link] = await once(target, 'connection') as [Socket];
    await once(link, 'data');
    return async () => {
      target.close();
      link.end('-ERR not here\r\n'.repeat(2));
      await migrated;
    };
  }

  const holds: Readonly<Record<string, Hold>> = {
    'a job': async () => await Promise.resolve({}),
    'a busy shard': async () => ({ release: await holdShardOf(jobs) }),
    'its own reply from a busy shard': async () => ({ before: [['GET', other]], release: await holdShardOf(other) }),
    'room on the way to a busy shard': async () => {
      const release = await holdShardOf(jobs);
      const fillers = await Promise.all(Array.from({ length: 24 }, async () => await connect(server)));
      const filled = Promise.all(fillers.map(async (filler) => await filler.call('SET', '{image}large', 'x'.repeat(100_000))));
      await until('all fillers are read', async () => String(await admin.call('CLIENT', 'LIST')).split('cmd=set ').length > fillers.length);
      return { release: async () => {
        await release();
        await filled;
        for (const filler of fillers) filler.close();
      } };
    },
    'the end of a pause': async () => {
      await admin.call('CLIENT', 'PAUSE', 600_000, 'WRITE');
      return { release: async () => await admin.call('CLIENT', 'UNPAUSE') };
    },
    'replicas': async () => await Promise.resolve({ before: [['WAIT', 1, 0]] }),
    'its turn under a rate limit': async () => {
      await freeze(admin);
      await admin.call('CONFIG', 'SET', 'commands-per-second-per-user', 100);
      return { before: [['AUTH', 'worker', ''], ...Array.from({ length: 120 }, () => ['PING'])], release: async () => {
        await admin.call('CONFIG', 'SET', 'commands-per-second-per-user', 0);
        await pass(admin, 2000);
        await unfreeze(admin);
      } };
    },
    'a key that is being migrated': async () => ({ before: [['SET', other, 'later']], release: await holdMigration((migrate) => [migrate]) }),
    'a transaction that has the door to itself': async () => ({ release: await holdMigration((migrate) => [['MULTI'], migrate, ['EXEC']]) }),
  };

  async function expectNoTrace(): Promise<void> {
    await until('the clients are gone', async () => /connected_clients:3\r\n[^]*blocked_clients:0\r\n/.test(String(await admin.call('INFO', 'clients'))));
    await until('their descriptors are closed', () => socketCount() === sockets);
  }

  test.each(Object.keys(holds).flatMap((state) => Object.keys(pops).map((pop) => [state, pop] as const)))('while it waits for %s, with a pop of %s', async (state, pop) => {
    await admin.call('DEL', jobs, urgent);
    const worker = await connect(server);
    const { before = [], release } = await holds[state]!();
    worker.write(Buffer.concat([...before, pops[pop]!].map(encodeCommand)));
    await letDoorRead();
    worker.socket.end();
    await once(worker.socket, 'finish');
    await letDoorRead();
    const pushed = producer.call('RPUSH', jobs, 'job');
    await letDoorRead();
    await release?.();
    expect(await pushed).toBe(1);
    while (await worker.readReply() !== CLOSED);
    worker.close();
    await expectNoTrace();
    expect(await admin.call('LRANGE', jobs, 0, -1)).toEqual(['job']);
  });

  test.each(Object.keys(pops))('right behind a pop of %s', async (pop) => {
    await admin.call('DEL', jobs, urgent);
    await Promise.all(Array.from({ length: 30 }, async (_, i) => {
      const { socket } = await connect(server);
      socket.write(Buffer.concat([...(i % 3 === 0 ? [['GET', '{video}text']] : []), pops[pop]!].map(encodeCommand)), () => {
        if (i % 2 === 0) socket.destroy();
        else socket.resetAndDestroy();
      });
      await once(socket, 'close');
    }));
    // Connections are accepted in their order.
    const last = await connect(server);
    await last.pipeline([['PING'], ['QUIT']]);
    await expectNoTrace();
    await producer.call('RPUSH', jobs, 'job');
    expect(await admin.call('LRANGE', jobs, 0, -1)).toEqual(['job']);
  });

  test('a client that only shuts down its sending side gets the job that was there', async () => {
    await admin.call('DEL', jobs, urgent);
    await producer.call('RPUSH', jobs, 'x'.repeat(1000));
    const worker = await connect(server);
    worker.socket.end(Buffer.concat([['GET', '{video}text'], ['PING'], pops['several shards']!].map(encodeCommand)));
    expect(String(await worker.readToEnd())).toContain(`+PONG\r\n*2\r\n$${jobs.length}\r\n${jobs}\r\n`);
  });
});
