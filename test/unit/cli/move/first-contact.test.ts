/** What `tessera keys` and its like make of connections that are reset at once. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { Side } from '../../../../src/cli/move/side.ts';

/** A server that resets its first connections, and answers every command on later ones with `info`. */
async function resetting(count: number, info = 'role:master') {
  let left = count;
  const server = createServer((socket) => socket.on('error', () => {}).on('data', (chunk) => {
    const text = `${info}\r\ngroup_myself:127.0.0.1:${socket.localPort}`;
    if (left-- > 0) socket.resetAndDestroy();
    else socket.write(`$${text.length}\r\n${text}\r\n`.repeat(String(chunk).match(/^\*/gm)!.length));
  })).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  return { name: `127.0.0.1:${port}`, address: { host: '127.0.0.1', port }, access: {}, db: undefined };
}

test('only a port that resets every connection is suspected of TLS', async () => {
  expect((await Side.open(await resetting(1), { patienceMs: 0 })).kind).toBe('server');
  await expect(Side.open(await resetting(Infinity), { patienceMs: 0 })).rejects.toThrow('if the port speaks TLS');
});

test("a group's failing primary is named, or waited for", async () => {
  const primary = await resetting(3, 'group_state:leading');
  const member = await resetting(0, `group_state:following\r\ngroup_primary:${primary.name}`);
  await expect(Side.open(member, { patienceMs: 0 })).rejects.toThrow(/its primary \S+ Connection reset[^;]*$/);
  expect((await Side.open(member, { patienceMs: 0, electionMs: 60_000 })).kind).toBe('group');
});

test('a Sentinel is not taken for a server without keys', async () => {
  const sentinel = await resetting(0, 'sentinel_masters:1\r\nmaster0:name=main,status=ok,address=127.0.0.1:1');
  await expect(Side.open(sentinel, { patienceMs: 0 })).rejects.toThrow('is a Sentinel; name a primary that it watches: 127.0.0.1:1 (main)');
});
