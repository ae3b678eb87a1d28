/** A replica never goes on without a write of its primary. The test plays the primary. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { encodeRequest } from '../../src/protocol/encode-request.ts';
import { repliesToGreeting } from '../support/greeting-replies.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const empty = `VALKEY081\xff${'\0'.repeat(8)}`;
let replica: Server;
let client: RespClient;

beforeAll(async () => {
  replica = await startTessera({ shards: 2, config: { save: '' } });
  client = await connect(replica);
});

afterAll(async () => {
  client.close();
  await replica.kill();
});

/** Sends an empty data set and the commands on the first link. Resolves with whether the replica acknowledges them. */
async function isFollowed(lines: string): Promise<boolean> {
  const stream = Buffer.concat(lines.split('; ').map((line) => encodeRequest(...line.split(' '))));
  const sockets: Socket[] = [];
  let outcome: boolean | undefined;
  const primary = createServer((socket) => {
    sockets.push(socket);
    socket.on('error', () => undefined);
    socket.on('data', (bytes) => {
      const words = bytes.toString('latin1');
      if (words.includes(`ACK\r\n$${String(stream.length).length}\r\n${stream.length}\r\n`)) outcome ??= true;
      else if (words.includes('INFO')) socket.write(`${repliesToGreeting(words)}$0\r\n\r\n`);
      else if (!words.includes('PSYNC')) socket.write(repliesToGreeting(words));
      // Only a full sync can bring the write that is missing.
      else if (sockets.length > 1) outcome ??= !words.includes('\r\n?\r\n');
      else {
        socket.write(`+FULLRESYNC ${'e'.repeat(40)} 0\r\n$${empty.length}\r\n${empty}`, 'latin1');
        socket.write(stream);
      }
    });
  });
  await once(primary.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(async () => {
    await client.call('REPLICAOF', 'NO', 'ONE');
    primary.close();
    for (const socket of sockets) socket.destroy();
  });
  await client.call('REPLICAOF', '127.0.0.1', (primary.address() as AddressInfo).port);
  await until('the replica has answered', () => outcome !== undefined);
  return outcome!;
}

test.each([
  ['NEWCOMMAND k', "its command NEWCOMMAND (ERR unknown command 'NEWCOMMAND'"],
  ['MULTI; SET k v NEWOPTION; EXEC', 'its command SET (ERR syntax error)'],
  ['SET k v; LPUSH k a', 'LPUSH (WRONGTYPE'],
])('the link ends at %s, and the log says why', async (lines, reason) => {
  expect(await isFollowed(lines)).toBe(false);
  expect(replica.log).toContain(reason);
});

test('it goes on behind what has failed on the primary too', async () => {
  expect(await isFollowed('TS.CREATE t; TS.MADD t 1 1 none 1 1; BF.RESERVE b 0.1 1 NONSCALING; BF.MADD b x y z')).toBe(
    true,
  );
});

test('MOVE with REPLACE is applied', async () => {
  expect(await isFollowed('SELECT 0; SET k old; SELECT 1; SET k new; MOVE k 0 REPLACE')).toBe(true);
  expect(await client.call('GET', 'k')).toBe('new');
});

test('a writable replica goes on where the data does not fit, but not behind what it does not know', async () => {
  await client.call('CONFIG', 'SET', 'replica-read-only', 'no');
  expect(await isFollowed('SET k v; LPUSH k a')).toBe(true);
  expect(await isFollowed('SET k v NEWOPTION')).toBe(false);
});
