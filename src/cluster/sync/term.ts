/** Has replication serve while the core has a tenure (leadership.ts), and lets it and slot migrations wait until a majority has stored what they need. */
import { nameInCopyId } from '../../replication/in-sync.ts';
import type { ClusterCore } from '../core/cluster-core.ts';
import { isPrimary } from '../node-info.ts';
import { myself } from '../state.ts';
import { printHolding, slotsNewSince } from './holding.ts';
import { rosterOf } from './register.ts';
import type { Roster } from './register.ts';
import type { SyncState, Tenure } from './sync-state.ts';

interface Waiter {
  readonly isMet: (committed: Roster) => boolean;
  readonly resolve: (isMet: boolean) => void;
}

export class Term {
  /** Whether replication serves clients. */
  isOpen = false;
  readonly #core: ClusterCore;
  readonly #sync: SyncState;
  readonly #onChange: () => void;
  #tenure: Tenure | undefined;
  #hasBegun = false;
  /** The newest committed roster that is on this node's own disk too. */
  #committed: Roster | undefined;
  #waiters: Waiter[] = [];

  /** `onChange` has the core take a step, and makes a new slot table. */
  constructor(core: ClusterCore, sync: SyncState, onChange: () => void) {
    this.#core = core;
    this.#sync = sync;
    this.#onChange = onChange;
  }

  /** The slots whose commands wait, since a replica that is elected now would not serve them as this node does. */
  get uncommittedSlots(): number[] {
    const { state } = this.#core;
    return isPrimary(myself(state)) ? slotsNewSince(state, this.isOpen ? this.#committed!.holding : '') : [];
  }

  /** The ids of the nodes that are in sync in this node's shard. The node itself is not among them if it has restarted since it was listed. */
  get inSyncIds(): string[] {
    const { state } = this.#core;
    const isAlive = (copyId: string): boolean => nameInCopyId(copyId) !== state.myId || copyId === this.#sync.port.copyId();
    return (this.#committed ?? rosterOf(state, state.myId))?.copies.filter(isAlive).map(nameInCopyId) ?? [];
  }

  /** The number of voters on which a failover of this primary rests. New ones count once they keep its roster. */
  get voterCount(): number {
    return Math.min(...this.#committed?.keepers.map((list) => list.length) ?? []);
  }

  /** Follows a step of the core. `isSaved`: the registers are on disk. Returns whether the slot table has to be made anew. */
  follow(isSaved: boolean): boolean {
    const { tenure } = this.#sync;
    const former = this.#committed;
    if (tenure !== this.#tenure) this.#reset(tenure);
    if (tenure?.committed !== undefined && isSaved) {
      const committed = this.#committed = tenure.committed;
      if (tenure.mayServe && !this.#hasBegun) void this.#begin(tenure);
      this.#waiters = this.#waiters.filter(({ isMet, resolve }) => !isMet(committed) || resolve(true));
    }
    return former?.holding !== this.#committed?.holding;
  }

  /**
   * Resolves when a majority has stored this node's slots as they are, and the in-sync replicas have all that was executed. Resolves with false if
   * the node does not serve as the primary.
   */
  async commit(): Promise<boolean> {
    const tenure = this.#tenure;
    const isStored = this.isOpen && await this.#when(({ holding, configEpoch }) => holding === printHolding(this.#core.state) && configEpoch === myself(this.#core.state).configEpoch);
    return isStored && await this.#sync.port.commit() && tenure === this.#tenure;
  }

  #reset(tenure: Tenure | undefined): void {
    this.#tenure = tenure;
    this.#committed = undefined;
    this.isOpen = this.#hasBegun = false;
    for (const { resolve } of this.#waiters.splice(0)) resolve(false);
  }

  async #begin(tenure: Tenure): Promise<void> {
    this.#hasBegun = true;
    const [myCopyId, ...inSync] = tenure.copies;
    const store = async (replicas: readonly string[]): Promise<boolean> => {
      if (tenure !== this.#tenure) return false;
      tenure.copies = [myCopyId!, ...replicas];
      this.#onChange();
      return tenure === this.#tenure && await this.#when(({ copies }) => copies.join() === tenure.copies.join());
    };
    // The role of the node has to be followed first.
    await Promise.resolve();
    const election = { origin: this.#sync.shardId, term: Number(tenure.epoch), mayLackWrites: tenure.epoch === this.#sync.takeOverEpoch };
    if (tenure !== this.#tenure || !await this.#sync.port.beginTerm(inSync, store, () => tenure === this.#tenure, election) || tenure !== this.#tenure) return;
    this.isOpen = true;
    this.#onChange();
  }

  #when(isMet: Waiter['isMet']): Promise<boolean> {
    return isMet(this.#committed!) ? Promise.resolve(true) : new Promise((resolve) => { this.#waiters.push({ isMet, resolve }); });
  }
}
