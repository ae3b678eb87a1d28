/**
 * Hands the slots of a primary that stops to one of its replicas, as a Valkey 9 does. Writes wait until a replica has everything.
 * Then the stream tells all replicas which of them is to lead, and this node stays until that one has been elected. Replicas that
 * do not say which node of the cluster they are, as those of Redis, are never asked, nor those that are not in sync under
 * synchronous replication.
 *
 *   replica    REPLCONF SET-CLUSTER-NODE-ID id              before PSYNC
 *   primary    CLUSTER FAILOVER FORCE REPLICAID id          in the stream
 */
import { setTimeout as delay } from 'node:timers/promises';
import { SLOT_COUNT } from '../../base/crc16.ts';
import { isReplica } from '../../cluster/node-info.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';
import type { Host } from '../host.ts';
import type { Feed } from './feed.ts';
import type { Replica } from './replica.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'config' | 'clock' | 'door' | 'logger' | 'cluster' | 'replication' | 'settleWrites'>;

const lookMs = 10;
/** How long the election may take. */
const electionMsMax = 5000;
const allSlots = Array.from({ length: SLOT_COUNT }, (_, slot) => slot);

export async function handSlotsOver(host: Surroundings, feed: Feed): Promise<void> {
  const { cluster, clock, door, logger, replication, config: { values } } = host;
  if (cluster === undefined || !cluster.isVoter) return;
  const candidates = (): Replica[] => [...feed.replicas].filter(({ isOnline, nodeId }) =>
    isOnline && cluster.state.nodes.get(nodeId)?.primaryId === cluster.state.myId && cluster.term?.inSyncIds.includes(nodeId) !== false);
  const deadlineMs = clock.now() + values['shutdown-timeout'] * 1000;
  door.pause.begin('clusterFailover', deadlineMs + electionMsMax, false);
  try {
    const release = await host.settleWrites(allSlots);
    release();
    await replication.settle();
    replication.askForAcks();
    const end = feed.answerableOffset;
    const find = (): Replica | undefined => candidates().find(({ acknowledged }) => acknowledged >= end);
    while (find() === undefined && candidates().length > 0 && clock.now() < deadlineMs) await delay(lookMs);
    const heir = find();
    if (heir === undefined) {
      logger.warning('No replica can take over the slots of this node, which stops nevertheless');
      return;
    }
    logger.notice(`The replica ${heir.name} is asked to take over the slots of this node, which stops`);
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
