/**
 * The link to a primary as the cluster sees it, over data that is nothing but a history of writes. A replica has the
 * primary's whole history as of some moment: writes come in order, and where histories part, the primary's is taken.
 */
import type { PrimaryPlace, ReplicationPort, ReplicationProgress } from '../../src/cluster/replication-port.ts';
import { isPrimary } from '../../src/cluster/node-info.ts';
import { myself } from '../../src/cluster/state.ts';
import { chance } from './network.ts';
import type { SimNode } from './sim-node.ts';

/** A write in a history. Histories share their beginnings, so a write never changes but for being acknowledged. */
export interface Write {
  readonly before: Write | undefined;
  /** The offset behind the write. */
  readonly offset: number;
  /** Whether a client has heard that a replica has the write. */
  isAcknowledged: boolean;
  /** The values of keys that move, by their slots (moving-node.ts, sync-node.ts); 0 for a key that is not here. */
  readonly values: Readonly<Record<number, number>>;
}

const writeBytes = 10;
const writeChance = 0.6;
/** The chance that a replica hears of what is new within a tick. */
const hearChance = 0.4;

export class SimLink implements ReplicationPort {
  /** The last write of this node's history, which a crash leaves. */
  last: Write | undefined;
  readonly #node: SimNode;
  #place: PrimaryPlace | undefined;
  #isConnected = false;
  #heardMs = 0;
  /** The shard of the primary that the node has heard from since it started; empty if there is none. */
  heardShard = '';

  constructor(node: SimNode) {
    this.#node = node;
  }

  /** Begins a process that has the data and follows nobody. */
  restart(): void {
    this.#place = undefined;
    this.#isConnected = false;
    this.#heardMs = 0;
    this.heardShard = '';
  }

  follow(place: PrimaryPlace): void {
    this.#place = place;
    this.#isConnected = false;
  }

  lead(): void {
    this.#place = undefined;
    this.#isConnected = false;
  }

  progress(): ReplicationProgress {
    return { offset: this.last?.offset ?? 0, isConnected: this.#isConnected, heardMs: this.#heardMs };
  }

  async settle(): Promise<void> {}

  /** Whether the node is connected to the primary at an address. */
  isFollowing(ip: string): boolean {
    return this.#isConnected && this.#place?.ip === ip;
  }

  /** Lets clients write if the node is a primary that serves, or lets a replica hear of its primary's writes. */
  tick(): void {
    const { random } = this.#node;
    if (this.#place !== undefined) this.#hear(this.#place);
    else if (this.#node.takesWrites && chance(random, writeChance)) this.write();
  }

  /** Adds a write, which may change keys that move. */
  write(values: Write['values'] = {}): void {
    this.last = { before: this.last, offset: (this.last?.offset ?? 0) + writeBytes, isAcknowledged: false, values: { ...this.last?.values, ...values } };
  }

  valueIn(slot: number): number {
    return this.last?.values[slot] ?? 0;
  }

  #hear({ ip }: PrimaryPlace): void {
    const { network, nodes } = this.#node.world;
    const primary = nodes.find((node) => node.ip === ip)!;
    this.#isConnected = primary.isUp && !network.isCut(primary, this.#node) && !network.isCut(this.#node, primary);
    if (!this.#isConnected || !chance(this.#node.random, hearChance)) return;
    this.#heardMs = this.#node.now();
    this.heardShard = myself(primary.state).shardId;
    const former = this.last;
    this.last = primary.link.last;
    if (!isPrimary(myself(primary.state))) return;
    if (this.last !== undefined && this.last !== former) this.#node.world.acknowledged.push({ shardId: this.heardShard, write: this.last });
    for (let write = this.last; write !== undefined && write !== former && !write.isAcknowledged; write = write.before) write.isAcknowledged = true;
  }
}

export function hasWrite(last: Write | undefined, wanted: Write): boolean {
  for (let write = last; write !== undefined && write.offset >= wanted.offset; write = write.before) if (write === wanted) return true;
  return false;
}

/** The newest write in a history that was acknowledged. */
export function lastAcknowledged(last: Write | undefined): Write | undefined {
  let write = last;
  while (write !== undefined && !write.isAcknowledged) write = write.before;
  return write;
}
