/** Servers in which commands can be made to fail (throwing-calls.ts, throwing-door.ts), each with another server that it may talk to. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { neverSuspects } from '../cluster/mixed-cluster.ts';
import type { Server } from '../support/server.ts';
import { connect, startProgram, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import type { BrokenCommand } from './break-command.ts';

export interface BrokenServer {
  readonly server: Server;
  readonly peer: Server;
  /** Puts ports and ids in place of their names. */
  readonly fill: (command: BrokenCommand) => BrokenCommand;
}

const program = join(import.meta.dirname, 'start-broken.sh');
/** Sources take longer to start than a bundle, and a busy machine longer still. */
const readyTimeoutMs = 120_000;
const users = 'user default on nopass ~* &* +@all\nuser eve on nopass ~x +get\nuser joe off\n';

export async function startAlone(): Promise<BrokenServer> {
  const peer = await startTessera({ shards: 1, readyTimeoutMs });
  const client = await connect(peer);
  await client.call('SET', 'who', 'peer');
  client.close();
  return { server: await start(), peer, fill: filledWith({ PEER: String(peer.address.port) }) };
}

/** Starts a server without a peer, in which only the door can be made to fail. Far fewer sources have to be rewritten for it. */
export async function startWithBrokenDoor(): Promise<Server> {
  return await start({}, { ONLY_DOOR_BROKEN: 'yes' });
}

/** Starts a server that keeps append-only files, whose peer is its replica. */
export async function startWithReplica(): Promise<BrokenServer> {
  const server = await start({ appendonly: 'yes' });
  const peer = await startTessera({ shards: 1, readyTimeoutMs, config: { replicaof: `127.0.0.1 ${server.address.port}` } });
  return { server, peer, fill: filledWith({ PEER: String(peer.address.port) }) };
}

export async function startInCluster(): Promise<BrokenServer> {
  const config = { ...neverSuspects, 'cluster-enabled': 'yes', 'cluster-require-full-coverage': 'no' };
  const [server, peer] = await Promise.all([start(config), startTessera({ shards: 1, readyTimeoutMs, config })]);
  const [mine, others] = await Promise.all([connect(server), connect(peer)]);
  await mine.call('CLUSTER', 'ADDSLOTSRANGE', 0, 15_999);
  await others.call('CLUSTER', 'ADDSLOTSRANGE', 16_000, 16_383);
  const [SELF, OTHER] = [String(await mine.call('CLUSTER', 'MYID')), String(await others.call('CLUSTER', 'MYID'))];
  const [, busPort] = await others.call('CONFIG', 'GET', 'cluster-port') as [string, string];
  await mine.call('CLUSTER', 'MEET', '127.0.0.1', peer.address.port, busPort);
  for (const [client, id] of [[mine, OTHER], [others, SELF]] as const) {
    await until('the nodes have met', async () => String(await client.call('CLUSTER', 'SLOTS')).includes(id));
    client.close();
  }
  const fill = filledWith({ PEER: String(peer.address.port), BUS: busPort, SELF, OTHER });
  return { server, peer, fill: (command) => ({ state: ['CLUSTER SLOTS'], ...fill(command) }) };
}

async function start(config: Readonly<Record<string, string>> = {}, environment: Readonly<Record<string, string>> = {}): Promise<Server> {
  const dir = makeTempDir('defects');
  const aclfile = join(dir, 'users.acl');
  writeFileSync(aclfile, users);
  return await startProgram(program, { dir, readyTimeoutMs, environment, config: { shards: '2', save: '', aclfile, 'enable-debug-command': 'yes', ...config } });
}

function filledWith(names: Readonly<Record<string, string>>): (command: BrokenCommand) => BrokenCommand {
  return (command) => JSON.parse(JSON.stringify(command).replaceAll(/PEER|BUS|SELF|OTHER/g, (name) => names[name]!)) as BrokenCommand;
}
