/** Tests what the source of a migration makes of the destination's answers. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { SourceMessage } from '../../../src/cluster/migration/message.ts';
import { newNode } from '../../../src/cluster/state.ts';
import { type ConfigValues, defaultValues } from '../../../src/config/options.ts';
import type { JobHost } from '../../../src/server/cluster/slot-migration/job.ts';
import { MigrationLink } from '../../../src/server/cluster/slot-migration/migration-link.ts';
import { loadTls } from '../../../src/socket/load-tls.ts';
import { setCurrentTls } from '../../../src/socket/tls-settings.ts';
import { certificates } from '../../support/certificates.ts';

const id = 'a'.repeat(40);
const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;

/** `answersOnBus` is whether the member answers pings. */
function hostWith(values: ConfigValues, answersOnBus = false): JobHost {
  const cluster = { nowMs: 0, settings: { nodeTimeoutMs: 1 }, pingUnlessAnswered: () => answersOnBus };
  return { server: { config: { values } }, cluster } as unknown as JobHost;
}

/** Answers each command with the next of `replies`. */
function replyWith(...replies: string[]): (socket: Socket) => void {
  return (socket) => socket.on('error', () => undefined).on('data', () => socket.write(replies.shift() ?? ''));
}

/** Returns in a line what becomes of a message that is answered with `reply`. */
async function answered(message: SourceMessage, reply: string, identity = bulk(id), isHeard = false): Promise<string> {
  const server = createServer(replyWith(identity, reply)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const link: MigrationLink = new MigrationLink(hostWith(defaultValues(), isHeard), { ...newNode(id, '', 0), ip: '127.0.0.1', port: (server.address() as AddressInfo).port }, id, {
    onReady: () => link.send(message, id, [{ start: 0, end: 1 }]),
    onAnswer: (to, answer) => resolve(`${to} ${answer.kind}`),
    onApplied: () => undefined,
    onEnd: (reason) => resolve(`ended: ${reason}`),
    onDefect: reject,
  });
  return await promise.finally(() => {
    link.close();
    server.close();
  });
}

const loading = '-LOADING Redis is loading the dataset in memory\r\n';

describe('a link to the destination', () => {
  it.each<[SourceMessage, string]>([
    [{ kind: 'establish' }, 'establish aborted'],
    [{ kind: 'sync' }, 'sync aborted'],
    [{ kind: 'take', epoch: 1n }, 'ended: LOADING Redis is loading the dataset in memory'],
    [{ kind: 'outcome' }, 'ended: LOADING Redis is loading the dataset in memory'],
    [{ kind: 'done' }, 'ended: LOADING Redis is loading the dataset in memory'],
  ])('gives up at another error only what it may: $kind', async (message, expected) => {
    expect(await answered(message, loading)).toBe(expected);
  });

  it.each([
    ['has another id', bulk('b'.repeat(40)), true, /^ended: it is the node b{40}, not a{40}$/],
    ['is in no cluster', '-ERR This instance has cluster support disabled\r\n', true, /^ended: it answers/],
    ['may not tell its id, and is silent on the bus', '-NOPERM no\r\n', false, /^ended: .* on the cluster bus$/],
    ['may not tell its id, and answers on the bus', '-NOPERM no\r\n', true, /^outcome aborted$/],
  ])('believes the outcome only of the destination: a node that %s', async (_, identity, isHeard, end) => {
    expect(await answered({ kind: 'outcome' }, '-ABORTED no such task\r\n', identity, isHeard)).toMatch(end);
  });

  it('hears that a task was given up, or has what it asked for', async () => {
    expect(await answered({ kind: 'done' }, '-ABORTED no such task\r\n')).toBe('done aborted');
    expect(await answered({ kind: 'done' }, '+OK\r\n')).toBe('done ok');
    expect(await answered({ kind: 'outcome' }, '+TAKEN 7\r\n')).toBe('outcome taken');
  });
});

describe.runIf(process.platform === 'linux').each([false, true])('a link with bind-source-addr (over TLS: %s)', (overTls) => {
  it.each([['127.0.0.9', '127.0.0.9'], ['::1', '127.0.0.1'], ['banana', '127.0.0.1'], ['', '127.0.0.1']])('%j comes from %s', async (source, expected) => {
    expect(await cameFrom(source, overTls)).toBe(expected);
  });
});

/** Returns the address from which a link comes, once it is ready. */
async function cameFrom(source: string, overTls: boolean): Promise<string> {
  const { certFile, keyFile, caFile } = certificates();
  const files = { 'tls-cert-file': certFile, 'tls-key-file': keyFile, 'tls-ca-cert-file': caFile };
  const values = { ...defaultValues(), ...files, 'tls-cluster': overTls, 'bind-source-addr': source };
  const { settings } = await loadTls(values, Date.now());
  setCurrentTls(settings);
  onTestFinished(() => setCurrentTls(undefined));
  const serve = replyWith(bulk(id));
  const server: Server = overTls ? createTlsServer(settings.options, serve) : createServer(serve);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const arrived = once(server, 'connection') as Promise<[Socket]>;
  let link: MigrationLink | undefined;
  try {
    await new Promise<void>((resolve, reject) => {
      const hooks = { onReady: resolve, onAnswer: () => undefined, onApplied: () => undefined, onEnd: (reason: string) => reject(new Error(reason)), onDefect: reject };
      const node = { ...newNode(id, '', 0), ip: '127.0.0.1', port, tlsPort: port };
      link = new MigrationLink(hostWith(values), node, id, hooks);
    });
    return (await arrived)[0].remoteAddress!;
  } finally {
    link?.close();
    server.close();
  }
}
