/** A Valkey takes slots without comparing their keys. So a source counts them there, over a second connection. */
import { otherKeyCount } from '../../../cluster/migration/message.ts';
import { type Range, slotsOfRanges } from '../../../cluster/migration/ranges.ts';
import { errorOf, valueOf } from '../../../forward/replies.ts';
import { encodeRequest } from '../../../protocol/encode-request.ts';
import type { JobHost, Peer } from './job.ts';
import { openQuestionLink } from './question-link.ts';

/** Writes are paused meanwhile. */
const countMsMax = 1000;

/**
 * Resolves with a reason if a Valkey has fewer keys than this node, in those of the slots in which this node has any.
 * It may have more, which have expired here since the pause. If it does not tell, as to the user that it advises for
 * migrations, that is logged.
 */
export async function findLackOfKeys(host: JobHost, peer: Peer, ranges: readonly Range[]): Promise<string | undefined> {
  const slots = [...slotsOfRanges(ranges)].filter((slot) => host.cluster.keysInSlot(slot) > 0);
  if (slots.length === 0) return undefined;
  const ownCount = slots.reduce((sum, slot) => sum + host.cluster.keysInSlot(slot), 0);
  const link = openQuestionLink(host, peer, () => {});
  const timer = setTimeout(() => link.close(), countMsMax);
  const questions = slots.map((slot) => encodeRequest('CLUSTER', 'COUNTKEYSINSLOT', String(slot)));
  const replies = await link.call(Buffer.concat(questions), slots.length);
  clearTimeout(timer);
  link.close();
  const failure = Array.isArray(replies) ? replies.map(errorOf).find(Boolean) : 'it does not answer';
  if (failure === undefined) {
    const count = (replies as Buffer[]).reduce((sum, reply) => sum + Number(valueOf(reply)), 0);
    return count < ownCount ? otherKeyCount(count, ownCount) : undefined;
  }
  host.server.logger.warning(`The slots go to ${peer.id} without a comparison of their keys: ${failure}`);
  return undefined;
}
