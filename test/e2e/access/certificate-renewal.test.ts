/** Certificates that are renewed under the names they had: CONFIG SET takes them up, for clients and on the bus. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { expect, test } from 'vitest';
import { certificates } from '../../support/certificates.ts';
import { claimPort } from '../../support/free-port.ts';
import { sized } from '../../support/long-run.ts';
import { connect, startSubject, startTessera, subjectIsRedis } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const { certFile, keyFile, caFile, clientCertFile, clientKeyFile } = certificates();
const drivers: [string, Record<string, string>][] = [['auto', {}]];
if (!subjectIsRedis()) drivers.push(['node', { 'socket-driver': 'node' }]);

/** Makes the files that a server names, whose contents are changed later. */
function makeFiles(): { readonly cert: string; readonly key: string; readonly ca: string } {
  const dir = makeTempDir('renewal');
  const files = { cert: join(dir, 'node.crt'), key: join(dir, 'node.key'), ca: join(dir, 'ca.crt') };
  copyFileSync(certFile, files.cert);
  copyFileSync(keyFile, files.key);
  copyFileSync(caFile, files.ca);
  return files;
}

/** Returns the name in the certificate that a port shows. */
async function shownOn(port: number): Promise<string> {
  const socket = connectTls({ host: '127.0.0.1', port, rejectUnauthorized: false, cert: readFileSync(clientCertFile), key: readFileSync(clientKeyFile) });
  await once(socket, 'secureConnect');
  const name = String(socket.getPeerCertificate().subject.CN);
  socket.destroy();
  return name;
}

test.each(drivers)('%s: a renewed pair is shown after CONFIG SET of the same names; half of one is refused, and the former pair stays', async (_, driver) => {
  const { cert, key, ca } = makeFiles();
  const [tlsPort, busPort, httpPort] = [await claimPort(), await claimPort(), await claimPort()];
  const http = subjectIsRedis() ? {} : { 'http-port': String(httpPort), 'tls-http': 'yes' };
  const server = await startSubject({ config: {
    ...driver, 'tls-port': String(tlsPort), 'tls-cert-file': cert, 'tls-key-file': key, 'tls-ca-cert-file': ca,
    'cluster-enabled': 'yes', 'cluster-port': String(busPort), 'tls-cluster': 'yes', ...http,
  } });
  const client = await connect(server);
  const ports = [tlsPort, busPort, ...subjectIsRedis() ? [] : [httpPort]];
  const shown = (): Promise<string[]> => Promise.all(ports.map(shownOn));
  expect(await shown()).toEqual(ports.map(() => 'server'));

  copyFileSync(clientCertFile, cert);
  expect(await client.call('CONFIG', 'SET', 'tls-cert-file', cert)).toMatchObject({ text: expect.stringContaining('Unable to update TLS configuration. Check server logs.') });
  expect(await client.call('CONFIG', 'SET', 'maxclients', '500', 'bind-source-addr', '127.0.0.1')).toBe('OK');
  expect(await shown()).toEqual(ports.map(() => 'server'));

  copyFileSync(clientKeyFile, key);
  expect(await client.call('CONFIG', 'SET', 'tls-cert-file', cert, 'tls-key-file', key)).toBe('OK');
  expect(await shown()).toEqual(ports.map(() => 'client'));
  client.close();
  await server.stop();
});

test.each(sized(drivers.slice(0, 1), drivers))('%s: a renewed authority is the one that clients are measured by', async (_, driver) => {
  const { cert, key, ca } = makeFiles();
  const dir = makeTempDir('authority');
  const stranger = { cert: join(dir, 'a.crt'), key: join(dir, 'a.key') };
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2', '-subj', '/CN=other', '-keyout', stranger.key, '-out', stranger.cert], { stdio: 'pipe' });
  const tlsPort = await claimPort();
  const server = await startSubject({ config: { ...driver, 'tls-port': String(tlsPort), 'tls-cert-file': cert, 'tls-key-file': key, 'tls-ca-cert-file': ca } });
  const client = await connect(server);
  const isServed = async (who: typeof stranger): Promise<boolean> => await pong(tlsPort, who);
  expect([await isServed(stranger), await isServed({ cert: clientCertFile, key: clientKeyFile })]).toEqual([false, true]);
  copyFileSync(stranger.cert, ca);
  expect(await client.call('CONFIG', 'SET', 'tls-ca-cert-file', ca)).toBe('OK');
  expect([await isServed(stranger), await isServed({ cert: clientCertFile, key: clientKeyFile })]).toEqual([true, false]);
  client.close();
  await server.stop();
});

/** Returns whether the server answers a client with this certificate. */
async function pong(port: number, who: { readonly cert: string; readonly key: string }): Promise<boolean> {
  const socket = connectTls({ host: '127.0.0.1', port, rejectUnauthorized: false, cert: readFileSync(who.cert), key: readFileSync(who.key) });
  socket.write('PING\r\n');
  return await new Promise((resolve) => {
    socket.once('error', () => resolve(false));
    socket.once('close', () => resolve(false));
    socket.once('data', (bytes: Buffer) => {
      resolve(bytes.toString() === '+PONG\r\n');
      socket.destroy();
    });
  });
}

test.each(sized(drivers.slice(0, 1), drivers))('%s: renewed files are taken up by themselves, once certificate and key fit', async (_, driver) => {
  const { cert, key, ca } = makeFiles();
  const tlsPort = await claimPort();
  const server = await startTessera({ config: {
    ...driver, 'tls-port': String(tlsPort), 'tls-cert-file': cert, 'tls-key-file': key, 'tls-ca-cert-file': ca, 'tls-auto-reload-interval': '1',
  } });
  copyFileSync(clientCertFile, cert);
  await until('it says that they do not fit', () => server.log.includes('cannot be used yet'));
  expect(await shownOn(tlsPort)).toBe('server');
  copyFileSync(clientKeyFile, key);
  await until('they are in use', async () => await shownOn(tlsPort) === 'client');
  await server.stop();
});
