/** Asks the nodes of a cluster for what `tessera cluster status` shows. They may be servers of any kind. */
import { existsSync, readFileSync } from 'node:fs';
import { healthOf } from '../../health/health.ts';
import { addressText, noAddress } from './cluster-view.ts';
import type { Collected, NodeAnswer } from './cluster-view.ts';
import { isErrorReply, memberAccess, withClient } from '../connect.ts';
import type { Access, Address, Client } from '../connect.ts';
import type { LocalNode } from '../local/local-nodes.ts';
import { isInNoCluster } from './members.ts';
import { figuresOf } from './node-figures.ts';
import { firstContact, firstContactReason, reasonOf } from '../reason.ts';
import { inSyncIdsIn, isMyself, parseInfo, parseMigrations, parseNodeLines } from '../replies.ts';
import type { NodeLine } from '../replies.ts';
import { restoreMarker, restoreMarkerSlot } from './restore-marker.ts';
import { CommandError } from '../usage.ts';

/** A node that is asked for the list of all others. */
export interface Seed {
  readonly address: Address;
  readonly access: Access;
  /** The id of the node, if it is known. Other nodes may know this one by an address that cannot be reached from here. */
  readonly id?: string | undefined;
}

/** Asks the first seed that is a member for the list of nodes, then each node. Throws CommandError if none answers. */
export async function collectCluster(seeds: readonly Seed[]): Promise<Collected> {
  const reasons: string[] = [];
  let ofLoneNode: Collected | undefined;
  for (const seed of seeds) {
    try {
      const { lines, state, epoch } = await firstContact(() => askSeed(seed));
      const answers = await Promise.all(lines.map(async (line) => [line.id, await askNode(line, seed, seeds)] as const));
      const collected = { lines, state, epoch, answers: new Map(answers) };
      if (!isInNoCluster(lines)) return collected;
      ofLoneNode ??= collected;
    } catch (error) {
      const reason = firstContactReason(error, seed.access.tls !== undefined);
      reasons.push(`${isErrorReply(error) ? '' : 'no answer from '}${seedName(seed.address)}: ${reason}`);
    }
  }
  if (ofLoneNode !== undefined) return ofLoneNode;
  throw new CommandError(reasons.join('\n    '));
}

/** Returns what the nodes of a directory last knew of each other, for when none of them is running. */
export function recallCluster(nodes: readonly LocalNode[], failure: string): Collected {
  const path = nodes.map(({ nodesPath }) => nodesPath).find((candidate) => existsSync(candidate));
  if (path === undefined) throw new CommandError('none of the nodes has ever run');
  const text = readFileSync(path, 'utf8');
  const { host, port } = nodes.find(({ nodesPath }) => nodesPath === path)!;
  const lines = parseNodeLines(text).map((line) => (isMyself(line) ? { ...line, host, port } : line));
  const epoch = Number(/currentEpoch (\d+)/.exec(text)?.[1] ?? 0);
  return { lines, state: 'down', epoch, answers: new Map(lines.map(({ id }) => [id, { failure }])) };
}

async function askSeed({ address, access }: Seed): Promise<Pick<Collected, 'lines' | 'state' | 'epoch'>> {
  return await withClient(address, access, async (client) => {
    const clusterInfo = await client.text('CLUSTER', 'INFO');
    const [info, lines] = [parseInfo(clusterInfo), parseNodeLines(await client.text('CLUSTER', 'NODES'), clusterInfo)];
    const own = 'socketPath' in address ? { host: '127.0.0.1' } : address;
    return {
      // A node that is alone does not know its own address, and others may know it by one that cannot be reached from here.
      lines: lines.map((line) => (isMyself(line) ? { ...line, ...own } : line)),
      state: info.get('cluster_state') === 'ok' ? 'ok' : 'fail',
      epoch: Number(info.get('cluster_current_epoch') ?? 0),
    };
  });
}

async function askNode(line: NodeLine, base: Seed, seeds: readonly Seed[]): Promise<NodeAnswer> {
  const { host, port, flags } = line;
  if (flags.includes('noaddr')) return { failure: noAddress };
  const known = isMyself(line)
    ? base
    : seeds.find(({ id, address }) => id === line.id || (!('socketPath' in address) && address.host === host && address.port === port));
  const identity = { is: 'node', id: line.id } as const;
  const access = known === undefined ? memberAccess(base.access, identity) : { ...known.access, identity };
  try {
    return await withClient(known?.address ?? { host, port }, access, answersOf);
  } catch (error) {
    return { failure: reasonOf(error) };
  }
}

async function answersOf(client: Client): Promise<NodeAnswer> {
  const [nodes, clusterInfo, info, migrations] = await Promise.all([
    client.text('CLUSTER', 'NODES'), client.text('CLUSTER', 'INFO'), client.text('INFO'),
    // Only some servers know this command.
    client.call('CLUSTER', 'GETSLOTMIGRATIONS').catch(() => null),
  ]);
  const health = healthOf({ info, cluster: { info: clusterInfo, nodes } });
  const [lines, figures] = [parseNodeLines(nodes), figuresOf(parseInfo(info))];
  const mayHaveMarker = figures.keys > 0 && lines.find(isMyself)?.slots.some(({ start, end }) => start <= restoreMarkerSlot && restoreMarkerSlot <= end) === true;
  // This comes last and may fail, since the user may not read keys, or the node may be too busy to.
  const hasRestoreMarker = mayHaveMarker && await client.call('GET', restoreMarker).catch(() => null) !== null;
  return { lines, inSyncIds: inSyncIdsIn(clusterInfo), hasRestoreMarker, figures, health, migrations: parseMigrations(migrations) };
}

export function seedName(address: Address): string {
  return 'socketPath' in address ? address.socketPath : addressText(address.host, address.port);
}
