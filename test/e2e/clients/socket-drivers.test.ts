/** The ways in which a server carries its clients' bytes: clients and operators see the same with each. */
import { once } from 'node:events';
import { connect as connectTcp } from 'node:net';
import type { Socket } from 'node:net';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { linuxFfi } from '../../../src/base/ffi.ts';
import { Random } from '../../../src/base/random.ts';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { Wire } from '../../../src/socket/wire/wire.ts';
import { longOnly, sized } from '../../support/long-run.ts';
import type { Server } from '../../support/server.ts';
import { pass } from '../../support/server-time.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';
import { seed } from '../../unit/base/seed.ts';

/** What this host offers: the server takes the first. */
const hasUring = Wire.open('io_uring') instanceof Wire;
const automatic = hasUring ? 'io_uring' : linuxFfi() !== undefined ? 'epoll' : 'node';

/** Returns the requests of a random conversation about a key of its own: commands of every kind, some without an answer of their own. */
function conversation(random: Random, key: string): Buffer {
  const words = ['', 'x\r\ny', '\0\xff', 'z'.repeat(40)];
  const requests = Array.from({ length: 14 }, () => {
    switch (random.below(6)) {
      case 0: return encodeRequest('SET', key, words[random.below(words.length)]!);
      case 1: return encodeRequest('GET', key);
      case 2: return encodeRequest('APPEND', key, 'a');
      case 3: return Buffer.from('PING "in a line"\r\n');
      case 4: return Buffer.from('*0\r\n\r\n');
      default: return encodeRequest('NOSUCH', 'x');
    }
  });
  return Buffer.concat([encodeRequest('DEL', key), ...requests]);
}

describe.each([
  ...longOnly({ driver: 'what the host offers', config: { 'io-threads': '1', 'socket-driver': 'auto' }, shown: automatic, threadCount: 0 }),
  ...(linuxFfi() === undefined ? [] : longOnly({ driver: 'epoll', config: { 'io-threads': '1', 'socket-driver': 'epoll' }, shown: 'epoll', threadCount: 0 })),
  { driver: 'Node', config: { 'io-threads': '1', 'socket-driver': 'node' }, shown: 'node', threadCount: 0 },
  { driver: 'threads', config: { 'io-threads': '2' }, shown: automatic, threadCount: 2 },
  ...longOnly({ driver: 'threads with Node', config: { 'io-threads': '2', 'socket-driver': 'node' }, shown: 'node', threadCount: 2 }),
])('a server whose sockets are served by $driver', ({ config, shown, threadCount }) => {
  let server: Server;

  beforeAll(async () => {
    server = await startTessera({ shards: 2, tls: true, unixSocket: true, config });
  });

  afterAll(() => server.stop());

  /** Opens a bare connection, which keeps what it has received. */
  async function open(): Promise<{ socket: Socket; received: () => string }> {
    const socket = connectTcp({ host: '127.0.0.1', port: server.address.port, noDelay: true });
    let text = '';
    socket.on('data', (chunk) => { text += chunk.toString('latin1'); });
    socket.on('error', () => undefined);
    await once(socket, 'connect');
    return { socket, received: () => text };
  }

  test.each(['tcp', 'tls', 'unix'] as const)('serves commands, long values and pipelines over %s', async (transport) => {
    const client = await connect(server, transport);
    const value = 'v'.repeat(3_000_000);
    expect(await client.call('SET', `key ${transport}`, value)).toBe('OK');
    expect(await client.call('GET', `key ${transport}`) === value).toBe(true);
    const answers = await client.pipeline(Array.from({ length: 500 }, (_, i) => ['ECHO', `${i}`]));
    expect(answers).toEqual(Array.from({ length: 500 }, (_, i) => `${i}`));
    client.close();
  });

  test('answers random conversations cut at every byte as those that come whole', async () => {
    const say = async (key: string, cuts: readonly number[]): Promise<string> => {
      const bytes = conversation(new Random(seed), key);
      const { socket, received } = await open();
      for (const [i, cut] of cuts.entries()) {
        socket.write(bytes.subarray(cuts[i - 1] ?? 0, cut));
        await new Promise(setImmediate);
      }
      socket.end(bytes.subarray(cuts.at(-1) ?? 0));
      if (!socket.closed) await once(socket, 'close');
      return received();
    };
    const whole = await say('once', []);
    expect(whole.length, `with seed ${seed}`).toBeGreaterThan(100);
    const everyByte = Array.from(conversation(new Random(seed), 'once').keys()).slice(1);
    const answers = await Promise.all([everyByte, ...everyByte.map((cut) => [cut])].map((cuts, i) => say(`k${String(i).padStart(3, '0')}`, cuts)));
    expect(new Set(answers), `with seed ${seed}`).toEqual(new Set([whole]));
  });

  test('shows clients as they are, and closes those that are to be killed', async () => {
    const client = await connect(server);
    const victim = await open();
    victim.socket.write('CLIENT SETNAME victim\r\n');
    await until('the name is set', () => victim.received() === '+OK\r\n');
    let line = '';
    // A door may be asked after it has sent a reply, and before it has noted that.
    await until('the reply counts as sent', async () => {
      line = String(await client.call('CLIENT', 'LIST')).split('\n').find((text) => text.includes('name=victim'))!;
      return line.includes(' omem=0 ');
    });
    expect(line).toContain(` addr=127.0.0.1:${victim.socket.localPort} laddr=127.0.0.1:${server.address.port} fd=`);
    expect(line).toMatch(/ fd=\d+ .* qbuf=0 .* omem=0 .* events=r cmd=client\|setname .* tot-net-in=23 tot-net-out=5 /);
    expect(await client.call('CLIENT', 'KILL', 'ADDR', `127.0.0.1:${victim.socket.localPort}`)).toBe(1);
    if (!victim.socket.closed) await once(victim.socket, 'close');
    client.close();
  });

  test('tells in INFO what it is', async () => {
    const client = await connect(server);
    expect(String(await client.call('INFO', 'server'))).toContain(`\r\nsocket_driver:${shown}\r\n`);
    client.close();
  });

  test.runIf(threadCount > 0)('tells in INFO how busy each thread is', async () => {
    const client = await connect(server);
    const shards = String(await client.call('INFO', 'shards'));
    expect([...shards.matchAll(/^(\w+):.*\bbusy_percent=(\d+)/gm)].map(([, name]) => name))
      .toEqual(['shard0', 'shard1', 'sockets0', 'sockets1', 'door', 'worker0', 'worker1', 'main_thread', 'door1', 'door2']);
    const line = (name: string): string => new RegExp(`^${name}:(.*)`, 'm').exec(shards)![1]!;
    expect(['main_thread', 'door1', 'door2'].map(line)).toEqual(['door', 'sockets0', 'sockets1'].map(line));
    expect([...shards.matchAll(/^sockets\d:clients=(\d+)/gm)].reduce((sum, [, count]) => sum + Number(count), 0)).toBeGreaterThan(0);
    expect(String(await client.call('INFO', 'server'))).toContain('io_threads_active:1\r\n');
    client.close();
  });

  test('turns clients away for whom there is no room, over TCP with a word', async () => {
    const client = await connect(server);
    await client.call('CONFIG', 'SET', 'maxclients', '1');
    const late = await open();
    if (!late.socket.closed) await once(late.socket, 'close');
    expect(late.received()).toBe('-ERR max number of clients reached\r\n');
    await client.call('CONFIG', 'SET', 'maxclients', '1000');
    client.close();
  });

  test('closes clients that are idle for too long, and no others', async () => {
    const client = await connect(server);
    const idle = await open();
    idle.socket.write('PING\r\n');
    await client.call('CONFIG', 'SET', 'timeout', '100');
    await until('the idle client is closed', async () => {
      expect(await client.call('PING')).toBe('PONG');
      await pass(client, 60_000);
      return idle.socket.closed;
    });
    expect(idle.received()).toBe('+PONG\r\n');
    await client.call('CONFIG', 'SET', 'timeout', '0');
    client.close();
  });

  test('keeps what a client does not read within the limit, and closes it beyond', async () => {
    const client = await connect(server);
    await client.call('SET', 'large', 'l'.repeat(1_000_000));
    await client.call('CONFIG', 'SET', 'client-output-buffer-limit', 'normal 20000000 0 0');
    const silent = await open();
    silent.socket.pause();
    silent.socket.write('CLIENT SETNAME silent\r\n');
    for (let i = 0; i < 10; i++) silent.socket.write('GET large\r\n');
    const lineOfSilent = async (): Promise<string | undefined> => String(await client.call('CLIENT', 'LIST')).split('\n').find((text) => text.includes('name=silent'));
    await until('the replies wait', async () => Number(/ omem=(\d+)/.exec((await lineOfSilent()) ?? '')?.[1]) > 2_000_000);
    for (let i = 0; i < 40; i++) silent.socket.write('GET large\r\n');
    await until('the client is closed', async () => (await lineOfSilent()) === undefined);
    expect(String(await client.call('INFO', 'stats'))).toContain('client_output_buffer_limit_disconnections:1\r\n');
    await client.call('CONFIG', 'SET', 'client-output-buffer-limit', 'normal 0 0 0');
    silent.socket.destroy();
    client.close();
  });

  test('large answers fill the rings, and arrive whole, whether clients read at once, late or never', async () => {
    const client = await connect(server);
    const sizes = [100_000, 500_000, 900_000];
    for (const [i, size] of sizes.entries()) await client.call('SET', `large${i}`, String(i).repeat(size));
    const requests = sizes.map((_, i) => `GET large${i}\r\n`).join('');
    const expectedBytes = sizes.reduce((sum, size) => sum + `$${size}\r\n`.length + size + 2, 0);
    const crowd = await Promise.all(Array.from({ length: 30 }, open));
    for (const { socket } of crowd) {
      socket.pause();
      socket.write(requests);
    }
    const [prompt, late, silent] = [crowd.slice(0, 10), crowd.slice(10, 20), crowd.slice(20)];
    for (const readers of [prompt, late]) {
      for (const { socket } of readers) socket.resume();
      await until('all have what they asked for', () => readers.every(({ socket }) => socket.bytesRead === expectedBytes));
      expect(await client.call('PING')).toBe('PONG');
    }
    expect(new Set([...prompt, ...late].map(({ received }) => received())).size).toBe(1);
    for (const { socket } of silent) socket.destroy();
    for (const { socket } of [...prompt, ...late]) socket.end();
    await until('all are forgotten', async () => String(await client.call('CLIENT', 'LIST')).trim().split('\n').length === 1);
    client.close();
  });

  test('forgets hundreds of clients that come and go in every way', async () => {
    const client = await connect(server);
    const waves = sized(2, 6);
    for (let wave = 0; wave < waves; wave++) {
      await Promise.all(Array.from({ length: 200 }, async (_, i) => {
        const { socket, received } = await open();
        socket.write(i % 4 === 0 ? 'PING\r\n*2\r\n$4\r\nECHO' : 'PING\r\n');
        if (i % 2 === 0) {
          await until('the answer is there', () => received() === '+PONG\r\n');
          socket.end();
        } else if (i % 3 === 0) socket.resetAndDestroy();
        else socket.destroy();
        if (!socket.closed) await once(socket, 'close');
      }));
    }
    await until('all are forgotten', async () => String(await client.call('CLIENT', 'LIST')).trim().split('\n').length === 1);
    expect(String(await client.call('INFO', 'clients'))).toContain('connected_clients:1\r\n');
    client.close();
  });
});
