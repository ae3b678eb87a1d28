import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { connect as connectTcp } from 'node:net';
import { join } from 'node:path';
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';
import { connect } from 'node:tls';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { makeLogger } from '../../../src/base/logger.ts';
import { Config } from '../../../src/config/config.ts';
import { type ConfigValues, defaultValues } from '../../../src/config/options.ts';
import { TlsConfiguration } from '../../../src/server/tls-configuration.ts';
import { ListenError } from '../../../src/socket/listen-error.ts';
import type { ListenerHooks } from '../../../src/socket/listeners.ts';
import { NewSockets } from '../../../src/socket/new-sockets.ts';
import { setCurrentTls } from '../../../src/socket/tls-settings.ts';
import { TlsConnection } from '../../../src/socket/wire/tls/tls-connection.ts';
import { certificates } from '../../support/certificates.ts';
import { claimPort } from '../../support/free-port.ts';
import { longOnly } from '../../support/long-run.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { listenValues, makeListening, onBothPaths } from './listening.ts';
import type { Listening } from './listening.ts';
import { echoingOwner } from './reading-owner.ts';

const ecKey = 'ec -pkeyopt ec_paramgen_curve:P-256';
const made = certificates();
const withCertificate = { cert: readFileSync(made.clientCertFile), key: readFileSync(made.clientKeyFile) };

onBothPaths((wire) => {
  test('a client with a certificate is served, one without is not, by default', async () => {
    const { port, sockets } = await listening();
    expect(await echoed(port, withCertificate)).toBe('hello');
    expect(await echoed(port)).toMatch(/^refused/);
    expect(sockets).toMatchObject([{ kind: 'tls' }]);
    expect(sockets[0] instanceof TlsConnection).toBe(wire !== undefined);
  });

  test('tls-auth-clients no asks for no certificate', async () => {
    const { port } = await listening({ 'tls-auth-clients': 'no', 'tls-ca-cert-file': '' });
    expect(await echoed(port)).toBe('hello');
  });

  test('tls-auth-clients optional serves clients without a certificate or with a good one, and refuses a bad one', async () => {
    const { port, logLines } = await listening({ 'tls-auth-clients': 'optional' });
    const stranger = selfSigned();
    expect(await echoed(port)).toBe('hello');
    expect(await echoed(port, withCertificate)).toBe('hello');
    expect(await echoed(port, { cert: readFileSync(stranger.certFile), key: readFileSync(stranger.keyFile) })).toMatch(/^refused/);
    expect(logLines.join()).toContain('Error accepting a client connection');
  });

  test('a certificate of another authority is refused by default', async () => {
    const { port, sockets, logLines } = await listening();
    const stranger = selfSigned();
    for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
      expect(await echoed(port, { maxVersion, cert: readFileSync(stranger.certFile), key: readFileSync(stranger.keyFile) })).toMatch(/^refused/);
    }
    expect(sockets).toHaveLength(0);
    expect(logLines[0]).toMatch(/^warning: Error accepting a client connection: .*cert.* \(addr=127.0.0.1:\d+ /i);
    expect(logLines[0]).toContain(` laddr=127.0.0.1:${port})`);
  });

  test('all certificates of a file count: the chain of the server, and the authorities', async () => {
    const dir = makeTempDir('chain');
    const root = selfSigned();
    const middle = selfSigned(`${ecKey} -CA ${root.certFile} -CAkey ${root.keyFile}`, 'middle');
    const leaf = selfSigned(`${ecKey} -CA ${middle.certFile} -CAkey ${middle.keyFile}`, 'leaf');
    writeFileSync(join(dir, 'chain'), [leaf.certFile, middle.certFile].map((path) => readFileSync(path)).join(''));
    writeFileSync(join(dir, 'ca'), [root.certFile, made.caFile].map((path) => readFileSync(path)).join('# next\n').replaceAll('\n', '\r\n'));
    const { port } = await listening({ 'tls-cert-file': join(dir, 'chain'), 'tls-key-file': leaf.keyFile, 'tls-ca-cert-file': join(dir, 'ca') });
    expect(await echoed(port, { ...withCertificate, ca: readFileSync(root.certFile), checkServerIdentity: () => undefined })).toBe('hello');
  });

  test('authorities come from a directory as well', async () => {
    const directory = makeTempDir('ca');
    copyFileSync(made.caFile, join(directory, 'authority.pem'));
    writeFileSync(join(directory, 'README'), 'no certificate');
    const { port } = await listening({ 'tls-ca-cert-file': '', 'tls-ca-cert-dir': directory });
    expect(await echoed(port, withCertificate)).toBe('hello');
  });

  test('a key file with a password is opened', async () => {
    const keyFile = join(makeTempDir('key'), 'server.key');
    execFileSync('openssl', ['ec', '-in', made.keyFile, '-aes256', '-passout', 'pass:secret', '-out', keyFile], { stdio: 'pipe' });
    const { port } = await listening({ 'tls-key-file': keyFile, 'tls-key-file-pass': 'secret' });
    expect(await echoed(port, withCertificate)).toBe('hello');
  });

  test.each([
    ['TLSv1.2', 'TLSv1.2', 'hello'],
    ['TLSv1.2', 'TLSv1.3', 'refused'],
    ['TLSv1.3', 'TLSv1.3', 'hello'],
    ['tlsv1.3', 'TLSv1.2', 'refused'],
    ['', 'TLSv1.2', 'hello'],
    ['', 'TLSv1.3', 'hello'],
  ] as const)('tls-protocols "%s": a client of %s is %s', async (protocols, version, result) => {
    const { port } = await listening({ 'tls-protocols': protocols });
    const outcome = await echoed(port, { ...withCertificate, minVersion: version, maxVersion: version });
    expect(outcome.split(' ')[0]).toBe(result);
  });

  test('tls-ciphers and tls-ciphersuites decide the ciphers of their versions', async () => {
    const { port } = await listening({ 'tls-ciphers': 'ECDHE-ECDSA-AES256-GCM-SHA384', 'tls-ciphersuites': 'TLS_CHACHA20_POLY1305_SHA256' });
    expect(await cipherOf(port, 'TLSv1.2')).toBe('ECDHE-ECDSA-AES256-GCM-SHA384');
    expect(await cipherOf(port, 'TLSv1.3')).toBe('TLS_CHACHA20_POLY1305_SHA256');
  });

  test('tls-groups decides the key exchange', async () => {
    const { port } = await listening({ 'tls-groups': 'secp384r1:X448' });
    expect(await echoed(port, { ...withCertificate, minVersion: 'TLSv1.3', ecdhCurve: 'X448' })).toBe('hello');
    expect(await echoed(port, { ...withCertificate, minVersion: 'TLSv1.3', ecdhCurve: 'X25519' })).toMatch(/^refused/);
  });

  test('tls-ciphers takes IANA names', async () => {
    const { port } = await listening({ 'tls-ciphers': 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384' });
    expect(await cipherOf(port, 'TLSv1.2')).toBe('ECDHE-ECDSA-AES256-GCM-SHA384');
  });

  test('a part of the ciphers that is not given keeps its default', async () => {
    const { port } = await listening({ 'tls-ciphers': 'ECDHE-ECDSA-AES256-GCM-SHA384' });
    expect(await cipherOf(port, 'TLSv1.3')).toBe('TLS_AES_256_GCM_SHA384');
  });

  test.each([
    [true, 'ECDHE-ECDSA-AES128-GCM-SHA256'],
    [false, 'ECDHE-ECDSA-AES256-GCM-SHA384'],
  ])('tls-prefer-server-ciphers %s', async (prefer, cipher) => {
    const ciphers = 'ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384';
    const { port } = await listening({ 'tls-ciphers': ciphers, 'tls-prefer-server-ciphers': prefer });
    expect(await cipherOf(port, 'TLSv1.2', 'ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-ECDSA-AES128-GCM-SHA256')).toBe(cipher);
  });

  test.each([
    [true, true],
    [false, false],
  ])('tls-session-caching %s: a second connection resumes the session: %s', async (caching, reused) => {
    const { port } = await listening({ 'tls-session-caching': caching });
    for (const version of ['TLSv1.2', 'TLSv1.3'] as const) {
      const first = connectTls(port, { ...withCertificate, minVersion: version, maxVersion: version });
      const sessions: Buffer[] = [];
      first.on('session', (session: Buffer) => sessions.push(session));
      expect(await answer(first)).toBe('hello');
      const session = sessions.at(-1);
      const second = connectTls(port, { ...withCertificate, minVersion: version, maxVersion: version, ...(session && { session }) });
      expect(await answer(second)).toBe('hello');
      expect(second.isSessionReused()).toBe(reused);
    }
  });

  test('a session that is older than tls-session-cache-timeout is not resumed', async () => {
    const { port } = await listening({ 'tls-session-cache-timeout': 1 });
    const first = connectTls(port, withCertificate);
    const [session] = (await once(first, 'session')) as [Buffer];
    // The ages of sessions are whole seconds.
    await delay(2100);
    const second = connectTls(port, { ...withCertificate, session });
    expect(await answer(second)).toBe('hello');
    expect(second.isSessionReused()).toBe(false);
  });

  test('many who shake hands at once are all served, whoever else only keeps silent', async () => {
    const { port, listeners } = await listening({ 'max-new-tls-connections-per-cycle': 2 });
    const silent = Array.from({ length: 5 }, () => connectTcp(port, '127.0.0.1').on('error', () => undefined));
    expect(await Promise.all(Array.from({ length: 30 }, () => echoed(port, withCertificate)))).toEqual(Array<string>(30).fill('hello'));
    for (const socket of silent) socket.destroy();
    expect(listeners.rejectedCount).toBe(0);
  });

  test('connections that shake hands are counted, and no more when they fail, vanish or succeed', async () => {
    const counts: number[] = [];
    const { port } = await listening({}, { admit: (handshakingCount) => counts.push(handshakingCount) > 0 });
    const silent = connectTcp(port, '127.0.0.1');
    silent.on('error', () => undefined);
    onTestFinished(() => void silent.destroy());
    await once(silent, 'connect');
    expect(await echoed(port, withCertificate)).toBe('hello');
    expect(await echoed(port)).toMatch(/^refused/);
    expect(counts).toEqual([0, 1, 1]);
    silent.destroy();
    await until('nobody shakes hands', async () => {
      expect(await echoed(port, withCertificate)).toBe('hello');
      return counts.at(-1) === 0;
    });
  });

  test('a client over the limit is closed before the handshake', async () => {
    const { port, listeners, sockets } = await listening({}, { admit: () => false });
    expect(await echoed(port, withCertificate)).toMatch(/^refused/);
    expect(listeners.rejectedCount).toBe(1);
    expect(sockets).toHaveLength(0);
  });

  test('bytes that are no TLS close the connection and harm nobody', async () => {
    const { port } = await listening();
    const client = connectTcp(port, '127.0.0.1');
    client.on('error', () => undefined);
    client.resume();
    client.write('*1\r\n$4\r\nPING\r\n');
    await once(client, 'close');
    expect(await echoed(port, withCertificate)).toBe('hello');
  });

  test.each(['TLSv1.2', 'TLSv1.3'] as const)('%s: megabytes reach a client that has ended its side and reads late', async (maxVersion) => {
    const { port, sockets } = await listening();
    const sent = Buffer.alloc(12_000_001, Buffer.from(Array.from({ length: 251 }, (_, i) => i)));
    const client = connectTls(port, { ...withCertificate, maxVersion }).end(sent);
    await until('all has arrived', () => sockets[0]?.receivedBytes === sent.length);
    expect(Buffer.concat(await client.toArray()).equals(sent)).toBe(true);
    expect(sockets[0]!.output.writtenBytes).toBe(sent.length);
  });

  test('records may arrive byte by byte, and a damaged one ends its connection alone', async () => {
    const { port, sockets } = await listening();
    const other = connectTls(port, withCertificate);
    expect(await answer(other)).toBe('hello');
    let isDamaging = false;
    const below = connectTcp({ port, host: '127.0.0.1', noDelay: true }).on('error', () => undefined);
    const trickle = async (bytes: Buffer): Promise<void> => {
      if (isDamaging) bytes[bytes.length - 1]! ^= 1;
      for (const byte of bytes) await nextTurn(below.write(Buffer.of(byte)));
    };
    const socket = new Duplex({ read() {}, write: (bytes: Buffer, _, done) => void trickle(Buffer.from(bytes)).finally(done) });
    below.on('data', (bytes) => socket.push(bytes)).on('close', () => socket.destroy());
    const client = connectTls(port, { ...withCertificate, socket });
    expect(await answer(client)).toBe('hello');
    isDamaging = true;
    expect(await answer(client)).toMatch(/^refused/);
    await until('the connection is closed', () => sockets[1]!.isClosed);
    expect(await answer(other)).toBe('hello');
  });

  test.runIf(wire)('Node speaks TLS if OpenSSL cannot be set up beside it', async () => {
    const lines: string[] = [];
    const door = new NewSockets({ wire, logger: makeLogger((_, line) => lines.push(line)), unixPath: () => '', welcome: echoingOwner });
    const { port } = await listening({}, { threads: {
      active: [door],
      useTls: (settings) => door.useTls(settings && { ...settings, ticketKeys: new Uint8Array(1) }),
      take: (socket, via, refusal) => {
        door.take({ socket, via, refusal });
        return true;
      },
    } });
    expect(lines.join()).toContain('TLS connections are served through Node');
    expect(await echoed(port, withCertificate)).toBe('hello');
    expect(await echoed(port)).toMatch(/^refused/);
  });

  test('a client cannot renegotiate', async () => {
    const { port } = await listening();
    const client = connectTls(port, { ...withCertificate, maxVersion: 'TLSv1.2' });
    expect(await answer(client)).toBe('hello');
    client.renegotiate({}, () => undefined);
    expect(await answer(client)).toMatch(/^refused/);
  });

  test('new settings hold for new connections; the old ones live on', async () => {
    const { port, set } = await listening();
    const former = connectTls(port, withCertificate);
    expect(await answer(former)).toBe('hello');
    const renewed = selfSigned();
    await set({ 'tls-cert-file': renewed.certFile, 'tls-key-file': renewed.keyFile, 'tls-auth-clients': 'no' });
    expect(await echoed(port)).toMatch(/^refused/);
    expect(await echoed(port, { ca: readFileSync(renewed.certFile), checkServerIdentity: () => undefined })).toBe('hello');
    expect(await answer(former)).toBe('hello');
  });

  test('a client that has been silent since before a change of policy does not get the former one', async () => {
    const { port, set } = await listening({ 'tls-auth-clients': 'no' });
    const socket = connectTcp(port, '127.0.0.1');
    await once(socket, 'connect');
    expect(await echoed(port)).toBe('hello');
    await set({ 'tls-auth-clients': 'yes' });
    expect(socket.destroyed ? 'refused' : await echoed(port, { socket })).toMatch(/^refused/);
  });

  test('a session from before a change of policy is not resumed after it', async () => {
    const { port, set } = await listening({ 'tls-auth-clients': 'no' });
    const sessions: Buffer[] = [];
    const anonymous = connectTls(port);
    anonymous.on('session', (session: Buffer) => sessions.push(session));
    expect(await answer(anonymous)).toBe('hello');
    await set({ 'tls-auth-clients': 'yes' });
    expect(await echoed(port, { session: sessions.at(-1)! })).toMatch(/^refused/);
  });

  test.each([...longOnly(2048), 3072])('Diffie-Hellman parameters fit the key, or come from their file: %i bits', async (size) => {
    const file = join(makeTempDir('dh'), 'dh.pem');
    const args = ['genpkey', '-genparam', '-algorithm', 'DH', '-pkeyopt', 'group:ffdhe3072', '-out', file];
    execFileSync('openssl', args, { stdio: 'pipe' });
    const server = selfSigned('rsa:2048');
    const files = {
      'tls-cert-file': server.certFile, 'tls-key-file': server.keyFile, 'tls-dh-params-file': size === 2048 ? '' : file,
    };
    const { port } = await listening({ ...files, 'tls-auth-clients': 'no', 'tls-ciphers': 'DHE-RSA-AES256-GCM-SHA384' });
    const limits = { maxVersion: 'TLSv1.2', ciphers: 'DHE-RSA-AES256-GCM-SHA384' } as const;
    const client = connectTls(port, { ...limits, ca: readFileSync(server.certFile), checkServerIdentity: () => undefined });
    expect(await answer(client)).toBe('hello');
    expect(client.getEphemeralKeyInfo()).toEqual({ type: 'DH', size });
  });

  test('settings that do not work are refused and the former ones stay', async () => {
    const { port, set } = await listening();
    const refused = set({ 'tls-cert-file': '/nonexistent.pem' });
    await expect(refused).rejects.toThrow('Unable to update TLS configuration. Check server logs.');
    expect(await echoed(port, withCertificate)).toBe('hello');
  });

  test('other changes do not look at files that are just being renewed', async () => {
    const files = { 'tls-cert-file': join(makeTempDir('renewal'), 'server.crt') };
    copyFileSync(made.certFile, files['tls-cert-file']);
    const { port, set } = await listening(files);
    copyFileSync(made.clientCertFile, files['tls-cert-file']);
    await set({ 'tcp-keepalive': '17', 'tls-port': String(await claimPort()) });
    await expect(set(files)).rejects.toThrow('Unable to update TLS configuration.');
    expect(await echoed(port, withCertificate)).toBe('hello');
  });

  test.each<[string, Partial<ConfigValues>]>([
    ['No tls-cert-file configured!', { 'tls-cert-file': '' }],
    ['No tls-key-file configured!', { 'tls-key-file': '' }],
    [
      'Either tls-ca-cert-file or tls-ca-cert-dir must be specified when tls-cluster, tls-replication or tls-auth-clients are enabled!',
      { 'tls-ca-cert-file': '' },
    ],
    ['Failed to load certificate: /none.pem: No such file or directory', { 'tls-cert-file': '/none.pem' }],
    [
      "Invalid tls-protocols specified. Use a combination of 'TLSv1', 'TLSv1.1', 'TLSv1.2' and 'TLSv1.3'.",
      { 'tls-protocols': 'TLSv1.2 SSLv3' },
    ],
    ['Failed to configure ciphers: nonsense', { 'tls-ciphers': 'nonsense' }],
    [`Failed to load private key: ${made.clientKeyFile}`, { 'tls-key-file': made.clientKeyFile }],
    [`Failed to load certificate: ${made.keyFile}`, { 'tls-cert-file': made.keyFile }],
    ['Failed to load CA certificates: /none: No such file or directory', { 'tls-ca-cert-dir': '/none' }],
    [`Failed to load private key: ${made.certFile}`, { 'tls-key-file': made.certFile }],
    [`Failed to load CA certificate: ${made.keyFile}`, { 'tls-ca-cert-file': made.keyFile }],
    [`Failed to load DH params: ${made.certFile}: there are none`, { 'tls-dh-params-file': made.certFile }],
  ])('refused: %s', async (line, changes) => {
    const error: unknown = await listening(changes).catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(ListenError);
    const { lines } = error as ListenError;
    expect(lines[0]).toContain(line);
    expect(lines[1]).toBe('Failed to configure TLS. Check logs for more info.');
  });

  test.each(['closeNow', 'closeAfterFlush'] as const)('%s sends close_notify', async (close) => {
    const { port, sockets } = await listening();
    const trace = traceOf(port);
    await until('the client is idle', () => sockets[0]?.output.pendingBytes === 0);
    sockets[0]![close]();
    expect(await trace).toMatch(/<<< .* close_notify/);
  });

  test('the certificate request names no authority, or through Node each only once', async () => {
    const directory = makeTempDir('ca');
    for (const name of ['one.pem', 'two.pem']) copyFileSync(made.caFile, join(directory, name));
    const { port, sockets } = await listening({ 'tls-ca-cert-dir': directory });
    const trace = traceOf(port);
    await until('the client is there', () => sockets.length === 1);
    sockets[0]!.closeAfterFlush();
    expect((await trace).match(/^CN ?= ?test-ca$/gm) ?? []).toHaveLength(wire === undefined ? 1 : 0);
  });

  test('protected mode lets this host in', async () => {
    const { port } = await listening({}, { isProtected: () => true });
    expect(await echoed(port, withCertificate)).toBe('hello');
  });
});

interface TlsListening extends Listening {
  readonly port: number;
  readonly set: (changes: Record<string, string>) => Promise<void>;
}

async function listening(
  changes: Partial<ConfigValues> = {}, hooks: Partial<ListenerHooks> = {},
): Promise<TlsListening> {
  const values = await tlsValues(changes);
  const opened = makeListening(hooks);
  const config = new Config(values);
  const logger = makeLogger((_, line) => opened.logLines.push(line));
  const host = { config, logger, clock: Date, certificateEnds: new Map<string, number>() };
  onTestFinished(() => setCurrentTls(undefined));
  await new TlsConfiguration(host, (settings) => opened.listeners.useTls(settings)).open();
  expect(opened.logLines).toEqual([]);
  await opened.listeners.open(values);
  onTestFinished(() => expect(opened.logLines.join()).not.toContain('served through Node'));
  const setter = { isLocal: true, isLoading: false };
  return { ...opened, port: values['tls-port'], set: (pairs) => config.configSet(Object.entries(pairs), setter) };
}

async function tlsValues(changes: Partial<ConfigValues>): Promise<ConfigValues> {
  return {
    ...defaultValues(),
    ...listenValues(),
    'tls-port': await claimPort(),
    'tls-cert-file': made.certFile,
    'tls-key-file': made.keyFile,
    'tls-ca-cert-file': made.caFile,
    ...changes,
  };
}

function connectTls(port: number, options: ConnectionOptions = {}): TLSSocket {
  const socket = connect({ host: '127.0.0.1', port, ca: readFileSync(made.caFile), ...options });
  socket.on('error', () => undefined);
  onTestFinished(() => void socket.destroy());
  return socket;
}

/** Resolves with the messages that `openssl s_client` saw, once the server has closed the connection. */
function traceOf(port: number): Promise<string> {
  const args = `s_client -msg -connect 127.0.0.1:${port} -cert ${made.clientCertFile} -key ${made.clientKeyFile}`;
  return new Promise((resolve) => {
    const child = execFile('openssl', args.split(' '), (_, output) => resolve(output));
    onTestFinished(() => void child.kill());
  });
}

/** Returns `hello` when the server echoed it, or `refused` and why. */
async function echoed(port: number, options: ConnectionOptions = {}): Promise<string> {
  return await answer(connectTls(port, options));
}

async function answer(socket: TLSSocket): Promise<string> {
  const replied = once(socket, 'data').then(([chunk]) => String(chunk));
  const closed = once(socket, 'close').then(() => 'refused');
  socket.write('hello');
  const outcome = Promise.race([replied, closed]).catch((error: Error) => `refused ${error.message}`);
  closed.catch(() => undefined);
  return await outcome;
}

async function cipherOf(port: number, version: 'TLSv1.2' | 'TLSv1.3', ciphers?: string): Promise<string> {
  const limits = { minVersion: version, maxVersion: version, ...(ciphers === undefined ? {} : { ciphers }) };
  const socket = connectTls(port, { ...withCertificate, ...limits });
  expect(await answer(socket)).toBe('hello');
  return socket.getCipher().name;
}

/** `newKey` may go on with the options that name another signer. */
function selfSigned(newKey = ecKey, name = 'stranger'): { certFile: string; keyFile: string } {
  const dir = makeTempDir('stranger');
  const [certFile, keyFile] = [join(dir, 'cert.pem'), join(dir, 'key.pem')];
  const args = `req -x509 -newkey ${newKey} -nodes -days 2 -subj /CN=${name} -keyout ${keyFile} -out ${certFile}`;
  execFileSync('openssl', args.split(' '), { stdio: 'pipe' });
  return { certFile, keyFile };
}
