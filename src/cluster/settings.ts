/** The configuration of a node that concerns its cluster. */
import type { AnnouncedAddress, ClientAddress } from './node-info.ts';

export interface ClusterSettings extends ClientAddress {
  readonly requireFullCoverage: boolean;
  readonly allowReadsWhenDown: boolean;
  readonly preferredEndpoint: 'ip' | 'hostname' | 'unknown-endpoint';
  /** What this node announces. If the ip is '', it learns it from other nodes. */
  readonly address: AnnouncedAddress;
  readonly humanName: string;
  /** How long a node may leave a ping unanswered. */
  readonly nodeTimeoutMs: number;
  /** The time between two pings of nodes chosen at random. */
  readonly pingIntervalMs: number;
  /** How long a forgotten node is kept from being taken in again. */
  readonly blacklistTtlMs: number;
  /** The percentage of the nodes that a ping tells about. */
  readonly gossipPercent: number;
  readonly allowReplicaMigration: boolean;
  /** The number of working replicas that a primary has to keep when one of them moves to another primary. */
  readonly migrationBarrier: number;
  readonly replicaNoFailover: boolean;
  /** How old a replica's data may be when it takes its primary's place, in node timeouts; 0 for any age. */
  readonly replicaValidityFactor: number;
  /** How often a primary tells its replicas that it is alive. */
  readonly replicaPingMs: number;
  readonly manualFailoverMs: number;
  readonly isWitness: boolean;
  /** Whether the bus speaks TLS. */
  readonly overTls: boolean;
  /** Whether to go on if nodes.conf cannot be written. Votes are withheld then. */
  readonly savesBestEffort: boolean;
}
