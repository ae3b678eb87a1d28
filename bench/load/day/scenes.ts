/** The servers that the events of `day` need: one alone, one with a replica, a cluster and two kinds of group. */
import { copyFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Command } from '../../../src/benchmark/loads.ts';
import { claimPort } from '../../../test/support/free-port.ts';
import type { Server } from '../../../test/support/server.ts';
import type { StartOptions } from '../../../test/support/start-server.ts';
import { makeTempDir, removeTempDir } from '../../../test/support/temp-dir.ts';
import { type Contestant, withClient } from '../../support/contestants.ts';
import { info } from '../../support/info.ts';
import { send } from '../applications/measure.ts';
import { allLoads } from '../mix/load.ts';
import { openProduction } from '../mix/production.ts';
import {
  awaitInfo,
  type DayEvent,
  handover,
  loneEvents,
  migration,
  poll,
  production,
  promotion,
  say,
  withoutWait,
} from './events.ts';

export interface Setup {
  readonly kind: Contestant['kind'];
  /** Starts a server, from the dump if one is named. */
  readonly start: (config?: StartOptions['config'], from?: { dump?: string; port?: number }) => Promise<Server>;
  /** The data of all loads, as a file and as the commands of the scene's loads. */
  readonly dump: string;
  readonly fill: readonly Command[];
}

export interface Scene {
  readonly events: readonly DayEvent[];
  readonly loads: readonly string[];
  /** The multiple of the usual rate. Several servers share the machine. */
  readonly load: number;
  /** Whether the clients may go to the second server. */
  readonly clientsMove?: true;
  readonly overTls?: true;
  /** Whether a peer's clients wait for two replicas after each write. */
  readonly peersWait?: true;
  readonly isFor?: (contestant: Contestant) => boolean;
  /** Resolves with servers that are ready for the load. */
  readonly open: (setup: Setup) => Promise<Server[]>;
}

const inProduction = { loads: allLoads, load: 0.25, overTls: true, open: openFilledProduction } as const;

export const scenes: readonly Scene[] = [
  { events: loneEvents, loads: allLoads, load: 1, open: async (setup) => [await restart(setup)] },
  { events: [promotion], loads: allLoads, load: 1, clientsMove: true, open: openPair },
  {
    events: [migration],
    // The other loads have commands over several slots.
    loads: ['cache', 'ranking', 'events'],
    load: 0.5,
    clientsMove: true,
    // Redis has migrated slots in one step since 8.4.
    isFor: ({ kind, name }) => kind === 'tessera' || name.localeCompare('Redis 8.4', 'en', { numeric: true }) >= 0,
    open: openCluster,
  },
  { events: [handover], loads: allLoads, load: 0.25, isFor: ({ kind }) => kind === 'tessera', open: openGroup },
  { ...inProduction, events: [production], peersWait: true },
  { ...inProduction, events: [withoutWait], isFor: ({ kind }) => kind !== 'tessera' },
];

/** Returns `Setup.start` for a contestant. `defer` is told how to end each server. */
export function starterOf({ start }: Contestant, defer: (close: () => unknown) => void): Setup['start'] {
  return async (config, { dump, port } = {}) => {
    const dir = makeTempDir('day');
    defer(() => removeTempDir(dir));
    if (dump !== undefined) copyFileSync(dump, join(dir, basename(dump)));
    const server = await start({ ...config, dir }, port);
    defer(() => server.kill());
    return server;
  };
}

async function restart({ start, dump, fill }: Setup): Promise<Server> {
  const server = await start({}, { dump });
  await poll(server, 'the data is loaded', async (client) => (await client.call('PING')) === 'PONG');
  await loadScripts(server, fill);
  return server;
}

function loadScripts(server: Server, fill: readonly Command[]): Promise<void> {
  return send(
    server,
    fill.filter(([name]) => name === 'SCRIPT'),
  );
}

async function openPair(setup: Setup): Promise<Server[]> {
  const [primary, replica] = await Promise.all([restart(setup), setup.start()]);
  await say(replica, [`REPLICAOF 127.0.0.1 ${primary.address.port}`]);
  await awaitInfo(replica, 'replication', (fields) => fields.get('master_link_status') === 'up');
  await loadScripts(replica, setup.fill);
  return [primary, replica];
}

async function openCluster({ start, fill }: Setup): Promise<Server[]> {
  const busPorts = [await claimPort(), await claimPort()];
  const config = {
    'cluster-enabled': 'yes',
    'cluster-announce-ip': '127.0.0.1',
    'cluster-allow-replica-migration': 'no',
  };
  const nodes = await Promise.all(busPorts.map((port) => start({ ...config, 'cluster-port': String(port) })));
  const meet = `CLUSTER MEET 127.0.0.1 ${nodes[1]!.address.port} ${busPorts[1]}`;
  await say(nodes[0]!, ['CLUSTER ADDSLOTSRANGE 0 16383', meet]);
  for (const node of nodes) {
    await poll(node, 'the cluster is formed', async (client) =>
      /cluster_state:ok[^]*cluster_known_nodes:2/.test(String(await client.callRaw('CLUSTER', 'INFO'))),
    );
  }
  await send(nodes[0]!, fill);
  return nodes;
}

async function openFilledProduction({ kind, start, fill }: Setup): Promise<Server[]> {
  const servers = await openProduction(kind, start);
  await send(servers[0]!, fill);
  return servers;
}

/** Two copies and a witness. */
async function openGroup({ start, fill }: Setup): Promise<Server[]> {
  const ports = [await claimPort(), await claimPort(), await claimPort()];
  const group = ports.map((port) => `127.0.0.1:${port}`).join(' ');
  const members = await Promise.all(
    ports.map((port, i) => start({ group, witness: i === 2 ? 'yes' : 'no' }, { port })),
  );
  await awaitInfo(members[0]!, 'group', (fields) => fields.get('group_in_sync_members') === '2');
  const primary = (await withClient(members[0]!, (client) => info(client, 'group'))).get('group_primary');
  if (primary !== `127.0.0.1:${ports[0]}`) members.unshift(...members.splice(1, 1));
  await send(members[0]!, fill);
  return members;
}
