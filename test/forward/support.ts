/** Clusters whose nodes forward commands, made without redis-cli. */
import { slotOfKey } from '../../src/base/slot-of-key.ts';
import { neverSuspects } from '../cluster/mixed-cluster.ts';
import { claimPort } from '../support/free-port.ts';
import type { RespClient } from '../support/resp-client.ts';
import { ReplyError } from '../support/resp-reply.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

export const password = 'secret';

export interface Member {
  readonly server: Server;
  /** A client that is redirected, and so sees this node alone. */
  readonly own: RespClient;
  readonly id: string;
  readonly busPort: number;
}

export async function startMember(config: Record<string, string> = {}, start = startTessera): Promise<Member> {
  const busPort = await claimPort();
  const forwards = start === startTessera ? { 'cluster-forward': 'yes' } : {};
  const node = { 'cluster-enabled': 'yes', ...neverSuspects, 'cluster-port': String(busPort) };
  const server = await start({
    tls: config['tls-cluster'] === 'yes',
    config: { ...node, requirepass: password, masterauth: password, ...forwards, ...config },
  });
  const own = await plainClient({ server });
  await own.call('CLIENT', 'CAPA', 'redirect');
  return { server, own, busPort, id: String(await own.call('CLUSTER', 'MYID')) };
}

/** Gives each primary an equal range of slots. The `others` join without slots. */
export async function join(primaries: readonly Member[], others: readonly Member[] = []): Promise<void> {
  const all = [...primaries, ...others];
  const bound = (i: number): number => Math.round((i * 16384) / primaries.length);
  for (const [i, { own }] of primaries.entries()) await own.call('CLUSTER', 'ADDSLOTSRANGE', bound(i), bound(i + 1) - 1);
  for (const [i, { own }] of all.entries()) await own.call('CLUSTER', 'SET-CONFIG-EPOCH', i + 1);
  for (const [i, { own }] of all.entries()) for (const { server, busPort } of all.slice(0, i)) await own.call('CLUSTER', 'MEET', '127.0.0.1', server.address.tlsPort ?? server.address.port, busPort);
  for (const { own } of all) {
    await until('the cluster is up', async () => {
      const nodes = String(await own.call('CLUSTER', 'NODES'));
      return all.every(({ id }) => nodes.includes(id)) && String(await own.call('CLUSTER', 'INFO')).includes('cluster_state:ok');
    });
  }
}

export async function plainClient({ server }: Pick<Member, 'server'>, ...login: string[]): Promise<RespClient> {
  const client = await connect(server);
  await client.call('AUTH', ...(login.length === 0 ? [password] : login));
  return client;
}

/** Sends commands in one write, and returns their replies as text with blanks for line ends. */
export async function say(client: RespClient, ...lines: string[]): Promise<string[]> {
  const replies = await client.pipelineRaw(lines.map((line) => line.split(' ')));
  return replies.map((reply) => reply.toString().replaceAll('\r\n', ' ').trim());
}

export async function blockedCount({ own }: Member): Promise<number> {
  return Number(/blocked_clients:(\d+)/.exec(String(await own.call('INFO', 'clients')))![1]);
}

/** Marks the slot of a key as moving from one node to another, key by key. */
export async function openSlot(key: string, from: Member, to: Member): Promise<void> {
  await succeed(to.own, 'CLUSTER', 'SETSLOT', slotOfKey(key), 'IMPORTING', from.id);
  await succeed(from.own, 'CLUSTER', 'SETSLOT', slotOfKey(key), 'MIGRATING', to.id);
}

export async function succeed(client: RespClient, ...words: (string | number)[]): Promise<void> {
  const reply = await client.call(...words);
  if (reply instanceof ReplyError) throw new Error(`${words.join(' ')}: ${reply.text}`);
}

/**
 * Returns how many of 20 messages overtake a subscription that a new client has sent just before. A PUBLISH waits only for a limited time, so a
 * slow round, as on a busy machine, does not count.
 */
export async function overtakingCount(open: () => Promise<RespClient>, prefix: string): Promise<number> {
  const publisher = await open();
  const clients = [publisher];
  await publisher.call('PUBLISH', 'nobody', 'first');
  let count = 0;
  for (let round = 0; round < 20; round++) {
    const listener = await open();
    const channel = `${prefix}:${String(await listener.call('CLIENT', 'ID'))}`;
    const startMs = performance.now();
    clients.push(listener);
    listener.write(`SUBSCRIBE ${channel}\r\n`);
    await publisher.call('PUBLISH', channel, 'early');
    const isQuick = performance.now() - startMs < 50;
    await listener.readReply();
    await publisher.call('PUBLISH', channel, 'late');
    if (String(await listener.readReply()).includes('late') && isQuick) count++;
  }
  for (const client of clients) client.close();
  return count;
}
