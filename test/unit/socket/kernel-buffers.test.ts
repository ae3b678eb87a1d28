import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, it } from 'vitest';
import { linuxFfi } from '../../../src/base/ffi.ts';
import { DirectConnection } from '../../../src/socket/direct-connection.ts';
import { discardOnClose, kernelBytesOf } from '../../../src/socket/kernel-buffers.ts';

it.runIf(linuxFfi() !== undefined)('measures what a client has not read, and drops it with the close', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1').pause();
  const [socket] = (await once(server, 'connection')) as [Socket];
  server.close();
  const connection = new DirectConnection(socket, 'tcp', '');
  expect(kernelBytesOf(connection)).toBeLessThan(16_384);
  socket.write(Buffer.alloc(16 * 2 ** 20));
  expect(kernelBytesOf(connection)).toBeGreaterThan(16_384);
  discardOnClose(connection);
  socket.destroy();
  client.on('error', () => undefined).resume();
  await new Promise((resolve) => client.once('close', resolve));
  // An orderly close delivers the megabytes of the send buffer too.
  expect(client.bytesRead).toBeLessThan(2 ** 19);
});
