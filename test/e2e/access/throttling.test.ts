/** Rates of addresses and users: what comes too fast waits or is refused, others notice nothing, and INFO tells who it was. */
import { once } from 'node:events';
import { connect as connectTcp } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { longOnly } from '../../support/long-run.ts';
import { encodeCommand, RespClient } from '../../support/resp-client.ts';
import { decodeReply } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { freeze, pass } from '../../support/server-time.ts';
import { connect, startTessera } from '../../support/start-server.ts';

/** Other systems have no loopback addresses beyond 127.0.0.1. */
const hasAddresses = process.platform === 'linux';
const tooFast = '-ERR max number of commands per second reached\r\n';

describe.each([...longOnly('1'), '2'])('with io-threads %s', (threads) => {
  let server: Server;
  let admin: RespClient;

  beforeAll(async () => {
    server = await startTessera({ shards: 2, unixSocket: true, tls: true, config: { 'io-threads': threads } });
    admin = await connect(server, 'unix');
    await admin.call('ACL', 'SETUSER', 'slow', 'on', 'nopass', '~*', '+@all');
  });

  afterEach(async () => {
    const rates = ['commands-per-second-per-user', 'commands-per-second-per-address', 'connections-per-second-per-address'];
    await admin.call('CONFIG', 'SET', ...rates.flatMap((name) => [name, '0']), 'beyond-rates', 'wait');
    await admin.call('DEBUG', 'FREEZE-TIME', 0);
    await admin.call('CONFIG', 'RESETSTAT');
  });

  afterAll(async () => {
    admin.close();
    await server.stop();
  });

  async function connectFrom(localAddress: string): Promise<RespClient> {
    return await RespClient.connect({ host: '127.0.0.1', port: server.address.port, localAddress });
  }

  async function throttling(): Promise<string> {
    return String(await admin.call('INFO', 'throttling'));
  }

  test('a user who sends too much waits, with every command answered in order, and nobody else does', async () => {
    await freeze(admin);
    await admin.call('CONFIG', 'SET', 'commands-per-second-per-user', '100');
    const [slow, other] = [await connect(server), await connect(server)];
    await slow.call('AUTH', 'slow', '');
    const numbers = Array.from({ length: 250 }, (_, i) => `${i}`);
    slow.write(Buffer.concat(numbers.map((number) => encodeCommand(['ECHO', number]))));
    // The commands of one second are served at once, and the others at their pace.
    expect(await readAll(slow, 100)).toEqual(numbers.slice(0, 100));
    for (const [from, to, almostMs] of [[100, 200, 950], [200, 250, 400]] as const) {
      let isAnswered = false;
      const answers = readAll(slow, to - from).finally(() => { isAnswered = true; });
      await pass(admin, almostMs);
      expect([await other.call('PING'), isAnswered]).toEqual(['PONG', false]);
      await pass(admin, 100);
      expect(await answers).toEqual(numbers.slice(from, to));
    }
    expect(await throttling()).toMatch(/throttled_connections:0\r\nthrottled_commands:[1-9]\d*\r\nthrottled0:connections=0,commands=[1-9]\d*,user=slow\r\n$/);
    await admin.call('CONFIG', 'RESETSTAT');
    expect(await throttling()).toBe('# Throttling\r\nthrottled_connections:0\r\nthrottled_commands:0\r\n');
    for (const client of [slow, other]) client.close();
  });

  test.runIf(hasAddresses)('with beyond-rates refuse the commands of an address beyond its rate are refused, also within a transaction', async () => {
    await freeze(admin);
    await admin.call('CONFIG', 'SET', 'commands-per-second-per-address', '5', 'beyond-rates', 'refuse');
    const [one, other] = [await connectFrom('127.0.0.2'), await connectFrom('127.0.0.3')];
    one.write('MULTI\r\n'.concat('PING\r\n'.repeat(7)));
    const replies: string[] = [];
    for (let i = 0; i < 8; i++) replies.push(String(await one.readReply()));
    expect(replies).toEqual(['+OK\r\n', ...Array<string>(4).fill('+QUEUED\r\n'), tooFast, tooFast, tooFast]);
    expect(await other.call('PING')).toBe('PONG');
    await admin.call('CONFIG', 'SET', 'commands-per-second-per-address', '0');
    expect((await one.callRaw('EXEC')).toString()).toBe('-EXECABORT Transaction discarded because of previous errors.\r\n');
    expect(await throttling()).toContain('throttled0:connections=0,commands=3,address=127.0.0.2\r\n');
    for (const client of [one, other]) client.close();
  });

  test.runIf(hasAddresses)('an address that connects too often is told so, or served a little later', async () => {
    const ask = async (): Promise<string> => {
      const socket = connectTcp({ host: '127.0.0.1', port: server.address.port, localAddress: '127.0.0.4' });
      socket.write('PING\r\n');
      const [answer] = (await once(socket, 'data')) as [Buffer];
      socket.destroy();
      return answer.toString();
    };
    const many = async (): Promise<string[]> => await Promise.all(Array.from({ length: 12 }, ask));
    const perSecond = 8;
    await admin.call('CONFIG', 'SET', 'connections-per-second-per-address', `${perSecond}`, 'beyond-rates', 'refuse');
    await freeze(admin);
    const served = '+PONG\r\n';
    const answers = [...await many(), ...await many()];
    expect(answers.filter((answer) => answer === served)).toHaveLength(perSecond);
    expect(new Set(answers)).toEqual(new Set([served, '-ERR max number of new connections per second reached\r\n']));
    expect(String(await admin.call('INFO', 'stats'))).toContain(`rejected_connections:${answers.length - perSecond}\r\n`);

    await admin.call('CONFIG', 'SET', 'beyond-rates', 'wait');
    const startMs = performance.now();
    expect(await many()).toEqual(Array<string>(12).fill(served));
    expect(performance.now() - startMs).toBeGreaterThanOrEqual(12 * 1000 / perSecond - 1);
    expect(await throttling()).toMatch(/throttled0:connections=[1-9]\d*,commands=0,address=127\.0\.0\.4\r\n/);
    const tls = await connect(server, 'tls');
    expect(await tls.call('PING')).toBe('PONG');
    tls.close();
  });
});

async function readAll(client: RespClient, count: number): Promise<unknown[]> {
  const replies = [];
  while (replies.length < count) replies.push(decodeReply(await client.readReply() as Buffer));
  return replies;
}
