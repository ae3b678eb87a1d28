/** Protected mode as a client of another address meets it. */
import { connect as connectTls } from 'node:tls';
import { expect, test } from 'vitest';
import { linuxFfi } from '../../src/base/ffi.ts';
import { RespClient } from '../support/resp-client.ts';
import { connect, startSubject, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { outsideAddress } from './outside-address.ts';

test('a client from another address is refused in words, unless there is a password', async () => {
  const server = await startSubject({ tls: true, config: { bind: ['127.0.0.1', outsideAddress], 'tls-auth-clients': 'no' } });
  const outside = { host: outsideAddress, port: server.address.port };
  const refused = await RespClient.connect(outside);
  expect(String(await refused.readToEnd())).toMatch(/^-DENIED .+ protected mode .+\r\n$/);
  const socket = connectTls({ host: outsideAddress, port: server.address.tlsPort!, rejectUnauthorized: false });
  expect((await socket.toArray()).join('')).toMatch(/^-DENIED .+ protected mode .+\r\n$/);
  const local = await connect(server);
  expect(await local.call('CONFIG', 'SET', 'requirepass', 'secret')).toBe('OK');
  const allowed = await RespClient.connect(outside);
  expect(await allowed.call('AUTH', 'secret')).toBe('OK');
  expect(await local.call('CONFIG', 'SET', 'requirepass', '')).toBe('OK');
  expect(await local.call('CONFIG', 'SET', 'protected-mode', 'no')).toBe('OK');
  const free = await RespClient.connect(outside);
  expect(await free.call('PING')).toBe('PONG');
  for (const client of [local, allowed, free]) client.close();
  await server.stop();
});

test.runIf(linuxFfi() !== undefined)('it is also refused while doors accept for themselves', async () => {
  const config = { bind: ['127.0.0.1', outsideAddress], 'io-threads': '2', loglevel: 'verbose' };
  const server = await startTessera({ config, environment: { TESSERA_DOORS_ACCEPT: 'yes' } });
  await until('doors accept', () => server.log.includes('accept for themselves'));
  const refused = await RespClient.connect({ host: outsideAddress, port: server.address.port });
  expect(String(await refused.readToEnd())).toMatch(/^-DENIED .+ protected mode .+\r\n$/);
  await server.stop();
});
