/** A cluster of one contestant's servers on this host. Its primaries come first, and their replicas in the same order. */
import { SLOT_COUNT } from '../../../src/base/crc16.ts';
import { processorSeconds } from '../../../src/benchmark/processor-time.ts';
import { nodeLines } from '../../../test/support/cluster-nodes.ts';
import { claimPort } from '../../../test/support/free-port.ts';
import type { RespClient } from '../../../test/support/resp-client.ts';
import type { Server } from '../../../test/support/server.ts';
import { connect } from '../../../test/support/start-server.ts';
import { until } from '../../../test/support/until.ts';
import type { Contestant } from '../../support/contestants.ts';

export interface Shape {
  readonly primaryCount: number;
  /** At most one for each primary. */
  readonly replicaCount: number;
  /** Whether no two neighbouring slots have the same owner. */
  readonly isScattered?: boolean;
  readonly config?: Readonly<Record<string, string>>;
}

export interface FleetNode {
  readonly server: Server;
  readonly client: RespClient;
  readonly id: string;
  readonly busPort: number;
}

export const patienceMs = 300_000;

/** Runs `use` with a new cluster, and kills its servers after that. */
export async function withFleet<T>(
  contestant: Contestant,
  shape: Shape,
  use: (nodes: readonly FleetNode[]) => Promise<T>,
): Promise<T> {
  const nodes: FleetNode[] = [];
  try {
    while (nodes.length < shape.primaryCount + shape.replicaCount) nodes.push(await startNode(contestant, shape));
    await form(nodes, shape);
    return await use(nodes);
  } finally {
    await Promise.all(nodes.map(kill));
  }
}

export async function kill({ server, client }: FleetNode): Promise<void> {
  client.close();
  await server.kill();
}

export function cpuSecondsOf(nodes: readonly FleetNode[]): number {
  return nodes.reduce((sum, { server }) => sum + processorSeconds(server.pid), 0);
}

export async function isUp({ client }: FleetNode): Promise<boolean> {
  return (await client.callRaw('CLUSTER', 'INFO')).includes('cluster_state:ok');
}

export async function viewOf({ client }: FleetNode): Promise<ReturnType<typeof nodeLines>> {
  return nodeLines(String(await client.call('CLUSTER', 'NODES')));
}

async function startNode({ kind, start }: Contestant, { config }: Shape): Promise<FleetNode> {
  const busPort = await claimPort();
  const server = await start({
    'cluster-enabled': 'yes',
    'cluster-port': String(busPort),
    'repl-diskless-sync-delay': '0',
    ...(kind === 'tessera' && { rehearsal: 'no' }),
    ...config,
  });
  const client = await connect(server, 'tcp', patienceMs);
  return { server, client, busPort, id: String(await client.call('CLUSTER', 'MYID')) };
}

async function form(nodes: readonly FleetNode[], { primaryCount, replicaCount, isScattered }: Shape): Promise<void> {
  const ownerOf = (slot: number): number =>
    isScattered === true ? slot % primaryCount : Math.floor((slot * primaryCount) / SLOT_COUNT);
  const slots = Array.from({ length: SLOT_COUNT }, (_, slot) => slot);
  for (const [index, { client }] of nodes.entries()) {
    await client.call('CLUSTER', 'SET-CONFIG-EPOCH', String(index + 1));
    const own = slots.filter((slot) => ownerOf(slot) === index);
    if (own.length > 0) await client.call('CLUSTER', 'ADDSLOTS', ...own.map(String));
  }
  for (const [index, { client }] of nodes.entries()) {
    for (const { server, busPort } of nodes.slice(0, index)) {
      await client.call('CLUSTER', 'MEET', '127.0.0.1', String(server.address.port), String(busPort));
    }
  }
  for (const node of nodes) {
    const knowsAll = async (): Promise<boolean> => {
      const known = new Set((await viewOf(node)).map(({ id }) => id));
      return known.size === nodes.length && nodes.every(({ id }) => known.has(id)) && (await isUp(node));
    };
    await until('a node knows all others', knowsAll, patienceMs);
  }
  const replicas = nodes.slice(primaryCount);
  for (const [index, { client }] of replicas.entries()) await client.call('CLUSTER', 'REPLICATE', nodes[index]!.id);
  for (const { client } of replicas) {
    const isLinked = async (): Promise<boolean> =>
      (await client.callRaw('INFO', 'replication')).includes('master_link_status:up');
    await until('a replica has its data', isLinked, patienceMs);
  }
  for (const node of nodes) {
    const knowsRoles = async (): Promise<boolean> =>
      (await viewOf(node)).filter(({ flags }) => flags.includes('slave')).length === replicaCount;
    await until('a node knows all replicas', knowsRoles, patienceMs);
  }
}
