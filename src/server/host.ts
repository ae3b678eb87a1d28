/**
 * What the parts of the running node use of each other. The server is made of them, and they reach each other only through this
 * interface.
 */
import type { OneAtATime } from '../base/one-at-a-time.ts';
import type { ReplicationPort } from '../cluster/replication-port.ts';
import type { SlotTable } from '../cluster/slot-table.ts';
import type { LogFiles, Node, SlotStatistics } from '../commands/call/node.ts';
import type { Saves } from '../commands/call/saves.ts';
import type { Door } from '../door/door.ts';
import type { ShardPool } from '../door/shards/shard-pool.ts';
import type { LogControl } from '../effects/log-control.ts';
import type { LoadedDump } from '../persistence/load-dump.ts';
import type { RecoveryPlan } from '../persistence/recovery-plan.ts';
import type { OrderAnswer, ShardOrder } from '../shard/shard-orders.ts';
import type { AllDoors } from './doors/door-node.ts';
import type { NodeKeySurveys } from './observe/key-surveys.ts';
import type { Copy } from './replication/copy.ts';
import type { StreamSource } from './replication/stream-source.ts';
import type { DiskMonitor } from './persistence/disk-monitor.ts';
import type { LoadWatch } from './persistence/load-watch.ts';
import type { Wire } from '../socket/wire/wire.ts';
import type { Snapshots } from './persistence/snapshots.ts';
import type { StuckShards } from './threads/stuck-shards.ts';
import type { Workers } from './threads/workers.ts';

export interface Host extends Node {
  readonly pool: ShardPool;
  readonly door: Door;
  readonly doors: AllDoors;
  readonly workers: Workers;
  readonly logControl: LogControl;
  /** Undefined where Node serves the sockets. */
  readonly wire: Wire | undefined;
  readonly disk: DiskMonitor;
  readonly stuckShards: StuckShards;
  /** When the certificates in use expire, by their kind. */
  readonly certificateEnds: Map<string, number>;
  readonly keySurveys: NodeKeySurveys;
  readonly replication: Node['replication'] & StreamSource & {
    readonly port: ReplicationPort;
    readonly sync: { readonly copy: Pick<Copy, 'keepAtEnd' | 'lastFacts'> };
  };
  /** The hidden databases of the shards, in which data is loaded or kept. */
  readonly hiddenDatabases: OneAtATime;
  /** `dump` has what was taken from dump.rdb at the start. */
  readonly persistence: LogFiles & Readonly<{ snapshots: Snapshots; watch: LoadWatch; dump: LoadedDump | undefined; hasDroppedData: boolean }> &
    Readonly<{ isOn: boolean; fileChanges: OneAtATime; compaction: { end(): Promise<void> } }> &
    { plan(): Promise<RecoveryPlan>; readonly saves: Saves };
  /**
   * `act` has to be called by the time `atMs`. If the process was stopped for a while and is late, that happens before another
   * command is looked at.
   */
  readonly due: { atMs: number; act: () => void };
  readonly slotStatistics: SlotStatistics & { follow(table: SlotTable): void };

  /** `removed` resolves when the keys of all slots are removed that have been lost so far. */
  readonly lostSlots: { readonly removed: Promise<unknown>; remove(slots: readonly number[]): Promise<void> };
  /** Makes each shard carry out an order, all at the same place among the commands. Resolves with all answers. */
  order(make: (shard: number) => ShardOrder): Promise<OrderAnswer[]>;
  /** Ends the waits of all blocked clients with an error. */
  stopWaits(error: string): void;
  /** Connections accepted since the start or the last CONFIG RESETSTAT. */
  connectionsReceived: number;
  /** Ends the process after a defect of ours. */
  onFault(error: unknown): void;
}
