/** What `tessera group` says of a server whose INFO has no group. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, test } from 'vitest';
import { askGroup } from '../../../src/cli/group/ask-group.ts';

test.each([
  ['loading:0', 'it is not a member of a group'],
  ['loading:1', 'it is still loading its data'],
])('with %s: %s', async (info, message) => {
  await using server = createServer((socket) => {
    socket.on('error', () => {});
    socket.on('data', (request) => socket.write(request.includes('INFO') ? `+${info}\r\n` : '-ERR no\r\n'));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await expect(askGroup({ host: '127.0.0.1', port }, {})).rejects.toThrow(message);
});
