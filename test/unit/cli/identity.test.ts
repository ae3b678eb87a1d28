/** Whatever asks a node by a learned address notices that another one answers there. The servers are imitations. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { collectCluster } from '../../../src/cli/cluster/collect-cluster.ts';
import { Client } from '../../../src/cli/connect.ts';
import { examine } from '../../../src/cli/doctor/examine.ts';
import { fetchSnapshot } from '../../../src/cli/fetch-snapshot.ts';
import { collectGroup, findPrimary } from '../../../src/cli/group/collect-group.ts';
import type { Identity } from '../../../src/cli/identity.ts';
import { Link } from '../../../src/cli/move/link.ts';
import { ReplicaFeed } from '../../../src/cli/move/replica-feed.ts';
import { ErrorReply } from '../../../src/cli/move/resp-reader.ts';
import { expectAllNodes, restoreSettings } from '../../../src/cli/move/restore-settings.ts';
import { Side, StartOver } from '../../../src/cli/move/side.ts';
import type { SavedSettings } from '../../../src/persistence/rdb/saved-settings.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

/** Replies by the beginning of their commands. Other commands get OK. */
type Replies = Record<string, unknown>;

const wrong = 'another node answers at its address';
const plain = { CLUSTER: new Error('ERR This instance has cluster support disabled'), INFO: 'run_id:plain' };
const forbidden = new Error('NOPERM User u has no permissions to run this command');
const signal = new AbortController().signal;

const node: Identity = { is: 'node', id: 'a' };
const member: Identity = { is: 'in group', members: ['a:1', 'b:1', 'c:1'], name: 'a:1' };

describe.each([
  ['a client', (server: Imitation, identity: Identity) => Client.connect(server.address, { identity })],
  ['a link', (server: Imitation, identity: Identity) => Link.open(server.address, { identity }, 0)],
])('%s', (_, open) => {
  test.each<[string, Identity, Replies, string]>([
    ['the node', node, { 'CLUSTER MYID': 'a' }, 'open'],
    ['another node', node, { 'CLUSTER MYID': 'b' }, wrong],
    ['a server without a cluster', node, plain, wrong],
    ['a node that loads', node, { CLUSTER: new Error('LOADING wait') }, 'LOADING wait'],
    ['the node, by its list', node, { 'CLUSTER NODES': 'a :1@2 myself', CLUSTER: forbidden }, 'open'],
    ['another, by its list', node, { 'CLUSTER NODES': 'a :1@2 master\nb :1@2 myself', CLUSTER: forbidden }, wrong],
    ['the node, by its slots', node, { 'CLUSTER SLOTS': [[0, 1, ['', 1, 'a']]], CLUSTER: forbidden }, 'open'],
    ['an empty node, by its slots', node, { 'CLUSTER SLOTS': [], CLUSTER: forbidden }, wrong],
    ['a server that does not tell', node, { CLUSTER: new Error('ERR unknown subcommand') }, 'open'],
    ['the member', member, { INFO: groupInfo('a:1', ['a:1', 'b:1']) }, 'open'],
    ['another member', member, { INFO: groupInfo('b:1', ['a:1', 'b:1']) }, wrong],
    ['a member of another group', member, { INFO: groupInfo('a:1', ['a:1', 'x:1']) }, wrong],
    ['a server without a group', member, plain, wrong],
    ['the process', { is: 'process', runId: 'plain' }, plain, 'open'],
    ['a later process', { is: 'process', runId: 'earlier' }, plain, wrong],
  ])('to %s', async (_name, identity, replies, outcome) => {
    const opened = open(await imitate(replies), identity).then((connection) => connection.close());
    expect(
      await opened.then(
        () => 'open',
        (error: Error) => error.message,
      ),
    ).toBe(outcome);
  });
});

describe('a cluster with a stranger at the address of a primary', () => {
  test('status and doctor say so', async () => {
    const [a] = await clusterWith({ 'CLUSTER MYID': 'x' });
    expect((await collectCluster([a])).answers.get('b')).toEqual({ failure: wrong });
    expect(JSON.stringify((await examine(a, 0)).problems)).toContain(wrong);
  });

  test('memory, keys, import and compare refuse it', async () => {
    const [a, b] = await clusterWith({ 'CLUSTER MYID': 'x' });
    await expect(Side.open(a, { patienceMs: 0 })).rejects.toThrow(`its primary ${b.name}: ${wrong}`);
  });

  test('a restore follows no redirect to it, and gives it no users', async () => {
    const [a, b] = await clusterWith(plain);
    const side = await Side.open(a, { patienceMs: 0, followsRedirects: true, routes: [{ ...a, slots: [] }] });
    onTestFinished(() => side.close());
    await expect(side.redirected(['RESTORE'], new ErrorReply(`MOVED 1 ${b.name}`))).rejects.toThrow(wrong);
    const saved = [{ users: ['user ann on'], directives: {} } as unknown as SavedSettings];
    const restore = { ...a, saved, mode: 'replace', info: side.info, replaces: true, signal, note() {} } as const;
    await expect(expectAllNodes(restore)).rejects.toThrow(wrong);
    await expect(restoreSettings(restore)).rejects.toThrow(wrong);
    expect(b.heard.filter((command) => !command.startsWith('CLUSTER'))).toEqual([]);
  });

  test('an import that begins again does not take a stranger at the address that was named', async () => {
    const [a, b] = await clusterWith({});
    b.replies = { ...a.replies, 'CLUSTER MYID': 'b' };
    const side = await Side.open(a, { patienceMs: 0 });
    a.replies = plain;
    await expect(side.reopen()).rejects.toThrow(wrong);
  });
});

test('a server that was replaced since the first look gives no keys and no snapshot', async () => {
  const server = await imitate({ INFO: 'run_id:first' });
  const side = await Side.open(server, { patienceMs: 60_000 });
  const feed = new ReplicaFeed(side, side.nodes[0]!);
  onTestFinished(() => void [side.close(), feed.close()]);
  server.replies = plain;
  await expect(side.call(side.nodes[0]!, 0, 'SCAN', '0')).rejects.toThrow(StartOver);
  await expect(feed.begin(false)).rejects.toThrow(StartOver);
  expect(server.heard.filter((command) => /SCAN|SYNC/.test(command))).toEqual([]);
});

test("a stranger at the address of a group's primary is not saved, read or shown as that", async () => {
  const [follower, stranger] = [await imitate({}), await imitate(plain)];
  follower.replies = { INFO: groupInfo(follower.name, [follower.name, stranger.name], stranger.name), CONFIG: [] };
  const { address: from, access } = await findPrimary([follower]);
  const path = join(makeTempDir('backup'), 'dump.rdb');
  await expect(fetchSnapshot({ from, access, path, signal, warn() {} })).rejects.toThrow(wrong);
  await expect(Side.open(follower, { patienceMs: 0 })).rejects.toThrow(wrong);
  expect((await collectGroup([follower])).problems).toContain(`${stranger.name} cannot be asked from here: ${wrong}`);
});

async function clusterWith(stranger: Replies): Promise<[Imitation, Imitation]> {
  const [a, b] = [await imitate({}), await imitate(stranger)];
  a.replies = {
    'CLUSTER MYID': 'a',
    'CLUSTER NODES': `a ${a.name}@1 myself,master - 0 0 1 - 0\nb ${b.name}@1 master - 0 0 2 connected 1-16383`,
    'CLUSTER SLOTS': [
      [0, 0, ['127.0.0.1', a.address.port, 'a']],
      [1, 16_383, ['127.0.0.1', b.address.port, 'b']],
    ],
    'CLUSTER INFO': 'cluster_state:ok',
    INFO: 'cluster_enabled:1\r\nredis_mode:cluster\r\nrun_id:a',
    'ACL LIST': [],
    ACTIVITY: forbidden,
  };
  return [a, b];
}

interface Imitation {
  readonly name: string;
  readonly address: { readonly host: string; readonly port: number };
  readonly access: object;
  readonly db: undefined;
  readonly heard: string[];
  replies: Replies;
}

async function imitate(replies: Replies): Promise<Imitation> {
  const answer = (socket: Socket, chunk: Buffer): void => {
    for (const request of String(chunk)
      .split(/^\*\d+\r\n/m)
      .slice(1)) {
      const command = request.replaceAll(/\$\d+\r\n/g, '').replaceAll('\r\n', ' ');
      imitation.heard.push(command);
      socket.write(encode(Object.entries(imitation.replies).find(([start]) => command.startsWith(start))?.[1] ?? 'OK'));
    }
  };
  const server = createServer((socket) =>
    socket.on('error', () => {}).on('data', (chunk: Buffer) => answer(socket, chunk)),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const imitation: Imitation = {
    name: `127.0.0.1:${address.port}`,
    address,
    access: {},
    db: undefined,
    heard: [],
    replies,
  };
  return imitation;
}

function encode(reply: unknown): string {
  if (reply instanceof Error) return `-${reply.message}\r\n`;
  if (Array.isArray(reply)) return `*${reply.length}\r\n${reply.map(encode).join('')}`;
  return typeof reply === 'number' ? `:${reply}\r\n` : `$${String(reply).length}\r\n${String(reply)}\r\n`;
}

function groupInfo(myself: string, members: readonly string[], primary = myself): string {
  const rows = members.map((address, at) => `member${at}:address=${address},role=replica,reachable=1,in_sync=1`);
  return ['group_state:following', `group_myself:${myself}`, `group_primary:${primary}`, ...rows].join('\r\n');
}
