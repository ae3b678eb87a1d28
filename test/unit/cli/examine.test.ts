/** Doctor against a server that plays a recording back. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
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
  await using server = createServer((socket) => {
    socket.on('data', (request) => socket.write(request.includes('ACTIVITY') ? activity() : '-BUSY a script runs\r\n'));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const { problems } = await examine({ name: 'node', address, access: {} }, 0);
  expect(problems.map(({ code }) => code)).toEqual(['busy-script', 'not-examined']);
});
