/** Nodes with synchronous replication that lack one safety rule each. A cluster of them has to lose an acknowledged write. */
import type { BusMessage, ModuleMessage } from '../../src/cluster/bus/message.ts';
import type { SourceMessage } from '../../src/cluster/migration/message.ts';
import { isReplica } from '../../src/cluster/node-info.ts';
import { encode, parseStatement } from '../../src/cluster/sync/register.ts';
import type { Roster } from '../../src/cluster/sync/register.ts';
import { SyncNode } from './sync-node.ts';
import type { Variant } from './variants.ts';

/** Changes the roster of its own shard in what a replica hears. */
function hearing(change: (roster: Roster, node: SyncNode) => Partial<Roster>): typeof SyncNode {
  return class extends SyncNode {
    override receive(link: number, message: BusMessage): void {
      const { myself } = this.node;
      const statement = message.kind === 'module' && isReplica(myself) ? parseStatement(message.payload) : undefined;
      const roster = statement?.shardId === myself.shardId ? statement.register.roster : undefined;
      if (roster === undefined) return super.receive(link, message);
      const register = { ...statement!.register, roster: { ...roster, ...change(roster, this) } };
      return super.receive(link, { ...message as ModuleMessage, payload: encode({ ...statement!, register }) });
    }
  };
}

/** Stops waiting for a replica before a majority has stored that. */
class DropsReplicasAlone extends SyncNode {
  override async store(...request: Parameters<SyncNode['store']>): Promise<boolean> {
    void super.store(...request);
    return true;
  }
}

class KeepsItsCopyId extends SyncNode {
  override loseData(): void {
    this.link.last = undefined;
  }
}

class BreaksItsPromise extends SyncNode {
  override isPromised(): boolean {
    return false;
  }
}

class ForgetsItsRegisters extends SyncNode {
  override read(text: string): string {
    return text.replaceAll(/ (register-\w+|checksum) \w+/g, '');
  }
}

/** Takes slots whose keys its replicas may lack. */
class TakesSlotsEarly extends SyncNode {
  override whenCommitted(kind: SourceMessage['kind'], act: () => void): void {
    if (kind === 'sync') act();
    else super.whenCommitted(kind, act);
  }
}

/** Tells of a grant that its successor may not know of. */
class GrantsEarly extends SyncNode {
  override whenCommitted(kind: SourceMessage['kind'], act: () => void): void {
    if (kind === 'take' && this.exporting?.state === 'granted') act();
    else super.whenCommitted(kind, act);
  }
}

const withoutWords = (pattern: RegExp): typeof SyncNode => hearing(({ holding }) => ({ holding: holding.split(' ').filter((word) => !pattern.test(word)).join(' ') }));

const broken: readonly [name: string, nodeClass: typeof SyncNode, shownBy: number][] = [
  ['stands out of sync', hearing(({ copies }, node) => ({ copies: [...new Set([...copies, node.copyId()])] })), 12],
  ['asks no keepers', hearing((_, node) => ({ keepers: [[node.lastId]] })), 6],
  ['drops replicas alone', DropsReplicasAlone, 6],
  ['keeps its copy id', KeepsItsCopyId, 2],
  ['breaks its promise', BreaksItsPromise, 72],
  ['forgets its registers', ForgetsItsRegisters, 52],
  ['takes slots early', TakesSlotsEarly, 143],
  ['grants early', GrantsEarly, 70],
  ['inherits no migrations', withoutWords(/=/), 75],
  ['inherits no marks', withoutWords(/[<>]/), 24],
];

export const syncVariants: readonly Variant[] = broken.map(([name, nodeClass, shownBy]) => ({ name, invariant: 'acknowledged', nodeClass, shownBy }));
