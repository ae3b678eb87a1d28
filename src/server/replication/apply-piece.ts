/** Executes a piece of a primary's stream, or of a slot migration. However large it is, this thread goes on with its other work in between. */
import { parsedBytesMax } from '../../base/capacities.ts';
import { isGroupMember, Setting } from '../../channel/control.ts';
import { Counter } from '../../channel/shard-stats.ts';
import { followsLinks } from '../../commands/table/command.ts';
import { execId, multiId } from '../../commands/table/table.ts';
import type { Piece } from '../../replication/received-stream.ts';
import type { Host } from '../host.ts';
import type { ReplayClient } from '../cluster/slot-migration/replay-client.ts';
import type { Routing } from './routing.ts';
import { selectId } from './stream-router.ts';

type Surroundings = Pick<Host, 'pool' | 'stats'>;

/**
 * Begins within the call. Returns undefined if the piece is executed and saved by then, and else a promise, which
 * rejects if it cannot be.
 */
export function applyPiece(host: Surroundings, client: ReplayClient, piece: Piece<Routing>): Promise<void> | undefined {
  const { bytes, memory, routing } = piece;
  // Values may name keys of other shards, as those of time series do.
  const hasLinks = host.pool.control.settings[Setting.linksCrossSlots] === 1;
  if (routing !== undefined && client.takesRoutings && !(hasLinks && (routing.flags & followsLinks) !== 0)) {
    if (!routing.isSmall) return applyRouted(host, client, routing, bytes);
    if (client.executeAsOne(routing, bytes, memory)) {
      countUnexecuted(host, client, routing);
      return client.settled();
    }
  }
  routing?.clear();
  const { byteOffset, length } = bytes;
  if (length <= parsedBytesMax) return client.feedInTurn(memory, byteOffset, byteOffset + length);
  return inSlices(bytes, parsedBytesMax, (slice) => client.feedInTurn(slice));
}

async function applyRouted(
  host: Surroundings,
  client: ReplayClient,
  routing: Routing,
  bytes: Uint8Array,
): Promise<void> {
  await client.feedRouted(routing, bytes);
  countUnexecuted(host, client, routing);
}

/** Counts the SELECT, MULTI and EXEC of a piece, which no shard has seen, and clears its index. */
function countUnexecuted({ pool, stats }: Surroundings, client: ReplayClient, routing: Routing): void {
  if (!client.isPrimary) return routing.clear();
  stats.countCalls(selectId, routing.selects, 0);
  // A member of a group counts MULTI and EXEC when its clients send them.
  const transactionCount = isGroupMember(pool.control) ? 0 : routing.transactions;
  stats.countCalls(multiId, transactionCount, 0);
  stats.countCalls(execId, transactionCount, 0);
  stats.add(Counter.replicatedCommands, routing.selects + routing.transactions * 2);
  routing.clear();
}

/** Hands `take` the bytes slice by slice, with a turn of the event loop in between. */
export async function inSlices(bytes: Uint8Array, sliceBytes: number, take: (slice: Uint8Array) => Promise<void> | void): Promise<void> {
  for (let at = 0; at < bytes.length; at += sliceBytes) {
    if (at > 0) await new Promise((resolve) => { setImmediate(resolve); });
    await take(bytes.subarray(at, at + sliceBytes));
  }
}
