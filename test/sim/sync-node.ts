/**
 * A node of the simulation with synchronous replication. Rosters, elections, migrations and the set of replicas that a primary waits for are the real
 * ones; the stream is a history of writes. Whenever the node could answer a client, it is checked to have every write that was ever acknowledged.
 */
import type { SourceMessage } from '../../src/cluster/migration/message.ts';
import type { PrimaryPlace, ReplicationProgress } from '../../src/cluster/replication-port.ts';
import { SlotOpen, SlotOwner } from '../../src/cluster/slot-table.ts';
import { myself } from '../../src/cluster/state.ts';
import type { ClusterState } from '../../src/cluster/state.ts';
import { registerOf } from '../../src/cluster/sync/register.ts';
import type { SyncPort } from '../../src/cluster/sync/sync-state.ts';
import { InSync, copyIdOf } from '../../src/replication/in-sync.ts';
import { MovingNode, firstMoved } from './moving-node.ts';
import { chance } from './network.ts';
import { SimLink, hasWrite } from './sim-link.ts';
import type { Write } from './sim-link.ts';
import { fail } from './violation.ts';
import type { World } from './world.ts';

/** The slot whose key is moved by MIGRATE. */
export const keyedSlot = 200;
const leaseMs = 1000;

/** What clients have been told: the last write of each shard, and the values of the keys that move. */
interface Told {
  readonly writes: Map<string, Write>;
  readonly values: Record<number, number>;
}

const told = new WeakMap<World, Told>();

function toldIn(world: World): Told {
  return told.get(world) ?? told.set(world, { writes: new Map(), values: {} }).get(world)!;
}

/** The term of a primary. */
interface Term {
  readonly inSync: InSync;
  readonly store: (inSync: readonly string[]) => Promise<boolean>;
  stored: readonly string[];
  isStoring: boolean;
  /** What waits for the commit of an offset. */
  waiting: { readonly offset: number; readonly done: (isCommitted: boolean) => void }[];
}

class SyncLink extends SimLink {
  place: PrimaryPlace | undefined;
  isConnected = false;
  term: Term | undefined;

  override restart(): void {
    this.term = undefined;
    this.lead();
  }

  override follow(place: PrimaryPlace): void {
    this.lead();
    this.place = place;
  }

  override lead(): void {
    for (const { done } of this.term?.waiting ?? []) done(false);
    this.place = this.term = undefined;
    this.isConnected = false;
  }

  override progress(): ReplicationProgress {
    return { offset: this.last?.offset ?? 0, isConnected: this.isConnected, heardMs: 0 };
  }

  override tick(): void {}
}

export class SyncNode extends MovingNode implements SyncPort {
  declare readonly link: SyncLink;
  /** Whether MIGRATE has locked the key. */
  isLocked = false;
  promisedUntilMs = 0;
  #copyId = '';
  #lastState: ClusterState | undefined;

  override makeLink(): SimLink {
    return new SyncLink(this);
  }

  /** n1 is a witness, which may be no member. */
  override get settings() {
    return { ...super.settings, isWitness: this.name === 'n1' };
  }

  get syncPort(): SyncPort | undefined {
    return this.settings.isWitness ? undefined : this;
  }

  override start(state?: ClusterState): void {
    this.promisedUntilMs = this.uptimeMs() + leaseMs;
    this.isLocked = false;
    super.start(state);
  }

  /** Loses the data now and then, provided that all agree on another copy that is in sync. */
  override crash(): void {
    if (!this.isUp) return;
    this.#lastState = this.state;
    const { shardId } = this.node.myself;
    const nodes = this.world.nodes as readonly SyncNode[];
    const stateOf = (node: SyncNode): ClusterState => (node.isUp ? node.state : node.#lastState!);
    const rosters = nodes.flatMap((node) => registerOf(stateOf(node), shardId).roster ?? []);
    const isSpare = rosters.length > 0 && nodes.some((node) => node !== this && myself(stateOf(node)).shardId === shardId && rosters.every(({ copies }) => copies.includes(node.#copyId)));
    super.crash();
    if (isSpare && chance(this.random, 0.5)) this.loseData();
  }

  loseData(): void {
    this.world.trace?.(`${this.name} loses its data`);
    this.link.last = undefined;
    this.#copyId = '';
  }

  override tick(): void {
    super.tick();
    if (!this.isUp || this.syncPort === undefined) return;
    this.restore();
    if (this.isUp && this.link.place !== undefined) this.#hear(this.link.place);
    else if (this.isUp && this.link.term !== undefined) this.#lead(this.link.term);
  }

  override slotKeyCount(slot = 0): number {
    return Math.sign(this.link.valueIn(slot));
  }

  override perform(output: Parameters<MovingNode['perform']>[0]): void {
    super.perform(output);
    if (output.do === 'drop-slots' && output.slots.includes(keyedSlot)) this.link.write({ [keyedSlot]: 0 });
  }

  override whenCommitted(kind: SourceMessage['kind'], act: () => void): void {
    const { life } = this;
    if (!['sync', 'take', 'outcome', 'done'].includes(kind)) act();
    else void this.node.term!.commit().then((isCommitted) => isCommitted && life === this.life && this.run(act));
  }

  // SyncPort.

  copyId(): string {
    if (this.#copyId === '') this.#copyId = copyIdOf(this.lastId || this.node.state.myId, this.random.uint32().toString(16));
    return this.#copyId;
  }

  files(): ReturnType<SyncPort['files']> {
    return { isFromLog: false };
  }

  isPromised(): boolean {
    return this.uptimeMs() < this.promisedUntilMs;
  }

  async beginTerm(inSync: readonly string[], store: Term['store']): Promise<boolean> {
    if (this.isUp) this.link.term = { inSync: new InSync(inSync), store, stored: inSync, isStoring: false, waiting: [] };
    return this.isUp;
  }

  commit(): Promise<boolean> {
    const { term, last } = this.link;
    return new Promise((done) => (term === undefined ? done(false) : term.waiting.push({ offset: last?.offset ?? 0, done })));
  }

  /** Whether clients get answers about the key of a slot here. One that has left by MIGRATE is asked for at the target. */
  serves(slot: number): boolean {
    if (!this.#hasLease()) return false;
    const situation = this.node.table.situations[slot];
    if (situation === SlotOpen.migrating) return this.link.valueIn(slot) > 0;
    return situation === 0 || (situation === (SlotOwner.other | SlotOpen.importing) && (this.world.running as SyncNode[]).some((node) => node.#sendsTo(this, slot)));
  }

  #sendsTo(target: SyncNode, slot: number): boolean {
    const { term, last } = this.link;
    return this.#hasLease() && this.node.table.situations[slot] === SlotOpen.migrating && this.state.migratingTo.get(slot) === target.lastId &&
      this.#committed(term!)?.values[slot] === 0 && last?.values[slot] === 0;
  }

  #hasLease(): boolean {
    return this.link.term !== undefined && this.uptimeMs() < this.link.term.inSync.leaseUntilMs;
  }

  #committed({ inSync }: Term): Write | undefined {
    let write = this.link.last;
    while (write !== undefined && write.offset > inSync.commitOffset) write = write.before;
    return write;
  }

  #hear({ ip }: PrimaryPlace): void {
    const { network, nodes } = this.world;
    const primary = nodes.find((node) => node.ip === ip) as SyncNode;
    const { term, last } = primary.link;
    this.link.isConnected = primary.isUp && term !== undefined && !network.isCut(primary, this) && !network.isCut(this, primary);
    if (!this.link.isConnected || chance(this.random, 0.3)) return;
    if (this.link.last !== undefined && !hasWrite(last, this.link.last)) this.#copyId = '';
    this.link.last = last;
    this.promisedUntilMs = this.uptimeMs() + leaseMs;
    const [{ inSync }, copyId, offset] = [term!, this.copyId(), last?.offset ?? 0];
    inSync.giveUp(this.lastId, copyId);
    inSync.join(copyId, offset);
    inSync.renewLease(copyId, this.promisedUntilMs);
    inSync.acknowledge(copyId, offset);
  }

  #lead(term: Term): void {
    term.inSync.tick();
    this.#store(term);
    if (!this.isUp || !this.#hasLease()) return;
    const { commitOffset } = term.inSync;
    term.waiting = term.waiting.filter(({ offset, done }) => offset > commitOffset || done(true));
    if (!this.node.table.health.up) return;
    const { writes, values } = toldIn(this.world);
    const { shardId } = this.node.myself;
    const [acknowledged, committed] = [writes.get(shardId), this.#committed(term)];
    if (acknowledged !== undefined && !hasWrite(this.link.last, acknowledged)) fail('acknowledged', `${this.name} answers without the write at offset ${acknowledged.offset}`);
    if (committed !== undefined && committed.offset > (acknowledged?.offset ?? 0)) writes.set(shardId, committed);
    const changes: Record<number, number> = {};
    for (const slot of [firstMoved, keyedSlot].filter((each) => this.serves(each))) {
      const value = this.link.valueIn(slot);
      if (value < (values[slot] ?? 1)) fail('acknowledged', `${this.name} answers with ${value} in slot ${slot}, where ${values[slot]} was acknowledged`);
      values[slot] = Math.max(values[slot] ?? 1, Math.min(value, committed?.values[slot] ?? 0));
      if (!(slot === keyedSlot ? this.isLocked : this.exporting?.isHandingOver === true)) changes[slot] = value + 1;
    }
    if (this.pausedUntilMs < this.now() && chance(this.random, 0.6)) this.link.write(changes);
  }

  #store(term: Term): void {
    const { list, leaving } = term.inSync;
    if (term.isStoring || (leaving.length === 0 && list.length === term.stored.length)) return;
    term.isStoring = true;
    const store = async (): Promise<void> => {
      if (!await this.store(term, list)) return;
      Object.assign(term, { stored: list, isStoring: false });
      term.inSync.forget(leaving);
    };
    this.step(() => void store());
  }

  store(term: Term, list: readonly string[]): Promise<boolean> {
    return term.store(list);
  }
}
