/** The help texts of the commands that operate a running cluster. */
import { serverUsage } from '../server-usage.ts';
import type { FleetAction } from './fleet-arguments.ts';

const own: Readonly<Record<FleetAction, string>> = {
  add: `CLUSTER [NEW…] [--replica NEW]… [--of NODE]

Joins nodes that run with cluster-enabled yes and have no keys. NEW is HOST:PORT. A new primary has no slots until "rebalance".

      --replica NEW    this node becomes a replica: of a primary that has fewest, on another host if there is one
      --of NODE        the primary for these replicas: HOST:PORT, or the beginning of its id`,
  remove: `CLUSTER NODE…

Moves the slots of the nodes to the other primaries, gives their replicas other primaries, and takes them out of the cluster. They go
on running, empty. NODE is HOST:PORT, or the beginning of an id. A node without slots can be removed while it is down.
`,
  rebalance: `CLUSTER [--by memory|load|keys|slots]

Moves slots until the primaries are even, and gives replicas to primaries on other hosts and in other zones.

      --by WHAT        memory (the default), load (CPU time of commands), keys or slots
      --threshold N    leave primaries alone that are within N percent of their share (2; 10 for load)
      --seconds N      how long the load is measured (10)`,
  backup: `CLUSTER BACKUP [--replace]

Saves all keys and functions into the directory BACKUP: a snapshot of each primary, and a manifest with their checksums.

      --replace        replace a backup that is in the directory, once the new one is complete`,
  restore: `CLUSTER BACKUP [--keep | --replace]

Loads a backup into an empty cluster with any number of nodes. BACKUP is a directory of "tessera cluster backup", or one RDB file.
Files may be gzipped, and - is standard input.

      --keep           the cluster may have keys; where the backup has the same key or search index, the cluster's stays
      --replace        the cluster may have keys; where the backup has the same key or search index, the backup's replaces it
      --settings MODE  add the users that nodes lack (add), overwrite theirs too (replace), or skip`,
  restart: `CLUSTER [--allow-downtime [--primaries-first]] [--start-over]

Stops one node after the other, replicas first, and waits until its supervisor has started it again and it has caught up. A primary
hands its slots to a replica before, and takes them back afterwards. The nodes of --dir need no supervisor.

      --allow-downtime   also restart primaries without a replica, whose slots are not served meanwhile
      --primaries-first  restart each primary without a failover, and then its replicas: turns sync-replication on or off
      --start-over       restart all nodes, also those that an interrupted run has restarted`,
};

export function fleetUsage(action: FleetAction): string {
  return `Usage: tessera cluster ${action} ${own[action]}
      --dry-run        show the plan, and change nothing
      --json           print plan and result as JSON; progress goes to standard error
      --timeout N      give up after waiting N seconds for a node (${action === 'restart' ? 300 : 60})

${serverUsage}

CLUSTER is a SERVER, several with commas between them, or --dir DIR for a cluster made by create.
After an interruption, run the same command again. Exit code 0: done and checked, 1: not done, 2: wrong arguments.`;
}
