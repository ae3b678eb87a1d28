/** The help texts of `tessera cluster`, `tessera group` and `tessera backup`, and the errors that they end with. */
import { serverUsage } from './server-usage.ts';

/** The arguments make no sense. The message is shown with a hint at --help, and the exit code is 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';

  /** A word in quotes may be a URL in the wrong place, so its login is left out. */
  constructor(message: string, options?: ErrorOptions) {
    super(message.replace(/'(\w+:\/\/|(?=[^' ]*:)).*@/s, "'$1***@"), options);
  }
}

/** The command cannot do what was asked for. The message is shown as it is, and the exit code is 1. */
export class CommandError extends Error {
  override readonly name = 'CommandError';
}

/** Returns the message of an error that the user can act on, and the stack of any other, which is a bug. */
export function failureText(error: unknown): string {
  const isKnown = error instanceof CommandError || error instanceof UsageError || (error as NodeJS.ErrnoException).code !== undefined;
  return isKnown ? (error as Error).message : String((error as Error).stack);
}

export const clusterUsage = `Usage: tessera cluster create --dir DIR [--nodes 3] [--replicas 0] [--witness] [--base-port 7000]
                              [--shards N] [--tls …] [-- directives]
       tessera cluster status SERVER | --dir DIR
       tessera cluster stop --dir DIR
       tessera cluster start --dir DIR
       tessera cluster add | remove | rebalance | backup | restore | restart SERVER …

create   makes a cluster on this machine: a node on each port from the base port on, in DIR/<port>.
         The directives are for every node: -- --maxmemory 1gb --appendonly yes
         With --sync-replication yes among them, a failover loses no acknowledged write.
         --http-port P among them gives the first node P, and the others the next ports.
stop     stops the nodes of DIR; their files stay.
start    starts the nodes of DIR that do not run.
status   draws slots, nodes, versions, shards and load of a cluster. Exit code 0: it is healthy, 1: it is not.

For a cluster on any hosts; "tessera cluster add --help" and so on have the details:
add        joins empty nodes to it, as primaries or replicas.
remove     moves the slots of nodes to the others, and takes the nodes out.
rebalance  evens out memory or load, and puts replicas on other hosts than their primaries.
backup     saves all its keys into a directory.
restore    loads such a directory into a cluster of any size.
restart    restarts node after node, while clients are served.

Options of create:
  -d, --dir DIR        directory of the cluster; it must be empty, or not there yet
  -n, --nodes N        how many nodes share the slots, 1 to 100 (3)
  -r, --replicas N     how many replicas each of them has, which take its place when it fails (0)
      --witness        one more node, which votes and holds no data: one or two primaries need it to fail over
  -p, --base-port P    client port of the first node; the others have the next ones (7000)
      --bus-port P     bus port of the first node (its client port + 10000)
      --shards N       shards of each node (the cores of this machine, divided among the nodes)
      --tls            clients and nodes talk over TLS alone, with certificates that you have:
                       --tls-cert-file FILE --tls-key-file FILE --tls-ca-cert-file FILE

Options of status:
  -d, --dir DIR        a cluster made by create, also while none of its nodes runs
      --shards         a line for each shard, however many there are
      --json           everything it knows, for programs
  -s, --socket PATH    ask the node at this unix socket first

${serverUsage}
`;

export const groupUsage = `Usage: tessera group create --dir DIR [--members 3] [--witness] [--base-port 7000] [--shards N]
                            [--tls …] [-- directives]
       tessera group status SERVER | --dir DIR
       tessera group stop --dir DIR
       tessera group start --dir DIR
       tessera group add | remove SERVER MEMBER:PORT
       tessera group failover SERVER [MEMBER:PORT]
       tessera group diff SERVER [--json]
       tessera group apply SERVER [--prune] [--yes] [--json]
       tessera group backup | restore SERVER FILE
       tessera group restart SERVER

A group is one primary and its replicas, which elect a new primary and lose no acknowledged write.
SERVER is any of its members; --dir DIR or --socket PATH can stand in its place.

create    makes a group on this machine: a member on each port from the base port on, in DIR/<port>.
          The directives are for every member: -- --maxmemory 1gb --appendonly yes
          --http-port P among them gives the first member P, and the others the next ports.
stop      stops the members of DIR; their files stay.
start     starts the members of DIR that do not run.
status    draws who leads, who is in sync, and the lag. Exit code 0: it is healthy, 1: it is not.
add       makes a server a member. Start it first, with a --group that names all members and itself.
remove    takes a member out, also one that is gone.
failover  has the primary hand its role to the member, or to any that is in sync.
diff      compares each member's configuration files with what runs. Exit code 0: all that they name is in force.
apply     puts the users and the group's directives in that member's files in force now, also over CONFIG SET.
          --prune removes the users and resets the directives that the files do not name.
          It warns before it lets everybody or nobody in, and at a terminal asks first, unless --yes is given.
backup    saves all keys, functions, indexes, users and settings into an RDB file. - is standard output.
restore   loads an RDB file, or the directory of a cluster's backup, while the group serves clients.
          Files may be gzipped, and - is standard input.
restart   stops one member after the other, the primary last, and waits until its supervisor has started it again
          and it is in sync. The members of --dir need no supervisor. After an interruption, run it again.

Options of create:
  -d, --dir DIR        directory of the group; it must be empty, or not there yet
  -n, --members N      3 or 5 (3)
      --witness        the last member votes and holds no data
  -p, --base-port P    port of the first member; the others have the next ones (7000)
      --shards N       shards of each member (the cores of this machine, divided among the members)
      --tls            clients and members talk over TLS alone, with certificates that you have:
                       --tls-cert-file FILE --tls-key-file FILE --tls-ca-cert-file FILE

Options of backup, restore and restart:
      --replace        backup: replace FILE once the new one is complete; restore: overwrite keys that the group has too
      --keep           restore: leave keys that the group has too. Without one of these two the group has to be empty
      --settings MODE  restore: add the users and settings that the group lacks (add), overwrite its own too (replace), or skip
      --start-over     restart: also the members that an interrupted run has restarted
      --timeout N      restart: give up after waiting N seconds for a member (300)
      --dry-run        show the plan, and change nothing

Options of all that take SERVER:
      --json           for programs: status, backup, restore and restart

${serverUsage}
`;

export const backupUsage = `Usage: tessera backup SERVER FILE
       tessera backup --socket PATH FILE

Writes all keys of a node as they are at this moment into FILE, while the node serves its clients. FILE is only replaced once all is there and on
the disk. To restore it, start a node with it as dump.rdb in an empty data directory: a tessera, or a redis-server from 7.0 on.
With - as FILE the data goes to standard output, and is whole only if the exit code is 0.
For a node that has only a part of a cluster's keys it warns: "tessera cluster backup" saves them all.

  -s, --socket PATH    the node at this unix socket
      --node-only      do not warn that the node's cluster has other keys

${serverUsage}
`;
