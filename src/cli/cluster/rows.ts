/** The rows of `tessera cluster` in the command table. */
import {
  busPortOffset,
  createArguments,
  dirArguments,
  dirOf,
  localPlanOf,
  parseAddress,
  planOptions,
  planRequestOf,
  portMax,
  restoreArguments,
  restoreTaskOf,
  startOverOption,
} from '../arguments.ts';
import { interruption } from '../interrupt.ts';
import { flag, integer, oneOf, parseInteger, path, seconds, text } from '../line/argument.ts';
import { type Arguments, type Command, command, type Values } from '../line/command.ts';
import { nodeNameOf, sourceArguments, sourceOf } from '../server-arguments.ts';
import { parseServerUrl, splitServers } from '../server-url.ts';
import type { Terminal } from '../terminal.ts';
import { UsageError } from '../usage.ts';
import {
  type ClusterRequest,
  type CreateRequest,
  type FleetAction,
  type FleetRequest,
  type HostPort,
  measures,
  type Task,
} from './requests.ts';

/** The row of a command that operates a running cluster. `nameOf` turns the URL of a node into HOST:PORT. */
interface FleetRow<A extends Arguments> extends Pick<Command<A>, 'summary' | 'arguments'> {
  readonly details: string;
  task(values: Values<A>, nameOf: (word: string) => string): Task;
}

const nodeCountMax = 100;

const fleetArguments = {
  ...sourceArguments,
  SERVER: sourceArguments.SERVER.with({ help: 'HOST:PORT of any member, several separated by commas, or --dir DIR' }),
  ...planOptions,
  timeout: seconds(planOptions.timeout.facts.help).default(60),
};

export const clusterCommands: readonly Command[] = [
  command({
    name: 'cluster create',
    summary: 'makes a cluster on this machine',
    details: `DIR must be empty or absent. With --sync-replication yes among the directives, a failover loses no
      acknowledged write.`,
    arguments: {
      nodes: integer('N', 1, nodeCountMax, 'how many primaries share the slots').default(3).with({ short: 'n' }),
      replicas: integer('N', 0, nodeCountMax - 1, 'replicas of each primary')
        .default(0)
        .with({ short: 'r' }),
      witness: flag('one more node, which votes and holds no data: one or two primaries need it to fail over'),
      ...createArguments,
      'bus-port': integer('PORT', 1, portMax, 'bus port of the first node').with({ fallback: 'its port + 10000' }),
    },
    read(values): CreateRequest {
      const { nodes: nodeCount, replicas: replicaCount, witness: hasWitness, 'base-port': basePort } = values;
      parseInteger('--replicas', String(replicaCount), 0, Math.floor(nodeCountMax / nodeCount) - 1);
      const baseBusPort = busPortOf(basePort, values['bus-port'], nodeCount * (1 + replicaCount) + Number(hasWitness));
      return { action: 'create', nodeCount, replicaCount, hasWitness, basePort, baseBusPort, ...localPlanOf(values) };
    },
    run,
  }),
  command({
    name: 'cluster stop',
    summary: 'stops the nodes of a directory, and keeps their files',
    arguments: dirArguments,
    read: (values) => ({ action: 'stop', dir: dirOf(values) }),
    run,
  }),
  command({
    name: 'cluster start',
    summary: 'starts the nodes of a directory that do not run',
    arguments: dirArguments,
    read: (values) => ({ action: 'start', dir: dirOf(values) }),
    run,
  }),
  command({
    name: 'cluster status',
    summary: 'shows slots, nodes, versions and load',
    details: 'The exit code is 0 only if the cluster is healthy.',
    arguments: {
      ...sourceArguments,
      shards: flag('show a line for each shard, however many there are'),
      json: flag('print all details as JSON'),
    },
    read: (values, environment) => ({
      action: 'status',
      ...sourceOf('status', values, environment),
      asJson: values.json,
      showsShards: values.shards,
    }),
    run,
  }),
  fleetCommand('add', {
    summary: 'joins empty nodes, as primaries or replicas',
    details: 'They must run with cluster-enabled yes. A new primary has no slots until "rebalance".',
    arguments: {
      NEW: text('NEW', 'HOST:PORT of a new primary').repeated(),
      replica: text('NEW', 'a new replica, for a primary that has fewest, on another host if possible').repeated(),
      of: text('NODE', 'their primary, as HOST:PORT or the beginning of its id').with({ needs: 'replica' }),
    },
    task({ NEW, replica, of }, nameOf) {
      if (NEW.length + replica.length === 0) throw new UsageError('add needs the new nodes: NEW, or --replica NEW');
      const addressOf = (word: string): HostPort => parseAddress(nameOf(word));
      return {
        action: 'add',
        primaries: NEW.map(addressOf),
        replicas: replica.map(addressOf),
        primaryName: of && nameOf(of),
      };
    },
  }),
  fleetCommand('remove', {
    summary: 'moves the slots of nodes away, and takes the nodes out',
    details: `Their replicas get other primaries. The nodes keep running, empty. A node without slots can be removed
      while it is down.`,
    arguments: {
      NODE: text('NODE', 'a node to remove, as HOST:PORT or the beginning of its id').repeated().required(),
    },
    task: ({ NODE }, nameOf) => ({ action: 'remove', names: NODE.map(nameOf) }),
  }),
  fleetCommand('rebalance', {
    summary: 'moves slots until the primaries are even',
    details: 'It also gives replicas to primaries on other hosts and in other zones.',
    arguments: {
      by: oneOf(measures, 'what to even out; load is the CPU time of commands').default('memory'),
      threshold: integer('PERCENT', 0, 100, 'leave primaries alone that are this close to their share').with({
        fallback: '2, or 10 for load',
      }),
      seconds: seconds('how long the load is measured').with({ fallback: '10' }),
    },
    task({ by: measure, threshold = measure === 'load' ? 10 : 2, seconds: sampleSeconds }) {
      if (sampleSeconds !== undefined && measure !== 'load') throw new UsageError('--seconds is for --by load');
      return { action: 'rebalance', measure, tolerance: threshold / 100, sampleMs: 1000 * (sampleSeconds ?? 10) };
    },
  }),
  fleetCommand('restart', {
    summary: 'restarts one node after the other',
    details: `Replicas come first. It stops each node, and waits until its supervisor has started it again and it has
      caught up. The nodes of --dir need no supervisor. A primary hands its slots to a replica, and takes them back.`,
    arguments: {
      'allow-downtime': flag('also restart primaries without a replica, whose slots are not served meanwhile'),
      'primaries-first': flag(
        'restart each primary without a failover, then its replicas: turns sync-replication on or off',
      ),
      'start-over': startOverOption,
      timeout: planOptions.timeout,
    },
    task({ 'allow-downtime': allowsDowntime, 'primaries-first': isPrimariesFirst, 'start-over': startsOver }) {
      if (isPrimariesFirst && !allowsDowntime)
        throw new UsageError(
          "--primaries-first needs --allow-downtime: a primary's slots are not served while it restarts",
        );
      return { action: 'restart', allowsDowntime, isPrimariesFirst, startsOver };
    },
  }),
  fleetCommand('backup', {
    summary: 'saves all keys and functions into a directory',
    details: 'It writes a snapshot of each primary, and a manifest with their checksums.',
    arguments: {
      BACKUP: path('BACKUP', 'the directory of the backup').required(),
      replace: flag('replace a backup in that directory, once the new one is complete'),
    },
    task({ BACKUP, replace }) {
      if (BACKUP === '-')
        throw new UsageError('backup needs a directory, and cannot use a pipe; write ./- for one of that name');
      return { action: 'backup', path: BACKUP, replaces: replace };
    },
  }),
  fleetCommand('restore', {
    summary: 'loads a backup into a cluster of any size',
    details: 'Without --keep or --replace the cluster must be empty. Of the settings it restores only users.',
    arguments: restoreArguments,
    task: restoreTaskOf,
  }),
];

async function run(request: ClusterRequest, terminal: Terminal): Promise<boolean> {
  return (await import('./cluster-command.ts')).runCluster(request, terminal);
}

/** Checks that both ranges of `count` ports exist and do not overlap. */
function busPortOf(basePort: number, given: number | undefined, count: number): number {
  const firstMax = portMax - count + 1;
  parseInteger('--base-port', String(basePort), 1, given === undefined ? firstMax - busPortOffset : firstMax);
  const busPort = parseInteger('--bus-port', String(given ?? basePort + busPortOffset), 1, firstMax);
  if (Math.abs(basePort - busPort) >= count) return busPort;
  throw new UsageError(`--base-port and --bus-port are less than ${count} apart: each node needs one of both`);
}

function fleetCommand<A extends Arguments>(action: FleetAction, row: FleetRow<A>): Command {
  return command<typeof fleetArguments, FleetRequest>({
    name: `cluster ${action}`,
    summary: row.summary,
    details: `${row.details} After an interruption, run it again.`,
    arguments: { ...fleetArguments, ...row.arguments },
    read(values, environment) {
      const [first, ...others] = values.SERVER === undefined ? [] : splitServers(values.SERVER);
      const { from, access } = sourceOf(action, { ...values, SERVER: first }, environment);
      const nameOf = (word: string): string => nodeNameOf(word, access);
      const further = others.map((word) => parseServerUrl(nameOf(word)).address);
      const task = row.task(values as Values<A>, nameOf);
      return { from: 'dir' in from ? from : { addresses: [from, ...further] }, access, task, ...planRequestOf(values) };
    },
    async run(request, terminal) {
      const { runFleetCommand } = await import('./fleet-command.ts');
      const signal = interruption('run the same command again to finish it');
      return await runFleetCommand(request, { terminal, environment: process.env, signal });
    },
  });
}
