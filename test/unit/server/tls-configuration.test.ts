import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createServer, type TLSSocket } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { makeLogger } from '../../../src/base/logger.ts';
import { Config } from '../../../src/config/config.ts';
import { type ConfigValues, defaultValues } from '../../../src/config/options.ts';
import { TlsConfiguration } from '../../../src/server/tls-configuration.ts';
import { openNodeSocket } from '../../../src/socket/node-connection.ts';
import { currentTls, setCurrentTls } from '../../../src/socket/tls-settings.ts';
import { clientContext } from '../../../src/socket/wire/dialed-socket.ts';
import { TlsSession } from '../../../src/socket/wire/tls/tls-session.ts';
import { certificates } from '../../support/certificates.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const made = certificates();
const dir = makeTempDir('tls-files');
const [ca, cert] = [readFileSync(made.caFile, 'utf8'), readFileSync(made.certFile, 'utf8')];
const signed = `-CA ${made.caFile} -CAkey ${made.caFile.replace(/crt$/, 'key')}`;
const request = openssl('request', `req -new -key ${made.keyFile} -subj /CN=renewed`);
const expired = openssl('expired', `x509 -req -in ${request} ${signed} -days -1`);
const selfSigned = openssl('self-signed', `req -x509 -key ${made.keyFile} -subj /CN=other`);
const usage = file('usage', 'extendedKeyUsage=serverAuth');
const serverOnly = openssl('server-only', `x509 -req -in ${request} ${signed} -extfile ${usage}`);
const clientPair = { 'tls-client-cert-file': made.clientCertFile, 'tls-client-key-file': made.clientKeyFile };
const refusal = 'Unable to update TLS configuration. Check server logs.';

test.each<[string, Record<string, string>]>([
  ['expired on', { 'tls-cert-file': expired }],
  ['expired on', { 'tls-client-cert-file': expired, 'tls-client-key-file': made.keyFile }],
  ['Failed to load certificate', { 'tls-cert-file': file('empty', '') }],
  ['Failed to load certificate', { 'tls-cert-file': file('cut-chain', cert + ca.slice(0, 200)) }],
  ['Failed to load private key', { 'tls-key-file': file('empty', '') }],
  ['Failed to load private key', { ...clientPair, 'tls-client-key-file': made.keyFile }],
  ['it is not the key of', { 'tls-key-file': openssl('other-type', 'genpkey -algorithm ed25519') }],
  ['certificate 2 is truncated', { 'tls-ca-cert-file': file('cut-ca', ca + ca.slice(0, 200)) }],
  ['it is truncated', { 'tls-ca-cert-file': file('cut-mark', ca + ca.slice(0, 15)) }],
  ['No CA certificate in', { 'tls-ca-cert-file': expired }],
  ['No CA certificate in', { 'tls-ca-cert-file': '', 'tls-ca-cert-dir': makeTempDir('no-ca') }],
  ['Either tls-ca-cert-file or', { 'tls-ca-cert-file': '', 'tls-auth-clients': 'no' }],
  ['Failed to load DH params', { 'tls-dh-params-file': file('cut-dh', '-----BEGIN DH PARAMETERS-----\nMIIB') }],
  ['Failed to configure ciphersuites: nonsense', { 'tls-ciphersuites': 'nonsense' }],
  ['Failed to configure TLS groups: nonsense', { 'tls-groups': 'nonsense' }],
  ['Failed to configure ciphersuites: TLS_NONE', { 'tls-ciphersuites': 'TLS_NONE' }],
  ['Failed to configure ciphers: TLS_AES', { 'tls-ciphers': 'TLS_AES_128_GCM_SHA256' }],
  ['no shared cipher', { 'tls-protocols': 'TLSv1.2', 'tls-ciphers': 'ECDHE-RSA-AES128-GCM-SHA256' }],
  ['handshake with a client failed', { 'tls-protocols': 'TLSv1' }],
  ['handshake between members failed', { 'tls-cert-file': selfSigned }],
  ['INVALID_PURPOSE', { 'tls-cert-file': serverOnly }],
])('a member refuses a change and keeps its settings (%#): %s', async (line, changes) => {
  const { set, lines } = await open({ 'tls-replication': true, group: [{ host: '127.0.0.1', port: 1 }] });
  const before = currentTls();
  expect(lines).toEqual([]);
  await expect(set(changes)).rejects.toThrow(refusal);
  expect(lines[0]).toContain(line);
  expect(currentTls()).toBe(before);
});

test.each<[string, Record<string, string>]>([
  ['a certificate of an authority that only clients know', { 'tls-cert-file': selfSigned }],
  ['a client certificate whose key is not set yet', { 'tls-client-cert-file': made.clientCertFile }],
  ['an expired authority beside a valid one', { 'tls-ca-cert-file': file('both', readFileSync(expired, 'utf8') + ca) }],
  ['a BOM and CRLF', { 'tls-ca-cert-file': file('windows', `\uFEFF${ca.trim().replaceAll('\n', '\r\n')}`) }],
  ['an authority that is commented out', { 'tls-ca-cert-file': file('comment', ca + cert.replaceAll(/^/gm, '# ')) }],
  ['trust settings', { 'tls-ca-cert-file': openssl('trusted', `x509 -in ${made.caFile} -addtrust clientAuth`) }],
])('a server accepts %s', async (_, changes) => {
  const { set } = await open();
  const before = currentTls();
  await set(changes);
  expect(currentTls()).not.toBe(before);
});

test('a certificate that is not valid yet is refused', async () => {
  const { set, lines, clock } = await open();
  clock.now = () => Date.now() - 3_600_000;
  await expect(set({ 'tls-cert-file': made.certFile })).rejects.toThrow(refusal);
  expect(lines[0]).toContain('is not valid before');
});

test('a start warns of an expired certificate, which does not block other changes', async () => {
  const { set, lines } = await open({ 'tls-cert-file': expired });
  expect(lines).toEqual([expect.stringContaining('expired on')]);
  await set({ 'tls-auth-clients': 'optional' });
  expect(currentTls()!.isCertificateOptional).toBe(true);
});

test('without a TLS port, tls-replication is checked too, and needs only a client certificate', async () => {
  const { set } = await open({ 'tls-port': 0, 'tls-cert-file': '' });
  await expect(set({ 'tls-replication': 'yes' })).rejects.toThrow(refusal);
  await set({ 'tls-replication': 'yes', ...clientPair });
  expect(await seenByPeer()).toMatchObject({ subject: 'CN=client' });
});

test('a start with tls-replication but no certificate warns, and its links fail', async () => {
  const { lines } = await open({ 'tls-port': 0, 'tls-cert-file': '', 'tls-replication': true });
  expect(lines).toEqual([expect.stringContaining('No tls-cert-file configured!')]);
  await expect(seenByPeer()).rejects.toThrow('no TLS certificate is loaded');
});

test('links show the loaded certificate until a whole CONFIG SET is accepted', async () => {
  const files = { 'tls-cert-file': file('live.crt', cert), 'tls-key-file': join(dir, 'live.key') };
  copyFileSync(made.keyFile, files['tls-key-file']);
  const { set, config } = await open(files);
  copyFileSync(made.clientCertFile, files['tls-cert-file']);
  await expect(set(files)).rejects.toThrow(refusal);
  expect(await seenByPeer()).toMatchObject({ subject: 'CN=server' });
  copyFileSync(made.clientKeyFile, files['tls-key-file']);
  config.onChange(['timeout'], () => Promise.reject(new Error('another hook refuses')));
  await expect(set({ ...files, timeout: '1' })).rejects.toThrow('another hook refuses');
  expect(await seenByPeer()).toMatchObject({ subject: 'CN=server' });
  await set(files);
  expect(await seenByPeer()).toMatchObject({ subject: 'CN=client' });
});

test('links send a host name but no address, and refuse a peer of another authority', async () => {
  const { set } = await open();
  expect(await seenByPeer('localhost')).toMatchObject({ servername: 'localhost' });
  expect(await seenByPeer()).toMatchObject({ servername: false });
  await set({ 'tls-ca-cert-file': selfSigned });
  await expect(seenByPeer()).rejects.toThrow('self-signed certificate in certificate chain');
});

test('tls-ca-cert-dir may be a Kubernetes volume, and have dangling links', async () => {
  const volume = makeTempDir('volume');
  mkdirSync(join(volume, '..1'));
  copyFileSync(made.caFile, join(volume, '..1', 'ca.crt'));
  const links = { '..data': '..1', 'ca.crt': '..data/ca.crt', 'again.crt': 'ca.crt', 'old.0': 'gone' };
  for (const [name, target] of Object.entries(links)) symlinkSync(target, join(volume, name));
  const { set } = await open();
  await set({ 'tls-ca-cert-file': '', 'tls-ca-cert-dir': volume });
  expect(currentTls()!.options.ca).toEqual([ca]);
});

test('the automatic reload warns of a file that it cannot look at, and loads it once it is back', async () => {
  const path = file('watched', cert);
  const { tls, lines } = await open({ 'tls-cert-file': path, 'tls-auto-reload-interval': 1 });
  await tls.everySecond();
  rmSync(path);
  symlinkSync(path, path);
  await tls.everySecond();
  expect(lines).toEqual([expect.stringContaining('Too many levels of symbolic links')]);
  expect(await seenByPeer()).toMatchObject({ subject: 'CN=server' });
  rmSync(path);
  openssl('watched', `x509 -req -in ${request} ${signed}`);
  await tls.everySecond();
  expect(await seenByPeer()).toMatchObject({ subject: 'CN=renewed' });
});

test('an expired certificate is replaced without a command, which nobody could send', async () => {
  const path = file('outdated', readFileSync(expired, 'utf8'));
  const { tls, lines } = await open({ 'tls-cert-file': path });
  const wait = async (): Promise<void> => {
    for (let second = 0; second < 10; second++) await tls.everySecond();
  };
  writeFileSync(path, '');
  await wait();
  const reports = lines.flatMap((line) => /server certificate has expired|cannot be used yet/.exec(line) ?? []);
  expect(reports).toEqual(['server certificate has expired', 'cannot be used yet']);
  writeFileSync(path, cert);
  await wait();
  expect(await seenByPeer()).toMatchObject({ subject: 'CN=server' });
  openssl('outdated', `x509 -req -in ${request} ${signed}`);
  await wait();
  expect(await seenByPeer()).toMatchObject({ subject: 'CN=server' });
});

test.runIf(process.platform === 'linux')("a replica's dials share a context until the settings change", async () => {
  const { set } = await open({ 'tls-replication': true });
  const context = clientContext();
  expect([typeof context, clientContext()]).toEqual(['bigint', context]);
  const session = new TlsSession(TlsSession.openAsClient(context!, ''));
  await set({ 'tls-cert-file': made.certFile });
  expect(clientContext()).not.toBe(context);
  session.free();
});

async function open(changes: Partial<ConfigValues> = {}) {
  const files = { 'tls-cert-file': made.certFile, 'tls-key-file': made.keyFile, 'tls-ca-cert-file': made.caFile };
  const config = new Config({ ...defaultValues(), 'tls-port': 1, ...files, ...changes });
  const lines: string[] = [];
  const logger = makeLogger((_, line) => lines.push(line));
  const clock = { now: Date.now };
  const tls = new TlsConfiguration({ config, logger, clock, certificateEnds: new Map() }, setCurrentTls);
  onTestFinished(() => setCurrentTls(undefined));
  await tls.open();
  const set = (pairs: Record<string, string>): Promise<void> =>
    config.configSet(Object.entries(pairs), { isLocal: true, isLoading: false });
  return { tls, config, clock, lines, set };
}

/** Opens a link to a TLS server, and returns the certificate's subject and the SNI that arrive there. */
async function seenByPeer(host = '127.0.0.1'): Promise<object> {
  const server = createServer({ ca, cert, key: readFileSync(made.keyFile), requestCert: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const link = openNodeSocket({ 'tls-cluster': true }, host, port, () => undefined, '127.0.0.1');
  try {
    const [[peer]] = await Promise.all([once(server, 'secureConnection'), once(link, 'secureConnect')]);
    const socket = (peer as TLSSocket).on('error', () => undefined).resume();
    return { subject: socket.getPeerX509Certificate()?.subject, servername: socket.servername };
  } finally {
    link.destroy();
    server.close();
  }
}

function file(name: string, text: string): string {
  writeFileSync(join(dir, name), text);
  return join(dir, name);
}

/** Returns the path of a file with the command's output. */
function openssl(name: string, args: string): string {
  return file(name, execFileSync('openssl', args.split(' '), { stdio: 'pipe', encoding: 'utf8' }));
}
