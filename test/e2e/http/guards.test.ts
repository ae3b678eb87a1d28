/** Who is answered on http-port, over which ways, and what becomes of requests that do not end. */
import { readFileSync } from 'node:fs';
import { connect as connectSocket } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { certificates } from '../../support/certificates.ts';
import { claimPort } from '../../support/free-port.ts';
import { ask } from '../../support/http-request.ts';
import type { Server } from '../../support/server.ts';
import { borrowTessera } from '../../support/server-pool.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const bearer = (token: string): { headers: Record<string, string> } => ({ headers: { Authorization: `Bearer ${token}` } });

let server: Server;
beforeAll(async () => {
  server = await borrowTessera();
});
afterAll(() => server.stop());

test('http-port opens, moves and closes while the server runs', async () => {
  const [first, second] = [await claimPort(), await claimPort()];
  const client = await connect(server);
  await expect(ask(first, '/health/live')).rejects.toThrow('ECONNREFUSED');
  await client.call('CONFIG', 'SET', 'http-port', first);
  expect(await ask(first, '/health/live')).toMatchObject({ status: 200, body: 'ok\n' });
  expect(await ask(first, '/health/ready')).toMatchObject({ status: 200, body: 'ok\n' });
  await client.call('CONFIG', 'SET', 'http-port', second);
  await expect(ask(first, '/health/live')).rejects.toThrow('ECONNREFUSED');
  expect((await ask(second, '/health/live')).status).toBe(200);
  expect(await client.call('CONFIG', 'SET', 'http-port', server.address.port)).toMatchObject({ text: expect.stringContaining('Unable to listen on this port') });
  expect((await ask(second, '/health/live')).status).toBe(200);
  await client.call('CONFIG', 'SET', 'http-port', 0);
  await expect(ask(second, '/health/live')).rejects.toThrow('ECONNREFUSED');
  client.close();
});

test('users have their rights, and requests are clients', async () => {
  const port = await claimPort();
  const client = await connect(server);
  await client.pipeline([['CONFIG', 'SET', 'http-port', port, 'requirepass', 'secret'], ['AUTH', 'secret']]);
  await client.call('ACL', 'SETUSER', 'watcher', 'on', '>pass', '+info');
  await client.call('ACL', 'SETUSER', 'worker', 'on', '>pass', '~*', '+get');
  expect(await ask(port, '/metrics')).toMatchObject({ status: 401, headers: { 'www-authenticate': expect.stringContaining('Basic') } });
  expect(await ask(port, '/metrics', bearer('wrong'))).toMatchObject({ status: 401, body: expect.stringContaining('WRONGPASS') });
  expect(await ask(port, '/metrics', bearer('worker:pass'))).toMatchObject({ status: 403, body: expect.stringContaining('NOPERM') });
  expect((await ask(port, '/metrics', bearer('secret'))).body).toContain('redis_slowlog_length');
  const partial = await ask(port, '/metrics', { headers: { Authorization: `Basic ${Buffer.from('watcher:pass').toString('base64')}` } });
  expect(partial.body).toContain('redis_up 1');
  expect(partial.body).not.toContain('redis_slowlog_length');
  expect(await ask(port, '/health/live')).toMatchObject({ status: 200 });
  // Only what was tried is in the log: a wrong password, and INFO by somebody who may not.
  expect(((await client.call('ACL', 'LOG')) as unknown[][]).map((entry) => String(entry[3]))).toEqual(['command', 'auth']);
  await client.call('ACL', 'SETROLE', 'watching', '+info');
  await client.call('ACL', 'SETUSER', 'guest', 'on', '>pass', 'role=watching');
  expect((await ask(port, '/metrics', bearer('guest:pass'))).status).toBe(200);
  await client.call('ACL', 'SETROLE', 'watching', '-info');
  expect((await ask(port, '/metrics', bearer('guest:pass'))).status).toBe(403);
  await until('no client is left of the requests', async () => String(await client.call('CLIENT', 'LIST')).trim().split('\n').length === 1);
  await client.call('CONFIG', 'SET', 'http-port', 0, 'requirepass', '');
  client.close();
});

test('a name that a stranger may own reaches no user without a password', async () => {
  const port = await claimPort();
  const client = await connect(server);
  await client.pipeline([['CONFIG', 'SET', 'http-port', port, 'requirepass', 'secret'], ['AUTH', 'secret']]);
  await client.call('ACL', 'SETUSER', 'open', 'on', 'nopass', '+@all');
  const statusOf = async (path: string, Host: string, Authorization: string): Promise<number> =>
    (await ask(port, path, { headers: { Host, Authorization, 'Content-Type': 'application/json' } })).status;
  for (const path of ['/ping', '/metrics', '/', '/page/live']) {
    expect(await statusOf(path, 'stranger.example', 'Bearer open:any')).toBe(403);
    expect(await statusOf(path, 'stranger.example', `Basic ${btoa('open:any')}`)).toBe(403);
  }
  expect(await statusOf('/ping?_token=open:any', 'stranger.example', 'Bearer any')).toBe(403);
  expect(await statusOf('/ping', 'localhost', 'Bearer open:any')).toBe(200);
  expect(await statusOf('/ping', 'stranger.example', 'Bearer secret')).toBe(200);
  await client.call('CONFIG', 'SET', 'http-port', 0, 'requirepass', '');
  client.close();
});

describe('a request that is no good', () => {
  let port: number;
  beforeAll(async () => {
    port = await claimPort();
    const client = await connect(server);
    await client.call('CONFIG', 'SET', 'http-port', port);
    client.close();
  });

  test.each([{ Host: 'evil.example' }, { Origin: 'http://evil.example' }, { 'Sec-Fetch-Site': 'cross-site' }])('is refused from a page of another site: %j', async (headers) => {
    expect((await ask(port, '/metrics', { headers: headers as Record<string, string> })).status).toBe(403);
  });

  test('is given up if its headers do not end', async () => {
    const socket = connectSocket(port, '127.0.0.1');
    socket.write('GET /health/live HTTP/1.1\r\nHost: localhost\r\n');
    expect(await text(socket)).toContain('408 Request Timeout');
  });
});

test('HTTPS has the certificates of tls-port', async () => {
  const [port, made] = [await claimPort(), certificates()];
  const secure = await startTessera({ tls: true, config: { 'http-port': String(port), 'tls-http': 'yes', 'tls-auth-clients-user': 'CN' } });
  const client = await connect(secure);
  await client.call('ACL', 'SETUSER', 'client', 'on', '+ping');
  const ca = readFileSync(made.caFile);
  await expect(ask(port, '/health/live', { tls: { ca } })).rejects.toThrow(/certificate|hang up|ECONNRESET/);
  const tls = { ca, cert: readFileSync(made.clientCertFile), key: readFileSync(made.clientKeyFile) };
  expect((await ask(port, '/health/live', { tls })).status).toBe(200);
  expect(await ask(port, '/metrics', { tls })).toMatchObject({ status: 403, body: expect.stringContaining("User client has no permissions to run the 'info' command") });
  client.close();
  await secure.stop();
});

test('plain HTTP is no way around the certificates that all other clients need', async () => {
  const port = await claimPort();
  const guarded = await startTessera({ shards: 1, tls: true, config: { 'http-port': String(port) } });
  const client = await connect(guarded);
  await client.call('ACL', 'SETUSER', 'app', 'on', '>secret', '+ping');
  const statusOf = async (path: string, token = 'any') => (await ask(port, path, bearer(token))).status;
  expect(await statusOf('/ping')).toBe(200);
  expect(await client.call('CONFIG', 'SET', 'port', 0)).toBe('OK');
  const paths = ['/ping', '/', '/page/live', '/metrics', '/health/live'];
  expect(await Promise.all(paths.map((path) => statusOf(path)))).toEqual([403, 403, 403, 200, 200]);
  expect(await statusOf('/ping', 'app:secret')).toBe(200);
  await guarded.kill();
});
