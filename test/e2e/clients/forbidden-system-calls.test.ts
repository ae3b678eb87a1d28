/** Containers forbid io_uring, and some of them more. The server then serves its clients in another way, and says in which. */
import { describe, expect, test } from 'vitest';
import type { StartOptions } from '../../support/start-server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { canForbidCalls } from '../../support/without-system-calls.ts';

/** io_uring_setup, io_uring_enter and io_uring_register, which have the same numbers everywhere. */
const uringCalls = [425, 426, 427];
const ioSetup = process.arch === 'x64' ? 206 : 0;

describe.skipIf(!canForbidCalls)('a server to which the kernel refuses system calls (left out without node:ffi)', () => {
  test.each([
    { what: 'io_uring', calls: uringCalls, threads: '1', driver: 'epoll', line: /Sockets are served through epoll: .*io_uring/ },
    { what: 'io_uring, with several doors', calls: uringCalls, threads: '2', driver: 'epoll', line: /Sockets are served through epoll: .*io_uring/ },
    { what: 'io_uring and io_submit', calls: [...uringCalls, ioSetup], threads: '1', driver: 'node', line: /Sockets are served through Node: .*io_uring.*io_submit/ },
  ])('serves clients without $what', async ({ calls, threads, driver, line }) => {
    const server = await startTessera({ shards: 2, forbiddenCalls: calls, config: { 'io-threads': threads } });
    expect(server.log).toMatch(line);
    const clients = await Promise.all(Array.from({ length: 5 }, () => connect(server)));
    const value = 'v'.repeat(1_000_000);
    await Promise.all(clients.map(async (client, i) => {
      expect(await client.pipeline([['SET', `key${i}`, value], ['STRLEN', `key${i}`], ['PING']])).toEqual(['OK', value.length, 'PONG']);
    }));
    expect(await clients[0]!.call('GET', 'key4') === value).toBe(true);
    expect(String(await clients[0]!.call('INFO', 'server'))).toContain(`\r\nsocket_driver:${driver}\r\n`);
    for (const client of clients) client.close();
    await server.stop();
  });

  test('does not start if it is to use io_uring all the same', async () => {
    const options: StartOptions = { forbiddenCalls: uringCalls, config: { 'socket-driver': 'io_uring', 'io-threads': '1' }, awaitReady: false };
    const server = await startTessera(options);
    expect(await server.exited).toBe(1);
    expect(server.log).toContain("Can't serve sockets as socket-driver io_uring asks for: the system does not allow io_uring");
  });
});
