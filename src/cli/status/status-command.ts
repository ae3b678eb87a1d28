/** `tessera status`, which finds out what runs at an address, and shows it as a server, a group or a cluster. */
import { groupStateOf } from '../../health/group-state.ts';
import { fieldsOf } from '../../health/info-fields.ts';
import { viewCluster } from '../cluster/cluster-view.ts';
import { collectCluster } from '../cluster/collect-cluster.ts';
import { drawCluster } from '../cluster/draw-cluster.ts';
import { type Endpoint, withClient } from '../connect.ts';
import { collectGroup } from '../group/collect-group.ts';
import { drawGroup } from '../group/draw-group.ts';
import { runningNode } from '../local/running-node.ts';
import { firstContact, firstContactReason } from '../reason.ts';
import { refuseSentinel } from '../refuse-sentinel.ts';
import type { Target } from '../server-arguments.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError } from '../usage.ts';
import { drawServer, serverStatusOf } from './server-status.ts';

interface Found {
  readonly kind: 'server' | 'replica' | 'group' | 'cluster';
  readonly status: { readonly isWell: boolean };
  readonly lines: readonly string[];
}

/** Resolves with whether the server, group or cluster is healthy. */
export async function runStatus(request: { server: Target; asJson: boolean }, terminal: Terminal): Promise<boolean> {
  const { kind, status, lines } = await find(await runningNode(request.server), terminal);
  terminal.say(request.asJson ? JSON.stringify({ kind, ...status }, undefined, 2) : lines.join('\n'));
  return status.isWell;
}

async function find(server: Endpoint, terminal: Terminal): Promise<Found> {
  const { name, address, access } = server;
  const text = await firstContact(() => withClient(address, access, (client) => client.text('INFO', 'all'))).catch((error: unknown) => {
    throw new CommandError(`${name}: ${firstContactReason(error, access.tls !== undefined)}`, { cause: error });
  });
  const info = fieldsOf(text);
  if (groupStateOf(info) !== undefined) {
    const status = await collectGroup([server], [], { readsFiles: true });
    return { kind: 'group', status, lines: drawGroup(status, terminal) };
  }
  if (info.get('cluster_enabled') === '1') {
    const status = viewCluster(await collectCluster([server]));
    return { kind: 'cluster', status, lines: drawCluster(status, { ...terminal, showsShards: false }) };
  }
  refuseSentinel(name, info);
  if (!info.has('role')) throw new CommandError(`${name} does not tell its role in INFO`);
  const status = serverStatusOf(name, text);
  return { kind: status.primary === null ? 'server' : 'replica', status, lines: drawServer(status, terminal) };
}
