/** Pipelines over real sockets: door commands among shards' commands, silence, pauses, and how connections end. */
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { maxRingCommandBytes } from '../../../src/base/capacities.ts';
import { Random } from '../../../src/base/random.ts';
import { maxRingArguments } from '../../../src/channel/records.ts';
import { sized } from '../../support/long-run.ts';
import { seed } from '../../unit/base/seed.ts';
import { encodeCommand, type RespClient, type Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { borrowSubject } from '../../support/server-pool.ts';
import { connect, startSubject, subjectIsRedis } from '../../support/start-server.ts';

let server: Server;
let client: RespClient;

beforeAll(async () => {
  server = await borrowSubject();
});
afterAll(async () => {
  await server.stop();
});
beforeEach(async () => {
  client = await connect(server);
  await client.call('FLUSHALL');
  return () => client.close();
});

test('a long pipeline of door, shard and refused commands is answered in order, however it is cut', async () => {
  const random = new Random(seed);
  const commands: Word[][] = [];
  let expected = '';
  const values = new Map<string, string>();
  for (let i = 0; i < 3000; i++) {
    const key = `key${random.below(40)}`;
    const value = 'v'.repeat(random.below(300));
    const known = values.get(key);
    switch (random.below(6)) {
      case 0:
        commands.push(['PING', i]);
        expected += bulk(String(i));
        break;
      case 1:
        commands.push(['NOSUCH']);
        expected += "-ERR unknown command 'NOSUCH'\r\n";
        break;
      case 2:
        commands.push(['EXISTS', key, 'other', key]);
        expected += `:${known === undefined ? 0 : 2}\r\n`;
        break;
      case 3:
        commands.push(['SET', key, value]);
        values.set(key, value);
        expected += '+OK\r\n';
        break;
      default:
        commands.push(['GET', key]);
        expected += known === undefined ? '$-1\r\n' : bulk(known);
    }
  }
  const bytes = Buffer.concat(commands.map(encodeCommand));
  for (let at = 0; at < bytes.length;) {
    const end = Math.min(bytes.length, at + 1 + random.below(20_000));
    client.write(bytes.subarray(at, end));
    await new Promise((resolve) => { setImmediate(resolve); });
    at = end;
  }
  client.write(encodeCommand(['QUIT']));
  const received = String(await client.readToEnd());
  expect(received === `${expected}+OK\r\n`, `with seed ${seed}`).toBe(true);
});

test('pipelined transactions are answered as their commands are one by one', async () => {
  const random = new Random(seed);
  const key = (): string => `key${random.below(30)}`;
  const usual: (() => Word[])[] = [
    () => ['SET', key(), '7'.repeat(1 + random.below(200))], () => ['INCR', key()], () => ['GET', key()],
    () => ['DEL', key()], () => ['RPUSH', key(), 'a', 'b'],
  ];
  const rare: (() => Word[])[] = [
    () => ['MGET', key(), key(), key()], () => ['RENAME', key(), key()], () => ['ZUNION', 0, key()], () => ['PING'],
    () => ['DBSIZE'], () => ['SELECT', random.below(2)], () => ['WATCH', key()], () => ['GET'],
  ];
  const commands: Word[][] = [];
  for (let i = 0; i < 40; i++) {
    if (random.below(4) === 0) commands.push(['WATCH', key()], usual[0]!());
    commands.push(['MULTI']);
    for (let left = random.below(random.below(8) === 0 ? 300 : 6); left > 0; left--) {
      const kinds = i % 2 === 0 && random.below(8) === 0 ? rare : usual;
      commands.push(kinds[random.below(kinds.length)]!());
    }
    commands.push([random.below(10) === 0 ? 'DISCARD' : 'EXEC']);
  }
  const singly: string[] = [];
  // An inline command joins no run.
  for (const command of commands) {
    client.write(`${command.join(' ')}\r\n`);
    singly.push(String(await client.readReply()));
  }
  await client.pipeline([['FLUSHALL'], ['SELECT', 0]]);
  expect((await client.pipelineRaw(commands)).map(String), `with seed ${seed}`).toEqual(singly);
});

test('a pipelined transaction is refused at the command that lacks memory or a permission', async () => {
  const commands = [['MULTI'], ['GET', 'a'], ['SET', 'b', 1], ['GET', 'a'], ['EXEC'], ['GET', 'a']];
  const firstWords = async (): Promise<string> =>
    (await client.pipelineRaw(commands)).map((reply) => String(reply).split(/\s/)[0]).join(' ');
  const admin = await connect(server);
  onTestFinished(async () => {
    await admin.pipeline([['CONFIG', 'SET', 'maxmemory', 0], ['ACL', 'DELUSER', 'only-a']]);
    admin.close();
  });
  await admin.call('CONFIG', 'SET', 'maxmemory', 1);
  expect(await firstWords()).toMatch(/^\+OK \S+ -OOM \S+ -EXECABORT \$-1$/);
  await admin.pipeline([['CONFIG', 'SET', 'maxmemory', 0], ['ACL', 'SETUSER', 'only-a', 'on', 'nopass', '~a', '+@all']]);
  await client.call('AUTH', 'only-a', 'any');
  expect(await firstWords()).toBe('+OK +QUEUED -NOPERM +QUEUED -EXECABORT $-1');
});

test('large values of many clients do not mix, whatever memory they share on their way', async () => {
  const random = new Random(seed);
  const sizes = [20_000, 200_000, maxRingCommandBytes - 88, maxRingCommandBytes + 5000, 1_500_000];
  await Promise.all(Array.from({ length: 8 }, async (_, index) => {
    const own = await connect(server);
    for (let round = 0; round < sized(2, 5); round++) {
      const values = Array.from({ length: 4 }, (__, i) => Buffer.alloc(random.below(sizes[random.below(sizes.length)]!), index * 32 + round * 4 + i));
      const keys = values.map((__, i) => `${index}:${i}`);
      const [first, ...others] = keys.map((key, i) => [key, values[i]!] as const);
      const [one, several, ...got] = await own.pipelineRaw([['SET', ...first!], ['MSET', ...others.flat()], ...keys.map((key) => ['GET', key])]);
      expect(`${one}${several}`).toBe('+OK\r\n+OK\r\n');
      expect(got.every((reply, i) => reply.subarray(reply.indexOf('\n') + 1, -2).equals(values[i]!)), `with seed ${seed}`).toBe(true);
    }
    own.close();
  }));
});

test('large values of one pipeline arrive whole, with small commands between them', async () => {
  const random = new Random(seed);
  const values = Array.from({ length: 40 }, (_, i) => String(i % 10).repeat(random.below(3) === 0 ? 10 : maxRingCommandBytes + random.below(600_000)));
  await client.pipeline(values.map((value, i) => ['SET', `large${i}`, value]));
  const found = await client.pipeline(values.map((_, i) => ['GET', `large${i}`]));
  expect(found.map((value, i) => value === values[i])).not.toContain(false);
});

test('the largest commands that go through a ring find room wherever it begins anew', async () => {
  const random = new Random(seed);
  const keys = Array.from({ length: maxRingArguments - 2 }, () => 'a');
  const restBytes = maxRingCommandBytes - encodeCommand(['EXISTS', ...keys, '{a}']).length - 10;
  const largest = ['EXISTS', ...keys, `{a}${'x'.repeat(restBytes)}`];
  const commands = [[largest], [['SET', '{a}', Buffer.alloc(maxRingCommandBytes - 100)]], Array.from({ length: 1000 }, () => ['GET', '{a}b'])];
  await Promise.all(Array.from({ length: 8 }, async () => {
    const own = await connect(server);
    for (let round = 0; round < sized(2, 7); round++) {
      const some = Array.from({ length: 4 }, () => commands[random.below(commands.length)]!).flat();
      expect(await own.pipelineRaw(some)).toHaveLength(some.length);
    }
    own.close();
  }));
});

test('a client that shuts down its sending side gets every answer', async () => {
  const commands = Array.from({ length: 2000 }, (_, i) => [['SET', `k${i}`, i], ['PING'], ['GET', `k${i}`]]).flat();
  client.socket.end(Buffer.concat(commands.map(encodeCommand)));
  const received = String(await client.readToEnd());
  expect(received === Array.from({ length: 2000 }, (_, i) => `+OK\r\n+PONG\r\n${bulk(String(i))}`).join('')).toBe(true);
  const other = await connect(server);
  expect(await other.call('DBSIZE')).toBe(2000);
  other.close();
});

test('a connection goes on after replies of every size', async () => {
  const MB = 2 ** 20;
  for (const size of [1000, 100_000, MB / 2, MB - 1, MB, 2 * MB, 9 * MB]) {
    await client.call('SET', 'k', Buffer.alloc(size, 'x'));
    for (let i = 0; i < 3; i++) {
      expect((await client.callRaw('GET', 'k')).length).toBe(size + 5 + String(size).length);
      expect(await client.call('PING')).toBe('PONG');
    }
  }
});

test('QUIT lets large replies out first', async () => {
  const value = 'x'.repeat(100_000);
  await client.call('SET', 'large', value);
  client.write(Buffer.concat([...Array.from({ length: 60 }, () => encodeCommand(['GET', 'large'])), encodeCommand(['QUIT'])]));
  const received = await client.readToEnd();
  expect(received.length).toBe(60 * bulk(value).length + '+OK\r\n'.length);
  expect(String(received.subarray(-5))).toBe('+OK\r\n');
});

test('CLIENT REPLY OFF keeps a long pipeline silent, large values too', async () => {
  const value = 'x'.repeat(400_000);
  client.write(encodeCommand(['CLIENT', 'REPLY', 'OFF']));
  for (let i = 0; i < 300; i++) client.write(Buffer.concat([encodeCommand(['SET', `k${i}`, i]), encodeCommand(['GET', `k${i}`]), encodeCommand(['ECHO', i])]));
  client.write(Buffer.concat([encodeCommand(['SET', 'large', value]), encodeCommand(['GET', 'large']), encodeCommand(['CLIENT', 'REPLY', 'SKIP'])]));
  expect(await client.pipeline([['CLIENT', 'REPLY', 'ON'], ['DBSIZE'], ['STRLEN', 'large']])).toEqual(['OK', 301, 400_000]);
});

test('CLIENT REPLY SKIP skips one command whose value is large', async () => {
  const value = 'x'.repeat(400_000);
  client.write(Buffer.concat([encodeCommand(['CLIENT', 'REPLY', 'SKIP']), encodeCommand(['SET', 'large', value])]));
  expect(await client.pipeline([['STRLEN', 'large'], ['PING']])).toEqual([400_000, 'PONG']);
});

test('a pause of all clients can be made longer, then everything that waited is answered in order', async () => {
  // A server of the pool may have started further doors.
  const own = await startSubject();
  onTestFinished(() => own.kill());
  client.close();
  client = await connect(own);
  const startMs = performance.now();
  client.write(Buffer.concat([encodeCommand(['CLIENT', 'PAUSE', 150]), encodeCommand(['CLIENT', 'PAUSE', 150, 'WRITE'])]));
  expect(String(await client.readReply())).toBe('+OK\r\n');
  const others = await Promise.all(Array.from({ length: 5 }, async () => await connect(own)));
  const answers = Promise.all(others.map(async (other, i) => await other.pipeline([['SET', `k${i}`, i], ['INCR', `k${i}`], ['PING'], ['GET', `k${i}`]])));
  expect(String(await client.readReply())).toBe('+OK\r\n');
  expect(performance.now() - startMs).toBeGreaterThan(140);
  expect(await answers).toEqual(others.map((_, i) => ['OK', i + 1, 'PONG', String(i + 1)]));
  // Clients of other doors may go on before the second pause begins.
  expect(performance.now() - startMs).toBeGreaterThan(process.env['TEST_IO_THREADS'] === undefined ? 290 : 140);
  for (const other of others) other.close();
});

test('CLIENT KILL of a client that is owed much closes it and disturbs nobody', async () => {
  const victim = await connect(server);
  const id = Number(await victim.call('CLIENT', 'ID'));
  await client.call('SET', 'large', 'x'.repeat(500_000));
  victim.socket.pause();
  victim.write(Buffer.concat(Array.from({ length: 200 }, () => encodeCommand(['GET', 'large']))));
  expect(await client.call('CLIENT', 'KILL', 'ID', id)).toBe(1);
  expect(await client.pipeline([['PING'], ['STRLEN', 'large'], ['CLIENT', 'LIST', 'ID', id]])).toEqual(['PONG', 500_000, '']);
  victim.close();
});

test.runIf(!subjectIsRedis())('a password that a slow command was given is not in the slow log', async () => {
  await client.call('CONFIG', 'SET', 'slowlog-log-slower-than', 0);
  await client.pipeline([['AUTH', 'default', 'my secret'], ['HELLO', 2, 'AUTH', 'default', 'my secret', 'SETNAME', 'me']]);
  await client.call('CONFIG', 'SET', 'slowlog-log-slower-than', -1);
  const log = JSON.stringify(await client.call('SLOWLOG', 'GET', 10));
  expect(log).toContain('(redacted)');
  expect(log).not.toContain('my secret');
  expect(log).toContain('SETNAME');
});

function bulk(text: string): string {
  return `$${text.length}\r\n${text}\r\n`;
}
