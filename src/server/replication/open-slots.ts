/**
 * Tells the replicas of a cluster's primary which slots it moves key by key, so that its successor goes on with them
 * (cluster/core/open-slots.ts). Like a Valkey, it puts CLUSTER SETSLOT into the stream, ahead of the keys that then
 * move. A Redis takes that for an error, so nothing is told while all replicas are Redis.
 */
import { findLaggingReplica } from '../../cluster/migration/replicas.ts';
import { type ClusterState, replicasOf } from '../../cluster/state.ts';
import type { Replication, SlotMarks } from '../../commands/call/replication.ts';
import { encodeWords } from '../../protocol/encode-request.ts';
import type { History } from '../../replication/history.ts';
import type { Host } from '../host.ts';
import { awaitReplicas } from './await-replicas.ts';
import type { Feed } from './feed.ts';

type Marks = Pick<ClusterState, 'migratingTo' | 'importingFrom'>;

export interface OpenSlotsParts {
  readonly host: Pick<Host, 'clock' | 'cluster'>;
  readonly feed: Feed;
  readonly history: History;
  readonly replication: Replication;
  /** Whether the node leads and has a stream. */
  readonly isLeading: () => boolean;
}

const noMarks: Marks = { migratingTo: new Map(), importingFrom: new Map() };
/** SETSLOT waits this long for replicas, as in Valkey. It then succeeds without them, as in Redis. */
const waitMs = 2000;

export class OpenSlots implements SlotMarks {
  readonly #parts: OpenSlotsParts;
  #isFollowingTable = false;
  /** The marks according to the stream. */
  #told = noMarks;
  /** Whether the marks may have changed, and whether those that have not are to be told too. */
  #isDue = false;
  #repeats = false;
  /** The end of the last SETSLOT in the stream. */
  #toldOffset = 0;
  /** The offset that was last waited for in vain. A replica that is still behind it delays no further SETSLOT. */
  #missedOffset = -1;

  constructor(parts: OpenSlotsParts) {
    this.#parts = parts;
  }

  /** Called when a replica begins to get the stream. It may have restarted, or followed another primary. */
  repeat(): void {
    const { cluster } = this.#parts.host;
    if (cluster === undefined || cluster.term !== undefined) return;
    if (!this.#isFollowingTable) cluster.onChange(() => this.#follow());
    this.#isFollowingTable = this.#repeats = true;
    this.#follow();
  }

  /** Tells what is due, if the stream takes it now. */
  pump(): void {
    if (!this.#isDue || !this.#parts.feed.mayAdd()) return;
    this.#isDue = false;
    const { state } = this.#parts.host.cluster!;
    if (!this.#parts.isLeading()) [this.#told, this.#toldOffset, this.#missedOffset] = [noMarks, 0, -1];
    if (!this.#hasListeners()) return;
    const commands = changesSince(this.#told, state, this.#repeats);
    this.#told = { migratingTo: state.migratingTo, importingFrom: state.importingFrom };
    this.#repeats = false;
    for (const words of commands) this.#tell(words);
  }

  async announceTaking(slot: number): Promise<void> {
    if (!this.#hasListeners()) return;
    await this.#parts.replication.settle();
    const { myId, importingFrom } = this.#parts.host.cluster!.state;
    if (!importingFrom.has(slot) || !this.#hasListeners() || !this.#parts.feed.mayAdd()) return;
    this.#tell([`${slot}`, 'NODE', myId]);
    await this.replicated();
  }

  async replicated(): Promise<void> {
    const { host, replication } = this.#parts;
    const endMs = host.clock.uptimeMs() + waitMs;
    const isAwaited = (): boolean => {
      if (!this.#hasListeners()) return false;
      const links = replication.replicaLinks();
      const timely = links.filter(({ offset }) => offset >= 0 && offset >= this.#missedOffset);
      const replicas = host.cluster!.electableReplicas(host.cluster!.state.myId);
      return this.#isDue || replicas.some((one) => findLaggingReplica([one], timely, this.#toldOffset)?.isConnected);
    };
    await awaitReplicas(replication, () => !isAwaited() || host.clock.uptimeMs() >= endMs);
    if (isAwaited()) this.#missedOffset = this.#toldOffset;
  }

  #follow(): void {
    this.#isDue = true;
    this.pump();
  }

  #hasListeners(): boolean {
    if (!this.#isFollowingTable || !this.#parts.isLeading()) return false;
    const cluster = this.#parts.host.cluster!;
    return replicasOf(cluster.state, cluster.state.myId).some(({ id }) => !cluster.isRedis(id));
  }

  #tell(words: readonly string[]): void {
    const { feed } = this.#parts;
    const command = encodeWords(['CLUSTER', 'SETSLOT', ...words]);
    feed.append(command, 0, command.length);
    feed.pump();
    this.#toldOffset = this.#parts.history.offset;
  }
}

/** Returns the arguments of the SETSLOTs that lead from `told` to the marks of `state`. */
function changesSince(told: Marks, state: ClusterState, repeats: boolean): string[][] {
  const { migratingTo, importingFrom, myId, owners } = state;
  const commands: string[][] = [];
  const all = [told.migratingTo, told.importingFrom, migratingTo, importingFrom];
  for (const slot of new Set(all.flatMap((marks) => [...marks.keys()]))) {
    const [oldTarget, oldSource, target, source] = all.map((marks) => marks.get(slot));
    if (!repeats && target === oldTarget && source === oldSource) continue;
    const isImported = oldSource !== undefined && source === undefined;
    if (isImported && owners.at(slot) === myId) commands.push([`${slot}`, 'NODE', myId]);
    else if (isImported || (oldTarget !== undefined && target === undefined)) commands.push([`${slot}`, 'STABLE']);
    if (target !== undefined) commands.push([`${slot}`, 'MIGRATING', target]);
    if (source !== undefined) commands.push([`${slot}`, 'IMPORTING', source]);
  }
  return commands;
}
