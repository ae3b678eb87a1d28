/** Doctor against a server that plays a recording back. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { expect, test } from 'vitest';
import { examine } from '../../../src/cli/doctor/examine.ts';
import { loadRecording } from '../../doctor/recordings.ts';

test('a BUSY script on a cluster node is named, although CLUSTER INFO is refused', async () => {
  const readings = [...loadRecording('light-load').readings];
  const activity = (): string => {
    const reading = readings.shift()!;
    const text = JSON.stringify([
      { ...reading, info: `${reading.info}\r\nredis_mode:cluster\r\nrejecting_commands:BUSY` },
    ]);
    return `$${Buffer.byteLength(text)}\r\n${text}\r\n`;
  };
  const { problems } = await examineBusy((socket) => socket.write(activity()));
  expect(problems.map(({ code }) => code)).toEqual(['busy-script', 'not-examined']);
});

test('a server that ends during the watch is an error', async () => {
  const { problems } = await examineBusy((socket) => socket.destroy());
  expect(problems).toMatchObject([{ level: 'error', summary: 'node has stopped answering during the watch' }]);
});

async function examineBusy(onActivity: (socket: Socket) => void) {
  await using server = createServer((socket) => {
    socket.on('data', (request) => (request.includes('ACTIVITY') ? onActivity(socket) : socket.write('-BUSY\r\n')));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  return await examine({ name: 'node', address, access: {} }, 0);
}
