/** The servers that `tessera benchmark` compares: Tessera at each number of cores, and a peer, Redis or Valkey. */
import { spawnSync } from 'node:child_process';
import { usualCounts } from '../../config/thread-counts.ts';
import { plural } from '../amounts.ts';
import { CommandError } from '../usage.ts';
import type { Plan } from './plan.ts';

export interface Contestant {
  /** Such as `Redis 8.8.0, 4 cores`. */
  readonly name: string;
  readonly product: 'Tessera' | 'Redis' | 'Valkey';
  readonly cores: number;
  /** Whether the load generator runs on some of its cores. */
  readonly sharesCores: boolean;
  readonly command: readonly string[];
  readonly directives: Readonly<Record<string, string | number>>;
}

export interface Peer {
  readonly product: 'Redis' | 'Valkey';
  readonly version: string;
  readonly program: string;
}

/** A peer executes all commands on one thread, which this many I/O threads keep busy. */
const peerThreadsMax = 8;

/** Throws CommandError if the given program is no peer. */
export function findPeer(given: string | undefined): Peer | undefined {
  for (const program of given === undefined ? ['redis-server', 'valkey-server'] : [given]) {
    const { stdout } = spawnSync(program, ['--version'], { encoding: 'utf8', timeout: 10_000 });
    // In our image both names are Tessera. Valkey 7 calls itself "Server".
    const [, name, version] = /^(Redis server|Valkey server|Server) v=(\S+)/.exec(stdout ?? '') ?? [];
    if (version !== undefined) return { product: name === 'Redis server' ? 'Redis' : 'Valkey', version, program };
  }
  if (given !== undefined) throw new CommandError(`'${given}' is no redis-server or valkey-server that can be run`);
  return undefined;
}

export function contestantsOf({ coreCounts, unsharedCores }: Plan, peer: Peer | undefined): Contestant[] {
  const sized = (title: string, cores: number) => ({
    name: `${title}, ${plural(cores, 'core')}`,
    cores,
    sharesCores: cores > unsharedCores,
  });
  const ours = coreCounts.map((cores): Contestant => ({
    ...sized('Tessera', cores),
    product: 'Tessera',
    command: [process.execPath, ...process.execArgv, process.argv[1]!],
    // The defaults for few cores leave one to the clients. Threads that ended between turns would start cold again.
    directives: {
      cores,
      shards: Math.max(usualCounts(cores).shards, Math.min(cores, 4)),
      'io-threads': cores,
      'io-threads-always-active': 'yes',
      rehearsal: 'no',
    },
  }));
  if (peer === undefined) return ours;
  const major = Number.parseInt(peer.version, 10);
  const threadsMax = major < 6 ? 1 : Math.max(1, Math.min(peerThreadsMax, unsharedCores, coreCounts.at(-1)!));
  const peers = [...new Set([1, threadsMax])].map((cores): Contestant => ({
    ...sized(`${peer.product} ${peer.version}`, cores),
    product: peer.product,
    command: [peer.program],
    directives: cores === 1 ? {} : { 'io-threads': cores, ...(major < 8 && { 'io-threads-do-reads': 'yes' }) },
  }));
  return [...ours, ...peers];
}
