/** `tessera status`, which finds out what runs at an address, and shows it as a server, a group or a cluster. */
import { parseArgs } from 'node:util';
import { fieldsOf } from '../../health/info-fields.ts';
import { accessOptions, inWords } from '../arguments.ts';
import { viewCluster } from '../cluster/cluster-view.ts';
import { collectCluster } from '../cluster/collect-cluster.ts';
import { drawCluster } from '../cluster/draw-cluster.ts';
import { type Endpoint, withClient } from '../connect.ts';
import { collectGroup } from '../group/collect-group.ts';
import { drawGroup } from '../group/draw-group.ts';
import { firstContact, firstContactReason } from '../reason.ts';
import { refuseSentinel } from '../refuse-sentinel.ts';
import { runCommand } from '../run-command.ts';
import { serverOf } from '../server-arguments.ts';
import { serverUsage } from '../server-usage.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError } from '../usage.ts';
import { drawServer, serverStatusOf } from './server-status.ts';

interface Found {
  readonly kind: 'server' | 'replica' | 'group' | 'cluster';
  readonly status: { readonly isWell: boolean };
  readonly lines: readonly string[];
}

const usage = `Usage: tessera status SERVER [--json]

Finds out what runs there: one server, a replica, a group or a cluster, of Tessera, Redis or Valkey. It shows the
nodes, their load, and what is wrong. Exit code 0: it is healthy, 1: it is not, 2: wrong arguments.

  --json   print one object for programs, whose "kind" is server, replica, group or cluster

${serverUsage}`;

/** `argv` has the words after `tessera status`. */
export function runStatusCommand(argv: readonly string[]): Promise<void> {
  return runCommand('status', argv, async (terminal) => {
    const options = { ...accessOptions, json: { type: 'boolean' }, help: { type: 'boolean', short: 'h' } } as const;
    const { values, positionals } = inWords(() => parseArgs({ args: [...argv], allowPositionals: true, options }));
    if (values.help === true) {
      terminal.say(usage);
      return true;
    }
    const { kind, status, lines } = await find(serverOf(positionals, values, process.env), terminal);
    terminal.say(values.json === true ? JSON.stringify({ kind, ...status }, undefined, 2) : lines.join('\n'));
    return status.isWell;
  });
}

async function find(server: Endpoint, terminal: Terminal): Promise<Found> {
  const { name, address, access } = server;
  const text = await firstContact(() => withClient(address, access, (client) => client.text('INFO', 'all'))).catch((error: unknown) => {
    throw new CommandError(`${name}: ${firstContactReason(error, access.tls !== undefined)}`, { cause: error });
  });
  const info = fieldsOf(text);
  if (info.has('group_state')) {
    const status = await collectGroup([server]);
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
