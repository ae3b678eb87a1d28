/** Connections that the wire makes to other nodes. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { createServer as createTlsServer, type TLSSocket } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { defaultValues } from '../../../../src/config/options.ts';
import { PrimaryConnection } from '../../../../src/server/replication/primary-connection.ts';
import { loadTls } from '../../../../src/socket/load-tls.ts';
import { cutOff } from '../../../../src/socket/partition.ts';
import { setCurrentTls } from '../../../../src/socket/tls-settings.ts';
import type { Wire } from '../../../../src/socket/wire/wire.ts';
import { certificates } from '../../../support/certificates.ts';

async function trust(caFile: string, more = {}) {
  const { certFile, keyFile } = certificates();
  const files = { 'tls-cert-file': certFile, 'tls-key-file': keyFile, 'tls-ca-cert-file': caFile };
  const values = { ...defaultValues(), ...files, 'tls-replication': true, ...more };
  setCurrentTls((await loadTls(values, Date.now())).settings);
}

/** Returns a server that asks for a certificate, and sends back what it gets. `caFile` is whom the dialer trusts. */
async function tlsServer(caFile = certificates().caFile) {
  const { certFile, keyFile } = certificates();
  await trust(caFile);
  const [cert, key, ca] = [certFile, keyFile, certificates().caFile].map((path) => readFileSync(path));
  return createTlsServer({ cert, key, ca, requestCert: true }, (socket) => socket.on('error', () => {}).pipe(socket));
}

const plainServer = () => createServer((socket) => socket.on('error', () => {}).pipe(socket));

export function behaveAsDialer(wire: Wire): void {
  async function dial(server: Server, overTls: boolean, host = '127.0.0.1') {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    const connection = new PrimaryConnection(defaultValues(), { host, port, overTls }, Date.now, () => {}, wire);
    onTestFinished(() => {
      connection.close('');
      server.close();
      setCurrentTls(undefined);
    });
    expect(connection.isOnWire).toBe(true);
    return { connection, port };
  }

  it.each([false, true])('dials, and takes more than may wait; over TLS: %s', async (overTls) => {
    const { connection } = await dial(overTls ? await tlsServer() : plainServer(), overTls);
    await connection.connected();
    const sent = Buffer.alloc(6 * 2 ** 20, 'some bytes ');
    connection.sendBytes(sent, sent.length);
    const chunks: Buffer[] = [];
    for (let length = 0; length < sent.length; length += chunks.at(-1)!.length) chunks.push(await connection.chunk());
    expect(Buffer.concat(chunks).equals(sent)).toBe(true);
  });

  it('tells a server the name that it has dialed', async () => {
    const server = await tlsServer();
    const accepted = once(server, 'secureConnection');
    await dial(server, true, 'localhost');
    expect(((await accepted) as [TLSSocket & { servername: string }])[0].servername).toBe('localhost');
  });

  it('refuses a server of an unknown authority, and says why', async () => {
    const { connection } = await dial(await tlsServer(certificates().clientCertFile), true);
    await expect(connection.connected()).rejects.toThrow(/self-signed certificate|unable to /);
  });

  it('refuses a server without a certificate, although tls-ciphers allows anonymous suites', async () => {
    const ciphers = 'aNULL:@SECLEVEL=0';
    await trust(certificates().caFile, { 'tls-ciphers': ciphers });
    const server = createTlsServer({ ciphers, maxVersion: 'TLSv1.2' }, (socket) => socket.on('error', () => {}));
    const { connection } = await dial(server, true);
    await expect(connection.connected()).rejects.toThrow('the server has shown no certificate');
  });

  it('ends a dialed connection with the server, and with a partition', async () => {
    const ended = await dial(
      createServer((socket) => socket.end('+bye\r\n')),
      false,
    );
    expect(await ended.connection.line()).toBe('+bye');
    await expect(ended.connection.line()).rejects.toThrow('the connection was lost');
    const { connection, port } = await dial(plainServer(), false);
    await connection.connected();
    cutOff([{ host: '127.0.0.1', port }]);
    cutOff([]);
    await expect(connection.line()).rejects.toThrow('DEBUG PARTITION');
  });
}
