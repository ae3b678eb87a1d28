/** The client against a server that answers what the test says. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { Client } from '../../../src/cli/connect.ts';
import type { Access } from '../../../src/cli/connect.ts';
import { firstContactReason } from '../../../src/cli/reason.ts';
import { claimPort } from '../../support/free-port.ts';

/** A client of a server that does `answer` with each piece of what it is sent. */
async function clientOf(answer: (text: string, socket: Socket) => void, access: Access = {}): Promise<Client> {
  const server = createServer((socket) => socket.on('error', () => {}).on('data', (chunk) => answer(chunk.toString(), socket)));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const client = await Client.connect({ host: '127.0.0.1', port: (server.address() as AddressInfo).port }, access);
  onTestFinished(() => client.close());
  return client;
}

it('gives replies in order, and errors as errors', async () => {
  const client = await clientOf((_, socket) => socket.write('+PONG\r\n-ERR no\r\n*3\r\n:1\r\n$-1\r\n$2\r\nab\r\n'));
  const replies = await Promise.allSettled(['one', 'two', 'three'].map(async (word) => await client.call(word)));
  expect(replies).toMatchObject([{ value: 'PONG' }, { reason: { message: 'ERR no' } }, { value: [1, null, 'ab'] }]);
});

it('takes statuses and errors of any length, as scripts give them', async () => {
  const long = 'a'.repeat(300_000);
  const client = await clientOf((_, socket) => socket.write(`+${long}\r\n-${long}\r\n`));
  expect(await client.pipeline([['one'], ['two']])).toMatchObject([{ value: long }, { reason: { message: long } }]);
});

it('logs in first', async () => {
  const heard: string[] = [];
  await clientOf((text, socket) => {
    heard.push(text);
    socket.write('+OK\r\n');
  }, { login: { user: 'ann', password: 'p w' } });
  expect(heard).toEqual(['*3\r\n$4\r\nAUTH\r\n$3\r\nann\r\n$3\r\np w\r\n']);
});

it('says why there is no reply', async () => {
  const closing = await clientOf((_, socket) => socket.end('$5\r\nhal'));
  await expect(closing.call('PING')).rejects.toThrow('the connection was closed');
  await expect(closing.call('PING')).rejects.toThrow('the connection was closed');
  const talking = await clientOf((_, socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
  await expect(talking.call('PING')).rejects.toThrow('this is an HTTP port');
});

it('does not wait for ever for a node that is silent', async () => {
  const client = await clientOf(() => {}, { silenceMsMax: 50 });
  await expect(client.call('PING')).rejects.toThrow('nothing came within 0.05 s');
});

it('is not its own server, where the system connects a socket to itself because nobody listens', async () => {
  const port = await claimPort();
  const itself = { host: '127.0.0.1', port, localAddress: '127.0.0.1', localPort: port };
  const client = await Client.connect(itself);
  await expect(client.call('PING')).rejects.toThrow('Connection refused');
});

it('advises --sni for a certificate with another name', () => {
  expect(firstContactReason(checkServerIdentity('a', { subject: { CN: 'b' } } as PeerCertificate), true)).toContain('--sni');
});
