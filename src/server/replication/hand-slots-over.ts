/**
 * Hands the slots of a primary that stops, is stuck, or whose disk fails, to one of its replicas, as a Valkey 9 does. Writes wait until a replica has everything.
 * Then the stream tells all replicas which of them is to lead, and this node stays until that one has been elected. Replicas that
 * do not say which node of the cluster they are, as those of Redis, are never asked, nor those that are not in sync under
 * synchronous replication.
 *
 *   replica    REPLCONF SET-CLUSTER-NODE-ID id              before PSYNC
 *   primary    CLUSTER FAILOVER FORCE REPLICAID id          in the stream
 */
import { setTimeout as delay } from 'node:timers/promises';
import { SLOT_COUNT } from '../../base/crc16.ts';
import { isReplica, NodeFlag } from '../../cluster/node-info.ts';
import { votersOf } from '../../cluster/voters.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';
import type { Host } from '../host.ts';
import { cannotWrite, FailingDisk, holdsReplies, troubleOf } from './failing-disk.ts';
import type { Feed } from './feed.ts';
import type { Replica } from './replica.ts';
import type { SyncPrimary } from './sync-primary.ts';
import type { SyncReplica } from './sync-replica.ts';
import { closeOrdinaryClients } from './sync-replication.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'config' | 'clock' | 'disk' | 'door' | 'logger' | 'logControl' | 'cluster' | 'replication' | 'settleWrites'> &
  Pick<Host, 'doors' | 'noteDefect' | 'persistence' | 'stuckShards'>;

const lookMs = 10;
/** How long the election may take. */
const electionMsMax = 5000;
const allSlots = Array.from({ length: SLOT_COUNT }, (_, slot) => slot);
/** The time for which a replica that has handed the slots back is not asked again. Its disk fails too. */
const sparedMs = 300_000;

/** Hands the slots over while this primary is stuck, and under synchronous replication while its disk fails or hangs. */
export class DiskHandOver {
  readonly #host: Surroundings;
  readonly #feed: Feed;
  readonly #failingDisk: FailingDisk;
  /** The replicas that have taken over since the disk began to fail, and when. */
  readonly #heirs = new Map<string, number>();
  #silentSeconds = 0;

  constructor(host: Surroundings, feed: Feed) {
    this.#host = host;
    this.#feed = feed;
    this.#failingDisk = new FailingDisk(host);
  }

  /**
   * Has to be called each second. A primary's door that hangs in a write stops the stream, and with it the request to
   * take over, while the bus still answers. A primary that is well would have dropped its silent replica by now, and
   * only an in-sync one is elected. A replica that `isBusy` with the stream's commands, or loads, hears nothing anyway.
   */
  watchPrimary({ isLinked, promisedUntilMs }: SyncReplica, isBusy: boolean): void {
    const { cluster, clock, config: { values }, disk, door, logger } = this.#host;
    if (cluster?.term === undefined) return;
    const mayLead = values['cluster-replica-no-failover'] !== true && !disk.isSlow && !cannotWrite(this.#host);
    // The count goes on when `repl-timeout` closes the silent link, since a hung door accepts no new one.
    const isListening = (isLinked || this.#silentSeconds > 0) && !isBusy && !door.loading;
    this.#silentSeconds = mayLead && isListening && clock.uptimeMs() > promisedUntilMs ? this.#silentSeconds + 1 : 0;
    const silentMsMax = Math.max(2 * (values['disk-timeout'] || Infinity), values['cluster-node-timeout']);
    if (this.#silentSeconds * 1000 <= silentMsMax) return;
    const isRefused = cluster.failOver('while-silent') !== undefined;
    this.#silentSeconds = isRefused ? 0 : 1;
    if (isRefused) return;
    logger.warning("The primary's stream has stopped, as when its disk hangs, so this replica forces a failover");
  }

  async everySecond(primary: SyncPrimary | undefined): Promise<void> {
    const host = this.#host;
    const { cluster, clock } = host;
    if (cluster === undefined) return;
    const hasFailed = cluster.term === undefined ? host.stuckShards.areAny : cannotWrite(host);
    if (!hasFailed) this.#heirs.clear();
    const isWanted = ({ nodeId }: Replica): boolean => (!host.disk.isStalled || primary?.hasFastDisk(nodeId) === true) &&
      (cluster.state.nodes.get(nodeId)!.flags & NodeFlag.noFailover) === 0 && clock.uptimeMs() > (this.#heirs.get(nodeId) ?? -Infinity) + sparedMs;
    await this.#failingDisk.look(hasFailed && cluster.term?.isOpen !== false && cluster.isVoter, async () => {
      if (!heirsOf(host, this.#feed).some(isWanted)) return false;
      // With fewer than three voters, the election needs the vote of this node.
      if (votersOf(cluster.state).length < 3 && await cluster.saveConfig() !== undefined) return true;
      await handSlotsOver(host, this.#feed, troubleOf(host), isWanted);
      if (!isReplica(cluster.myself)) return true;
      this.#heirs.set(cluster.myself.primaryId, clock.uptimeMs());
      if (host.stuckShards.areAny) closeOrdinaryClients(host);
      return true;
    });
  }
}

/** `reason` says for the log what this node does. */
export async function handSlotsOver(host: Surroundings, feed: Feed, reason = 'stops', isWanted: (replica: Replica) => boolean = () => true): Promise<void> {
  const { cluster, clock, door, logger, replication, config: { values } } = host;
  if (cluster === undefined || !cluster.isVoter) return;
  const candidates = (): Replica[] => heirsOf(host, feed).filter(isWanted);
  const deadlineMs = clock.now() + values['shutdown-timeout'] * 1000;
  door.pause.begin('clusterFailover', deadlineMs + electionMsMax, false);
  try {
    // An in-sync replica has all acknowledged writes, also without those that wait for the disk.
    if (cluster.term === undefined && !host.stuckShards.areAny) await settle(host);
    else if (!holdsReplies(host)) await host.disk.unlessHeld(settle(host));
    replication.askForAcks();
    const end = feed.answerableOffset;
    const find = (): Replica | undefined => candidates().find(({ acknowledged }) => acknowledged >= end);
    while (find() === undefined && candidates().length > 0 && clock.now() < deadlineMs) await delay(lookMs);
    const heir = find();
    if (heir === undefined) {
      logger.warning(`No replica can take over the slots of this node, which ${reason}`);
      return;
    }
    logger.notice(`The replica ${heir.name} is asked to take over the slots of this node, which ${reason}`);
    const request = encodeRequest('CLUSTER', 'FAILOVER', 'FORCE', 'REPLICAID', heir.nodeId);
    feed.append(request, 0, request.length);
    feed.pump();
    const electedByMs = clock.now() + electionMsMax;
    while (!isReplica(cluster.myself) && clock.now() < electedByMs) await delay(lookMs);
    if (!isReplica(cluster.myself)) logger.warning(`The replica ${heir.name} has not taken over the slots in time`);
  } finally {
    door.pause.end('clusterFailover');
  }
}

async function settle(host: Surroundings): Promise<void> {
  const release = await host.settleWrites(allSlots);
  release();
  await host.replication.settle();
}

function heirsOf({ cluster }: Surroundings, feed: Feed): Replica[] {
  const { state, term } = cluster!;
  return [...feed.replicas].filter(({ isOnline, nodeId }) => isOnline && state.nodes.get(nodeId)?.primaryId === state.myId && term?.inSyncIds.includes(nodeId) !== false);
}
