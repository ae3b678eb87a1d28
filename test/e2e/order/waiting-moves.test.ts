/** A write serves the clients that wait to move its elements before any later command runs, on whichever shards. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { RespClient, Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

/** Keys of the shards 0, 1 and 2 of three, and a further one of shard 0. */
const [jobs, active, archive, staged] = ['{image}jobs', '{video}active', '{mail}archive', '{image}staged'];
const workerCount = 12;
const numbers = Array.from({ length: workerCount }, (_, i) => String(i));

const pushes: Readonly<Record<string, (job: string) => Word[][]>> = {
  LPUSH: (job) => [['LPUSH', jobs, job]],
  'a transaction': (job) => [['MULTI'], ['LPUSH', jobs, job], ['EXEC']],
  'a transaction with CONFIG': (job) => [['MULTI'], ['CONFIG', 'SET', 'hz', 10], ['LPUSH', jobs, job], ['EXEC']],
  'a script': (job) => [['EVAL', "return redis.call('LPUSH', KEYS[1], ARGV[1])", 1, jobs, job]],
  'a script that makes the name': (job) => [
    ['EVAL', "return redis.call('LPUSH', KEYS[1] .. 'jobs', ARGV[1])", 1, '{image}', job],
  ],
  RENAME: (job) => [
    ['LPUSH', staged, job],
    ['RENAME', staged, jobs],
  ],
};

describe.each([
  { route: 'direct', config: {}, isMonitored: false },
  { route: 'with an AOF', config: { appendonly: 'yes' }, isMonitored: false },
  { route: 'queued', config: {}, isMonitored: true },
])('$route', ({ config, isMonitored }) => {
  let server: Server;
  let producer: RespClient;
  let workers: RespClient[];

  beforeAll(async () => {
    server = await startTessera({ shards: 3, config });
    producer = await connect(server);
    workers = await Promise.all(numbers.map(async () => await connect(server)));
    if (isMonitored) await (await connect(server)).call('MONITOR');
  });
  afterEach(async () => {
    await producer.call('FLUSHALL');
  });
  afterAll(async () => {
    await server.kill();
  });

  /** Has the workers wait in this order. The object keeps the caller from awaiting their replies. */
  async function block(commands: readonly Word[][]): Promise<{ replies: Promise<unknown[]> }> {
    const replies: Promise<unknown>[] = [];
    for (const [i, command] of commands.entries()) {
      replies.push(workers[i]!.call(...command));
      const line = `blocked_clients:${i + 1}\r`;
      await until('the worker waits', async () => String(await producer.call('INFO', 'clients')).includes(line));
    }
    return { replies: Promise.all(replies) };
  }

  test.each(Object.keys(pushes))('no later command of the pipeline takes the job of %s', async (kind) => {
    const { replies } = await block(numbers.map(() => ['BRPOPLPUSH', jobs, active, 0]));
    const commands = numbers.flatMap((job) => [...pushes[kind]!(job), ['RPOP', jobs], ['RPUSH', active, 'end']]);
    const answers = await producer.pipeline([...commands, ['LLEN', active]]);
    expect(answers.filter((_, i) => commands[i]?.[0] === 'RPOP')).toEqual(numbers.map(() => null));
    expect(answers.filter((_, i) => commands[i]?.[0] === 'RPUSH')).toEqual(numbers.map((_, i) => 2 * i + 2));
    expect(await replies).toEqual(numbers);
  });

  test('a job passes a chain of waiting moves at once', async () => {
    const { replies } = await block([
      ['BLMOVE', active, archive, 'LEFT', 'LEFT', 0],
      ['BLMOVEM', jobs, active, 'LEFT', 'LEFT', 0],
      ['BRPOPLPUSH', staged, jobs, 0],
    ]);
    const reads = [staged, jobs, active, archive].map((key) => ['LLEN', key]);
    expect(await producer.pipeline([['LPUSH', staged, 'job'], ...reads])).toEqual([1, 0, 0, 0, 1]);
    expect(await replies).toEqual(['job', ['job'], 'job']);
  });

  test('a member goes to the waiting BZMOVE', async () => {
    const { replies } = await block([['BZMOVE', jobs, active, 'MIN', 0]]);
    const commands = [
      ['ZADD', jobs, 1, 'job'],
      ['DEL', jobs],
      ['ZCARD', active],
    ];
    expect(await producer.pipeline(commands)).toEqual([1, 0, 1]);
    await replies;
  });

  test.each([
    { name: 'another key', migrated: archive },
    { name: 'the target', migrated: active },
  ])('the job is not overtaken while $name is being migrated', async ({ migrated }) => {
    const { replies } = await block([['BRPOPLPUSH', jobs, active, 0]]);
    const target = createServer().listen(0, '127.0.0.1');
    await once(target, 'listening');
    await producer.call('RPUSH', migrated, 'old');
    const { port } = target.address() as AddressInfo;
    const migration = workers[1]!.callRaw('MIGRATE', '127.0.0.1', port, migrated, 0, 600_000);
    const [link] = (await once(target, 'connection')) as [Socket];
    await once(link, 'data');
    const pushed = producer.pipeline([
      ['LPUSH', jobs, 'job'],
      ['DEL', jobs],
    ]);
    if (migrated !== active) await pushed;
    else await until('the push waits', async () => /blocked_clients:2\r/.test(String(await workers[2]!.call('INFO'))));
    target.close();
    link.end('-ERR not here\r\n'.repeat(2));
    await migration;
    expect(await pushed).toEqual([1, 0]);
    expect(await replies).toEqual(['job']);
  });

  test('nor is a job whose push waits for its shard when MIGRATE locks the target', async () => {
    const { replies } = await block([['BRPOPLPUSH', jobs, active, 0]]);
    const [busy, migrator, observer] = workers.slice(1) as [RespClient, RespClient, RespClient];
    const target = createServer().listen(0, '127.0.0.1');
    await once(target, 'listening');
    const linked = once(target, 'connection') as Promise<[Socket]>;
    /** The door has then read what other clients have sent before. */
    const haveRead = async (): Promise<void> => {
      for (let round = 0; round < 3; round++) await observer.call('PING');
    };
    await producer.call('RPUSH', active, 'old');
    const script = busy.callRaw('EVAL', "while true do redis.call('EXISTS', KEYS[1]) end", 1, jobs);
    await haveRead();
    const pushed = producer.pipeline([
      ['LPUSH', jobs, 'job'],
      ['DEL', jobs],
    ]);
    await haveRead();
    const migration = migrator.callRaw(
      'MIGRATE',
      '127.0.0.1',
      (target.address() as AddressInfo).port,
      active,
      0,
      600_000,
    );
    await haveRead();
    await until('the script is killed', async () => (await observer.call('SCRIPT', 'KILL')) === 'OK');
    const [link] = await linked;
    target.close();
    link.end('-ERR not here\r\n'.repeat(2));
    await Promise.all([script, migration]);
    expect(await pushed).toEqual([1, 0]);
    expect(await replies).toEqual(['job']);
  });
});
