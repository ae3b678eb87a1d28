/** Nodes that are broken on purpose, one way each, and the invariant that must fail when a cluster is made of them. */
import type { BusMessage, MessageHeader } from '../../src/cluster/bus/message.ts';
import type { Output } from '../../src/cluster/core/output.ts';
import { NodeFlag, hasFailed, isPrimary } from '../../src/cluster/node-info.ts';
import type { ClusterSettings } from '../../src/cluster/settings.ts';
import { hasSlot, sameSlots } from '../../src/cluster/slot-bitmap.ts';
import { SlotOwners } from '../../src/cluster/slot-owners.ts';
import { myself, nodeOf, withNode } from '../../src/cluster/state.ts';
import { SimNode } from './sim-node.ts';
import type { Invariant } from './violation.ts';
import type { NodeClass } from './world.ts';

export interface Variant {
  readonly name: string;
  readonly invariant: Invariant;
  readonly nodeClass: NodeClass;
  /** A seed at which the search for the failure begins, where only few seeds show it. */
  readonly shownBy?: number;
}

class ForgetsItsVote extends SimNode {
  override read(text: string): string {
    return text.replace(/lastVoteEpoch \d+/, 'lastVoteEpoch 0');
  }
}

class ForgetsTheEpoch extends SimNode {
  override read(text: string): string {
    return text.replace(/currentEpoch \d+/, 'currentEpoch 0');
  }
}

class VotesTwice extends SimNode {
  #header: MessageHeader | undefined;

  override send(link: number, message: BusMessage): void {
    this.#header = message.header ?? this.#header;
    super.send(link, message);
  }

  override receive(link: number, message: BusMessage): void {
    super.receive(link, message);
    if (message.kind !== 'auth-req' || !this.isUp) return;
    const me = myself(this.state);
    const back = this.world.network.outbound(this).find(({ to }) => to.lastId === message.header.sender);
    if (back === undefined || !isPrimary(me) || !this.state.owners.owns(me.id) || this.#header === undefined) return;
    this.send(back.link, { kind: 'auth-ack', header: { ...this.#header, currentEpoch: this.state.currentEpoch } });
  }
}

/** Says first, and writes down at the next tick. */
class SavesLate extends SimNode {
  #unsaved = '';

  override write(text: string): void {
    if (this.written === '') super.write(text);
    else this.#unsaved = text;
  }

  override tick(): void {
    if (this.#unsaved !== '') super.write(this.#unsaved);
    this.#unsaved = '';
    this.sync();
    super.tick();
  }
}

/** Writes everything down, and leaves it to the system when that is on the disk. */
class SyncsOnlyOnce extends SimNode {
  override sync(): void {
    if (this.synced === '') super.sync();
  }
}

/** Does not see that another primary has its config epoch. */
class IgnoresCollisions extends SimNode {
  override receive(link: number, message: BusMessage): void {
    const { header } = message;
    const collides = header !== undefined && header.configEpoch > 0n && header.primaryId === '' && header.configEpoch === myself(this.state).configEpoch;
    super.receive(link, collides ? { ...message, header: { ...header, configEpoch: header.configEpoch - 1n } } as BusMessage : message);
  }
}

/** Takes its own suspicion for the cluster's. */
class FailsAlone extends SimNode {
  override tick(): void {
    super.tick();
    if (!this.isUp) return;
    const suspect = [...this.state.nodes.values()].find(({ flags }) => (flags & NodeFlag.maybeFailed) !== 0);
    if (suspect === undefined) return;
    const flags = (suspect.flags & ~NodeFlag.maybeFailed) | NodeFlag.failed;
    this.command('nothing, but is sure', (node) => node.adopt(withNode(node.state, suspect.id, { flags })));
  }
}

/** Does not hear the answers of who has failed. */
class NeverForgives extends SimNode {
  override receive(link: number, message: BusMessage): void {
    const sender = this.state.nodes.get(message.header?.sender ?? '');
    if (message.kind === 'pong' && sender !== undefined && hasFailed(sender)) return;
    super.receive(link, message);
  }
}

class TellsNoUpdates extends SimNode {
  override perform(output: Output): void {
    if (output.do !== 'send' || output.message.kind !== 'update') super.perform(output);
  }
}

/** Takes one vote for the vote of every primary. */
class WinsWithOneVote extends SimNode {
  override receive(link: number, message: BusMessage): void {
    super.receive(link, message);
    if (message.kind !== 'auth-ack') return;
    for (const { id, configEpoch, primaryId } of this.isUp ? this.state.nodes.values() : []) {
      if (primaryId === '' && id !== this.lastId && this.isUp) super.receive(link, { ...message, header: { ...message.header, sender: id, configEpoch } });
    }
  }
}

/** Takes its primary's slots under that one's epoch, in place of the one that it has won. */
class KeepsThePrimarysEpoch extends SimNode {
  override step(run: () => void): boolean {
    return super.step(() => {
      const former = this.state;
      run();
      const { id, primaryId } = myself(former);
      if (primaryId === '' || this.state.myId !== id || !isPrimary(myself(this.state))) return;
      this.node.adopt(withNode(this.state, id, { configEpoch: nodeOf(former, primaryId).configEpoch }));
    });
  }
}

/** Does not know how much data others have. */
class StandsAtOnce extends SimNode {
  override receive(link: number, message: BusMessage): void {
    super.receive(link, message.header === undefined ? message : { ...message, header: { ...message.header, replicationOffset: 0n } } as BusMessage);
  }
}

/** Follows nobody: its data is as old as its role. */
class LosesItsData extends SimNode {
  override read(text: string): string {
    this.link.last = undefined;
    return text;
  }
}

/** Gives slots to who claims them last, under whichever epoch. */
class BelievesOldClaims extends SimNode {
  #claim: MessageHeader | undefined;

  override receive(link: number, message: BusMessage): void {
    this.#claim = message.kind === 'ping' && message.header.primaryId === '' ? message.header : undefined;
    super.receive(link, message);
    this.#claim = undefined;
  }

  override step(run: () => void): boolean {
    return super.step(() => {
      run();
      if (this.#claim !== undefined && this.state.nodes.has(this.#claim.sender)) this.#believe(this.#claim);
    });
  }

  #believe({ sender, slots }: MessageHeader): void {
    const { owners, myId } = this.state;
    const isTaken = (owner: string, slot: number): boolean => owner !== '' && owner !== myId && hasSlot(slots, slot);
    if (!sameSlots(owners.slotsOf(sender), slots)) this.node.adopt({ ...this.state, owners: SlotOwners.of([...owners].map((owner, slot) => (isTaken(owner, slot) ? sender : owner))) });
  }
}

/** Forgets nodes, and takes them in again as soon as somebody tells of them. */
class ForgetsInVain extends SimNode {
  override get settings(): ClusterSettings {
    return { ...super.settings, blacklistTtlMs: -1 };
  }
}

export const variants: readonly Variant[] = [
  { name: 'forgets its vote', invariant: 'epochs', nodeClass: ForgetsItsVote },
  { name: 'forgets the epoch', invariant: 'epochs', nodeClass: ForgetsTheEpoch },
  { name: 'votes twice', invariant: 'vote once', nodeClass: VotesTwice },
  { name: 'saves late', invariant: 'vote on disk', nodeClass: SavesLate },
  { name: 'syncs only once', invariant: 'epochs', nodeClass: SyncsOnlyOnce },
  { name: 'ignores collisions', invariant: 'convergence', nodeClass: IgnoresCollisions },
  { name: "keeps the primary's epoch", invariant: 'one owner', nodeClass: KeepsThePrimarysEpoch },
  { name: 'believes old claims', invariant: 'one owner', nodeClass: BelievesOldClaims },
  { name: 'fails alone', invariant: 'failed', nodeClass: FailsAlone },
  { name: 'never forgives', invariant: 'convergence', nodeClass: NeverForgives },
  { name: 'forgets in vain', invariant: 'convergence', nodeClass: ForgetsInVain, shownBy: 39 },
  { name: 'tells no updates', invariant: 'convergence', nodeClass: TellsNoUpdates, shownBy: 61 },
  { name: 'stands at once', invariant: 'best copy', nodeClass: StandsAtOnce, shownBy: 186 },
  { name: 'loses its data', invariant: 'acknowledged', nodeClass: LosesItsData },
  { name: 'wins with one vote', invariant: 'majority', nodeClass: WinsWithOneVote },
];

export function variantNamed(name: string, among: readonly Variant[]): Variant {
  const variant = among.find((each) => each.name === name);
  if (variant === undefined) throw new Error(`there is no variant ${name}; there are ${among.map((each) => each.name).join(', ')}`);
  return variant;
}
