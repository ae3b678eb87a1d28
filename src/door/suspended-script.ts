/** Turns a direct command whose script is suspended into a batch for a worker (shard/script-handover.ts). */
import { RequestFlag, Trait } from '../channel/records.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { flagsOf } from '../commands/table/table.ts';
import type { Request } from '../protocol/request.ts';
import type { Session } from './clients/session.ts';
import { toBigRequest } from './shards/big-request.ts';
import type { ShardLinks } from './shards/shard-links.ts';

/** `shards` are the script's. The batch also holds those in which its client has writes that are not saved. */
export function queueSuspended(links: ShardLinks, session: Session, request: Request, shards: readonly number[]): void {
  const { batches, direct } = links;
  const { connection, context, number, place } = direct!.command;
  const first = shards[0]!;
  direct!.handOver((suspended, held) => {
    const batch = batches.open();
    batch.isPrivate = true;
    for (const shard of held) batches.partOf(batch, shard);
    if (held.length > 1) batch.coordinator = first;
    session.replies.join(batch, session.index);

    const part = batches.partOf(batch, first);
    const sender = { connection, context: context | (RequestFlag.big << 20), number };
    part.openRun(sender, request, shards.length > 1 ? shards : undefined);
    part.traits = Trait.slow | ((flagsOf[request.id]! & CommandFlag.readonly) === 0 ? Trait.writes : 0);
    batches.take(batch, first, part.closeRun());
    batch.addRun(first, 0, part.traits);
    if (session.listens) batches.addListener(batch, first, number);

    const big = (batch.lent = toBigRequest(request));
    links.postBig(first, { ...big, suspended });
    batches.enqueueFirst(batch, place);
  });
}
