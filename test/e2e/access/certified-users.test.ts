/** Clients who are a user by their certificate (tls-auth-clients-user), with sockets at the door and in threads of their own. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect as connectTls } from 'node:tls';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Certificates, clientCertificate } from '../../support/certificates.ts';
import { longOnly } from '../../support/long-run.ts';
import { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';

const joe = clientCertificate('/O=tests/CN=joe/CN=other', 'URI:urn:nobody', 'URI:urn:off', 'DNS:urn-dns', 'URI:urn:a,b', 'URI:urn:second');
const zoe = clientCertificate('/CN=zoë', 'URI:urn:nobody');

describe.each<[string, string]>([
  ...longOnly<[string, string]>(['1', 'auto']), ['2', 'auto'], ['2', 'node'],
])('with io-threads %s and socket-driver %s', (threads, driver) => {
  let server: Server;
  let admin: RespClient;

  beforeAll(async () => {
    server = await startTessera({ tls: true, config: { 'io-threads': threads, 'socket-driver': driver, 'tls-auth-clients-user': 'cn' } });
    admin = await connect(server);
    for (const name of ['joe', 'zoë', 'urn:a,b', 'urn:second']) await admin.call('ACL', 'SETUSER', name, 'on', '+acl', '+reset', '+ping');
    await admin.call('ACL', 'SETUSER', 'urn:off', '+acl');
  });

  afterAll(async () => {
    admin.close();
    await server.stop();
  });

  async function connectAs(tls: Certificates): Promise<RespClient> {
    return await RespClient.connect({ host: server.address.host, tlsPort: server.address.tlsPort!, tls });
  }

  async function nameOf(tls: Certificates): Promise<string | undefined> {
    const client = await connectAs(tls);
    const name = (await client.callRaw('ACL', 'WHOAMI')).toString().split('\r\n')[1];
    client.close();
    return name;
  }

  test('the first common name, or the first alternative name that is a user who is on, makes the user', async () => {
    expect(await admin.call('CONFIG', 'GET', 'tls-auth-clients-user')).toEqual(['tls-auth-clients-user', 'CN']);
    expect([await nameOf(joe), await nameOf(zoe)]).toEqual(['joe', 'zoë']);
    await admin.call('CONFIG', 'SET', 'tls-auth-clients-user', 'URI');
    expect([await nameOf(joe), await nameOf(zoe)]).toEqual(['urn:a,b', 'default']);
    await admin.call('CONFIG', 'SET', 'tls-auth-clients-user', 'off');
    expect(await nameOf(joe)).toBe('default');
    await admin.call('CONFIG', 'SET', 'tls-auth-clients-user', 'CN');
  });

  test('his rights hold from the first command, without a password, until RESET', async () => {
    await admin.call('CONFIG', 'SET', 'requirepass', 'secret');
    const client = await connectAs(joe);
    expect((await client.callRaw('GET', 'a')).toString()).toBe("-NOPERM User joe has no permissions to run the 'get' command\r\n");
    expect(await client.call('RESET')).toBe('RESET');
    expect((await client.callRaw('PING')).toString()).toBe('-NOAUTH Authentication required.\r\n');
    client.close();
    await admin.call('CONFIG', 'SET', 'requirepass', '');
  });

  test('a session that is resumed keeps its user', async () => {
    const options = { host: server.address.host, port: server.address.tlsPort!, ca: readFileSync(joe.caFile), cert: readFileSync(joe.clientCertFile), key: readFileSync(joe.clientKeyFile) };
    const first = connectTls(options);
    const [session] = (await once(first, 'session')) as [Buffer];
    first.destroy();
    const second = connectTls({ ...options, session });
    second.write('ACL WHOAMI\r\n');
    const [answer] = (await once(second, 'data')) as [Buffer];
    expect([second.isSessionReused(), answer.toString()]).toEqual([true, '$3\r\njoe\r\n']);
    second.destroy();
  });

  test('a certificate that names no user who is on leaves the client who it is, and is told in ACL LOG and INFO', async () => {
    await admin.call('CONFIG', 'RESETSTAT');
    await admin.call('ACL', 'LOG', 'RESET');
    await admin.call('ACL', 'SETUSER', 'joe', 'off');
    expect(await nameOf(joe)).toBe('default');
    const [entry] = (await admin.call('ACL', 'LOG')) as string[][];
    expect(entry!.slice(0, 10)).toEqual(['count', 1, 'reason', 'tls-cert', 'context', 'toplevel', 'object', '', 'username', 'joe']);
    expect(await admin.call('INFO', 'stats')).toContain('acl_access_denied_tls_cert:1\r\n');
    await admin.call('ACL', 'SETUSER', 'joe', 'on');
  });
});
