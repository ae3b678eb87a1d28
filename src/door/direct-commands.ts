/**
 * Has a client's command executed at once where that is possible (shard/direct-execution.ts), and hands the reply on.
 *
 * Mostly the reply goes into the client's output. One that has to wait for the AOF or for replicas joins the turn's shared batch instead,
 * and passes the same gate as all others. The batch gets an empty part for each log that is behind.
 * Listeners' replies always wait for their turn among messages (deliveries.ts), in a batch that takes no runs.
 */
import { contextFlags, RequestFlag, RunEnd, Trait } from '../channel/records.ts';
import { latin1 } from '../protocol/ascii.ts';
import type { Request } from '../protocol/request.ts';
import type { DirectCommand } from '../shard/direct-command.ts';
import type { DirectExecution } from '../shard/direct-execution.ts';
import type { Session } from './clients/session.ts';
import { DirectReply } from './direct-reply.ts';
import { anyShard, noShard } from './shards/batch.ts';
import type { Sender } from './shards/part-builder.ts';
import type { ShardLinks } from './shards/shard-links.ts';
import { queueSuspended } from './suspended-script.ts';

const noShards: readonly number[] = [];

export class DirectCommands {
  readonly #links: ShardLinks;
  readonly #execution: DirectExecution;
  readonly #command: DirectCommand;
  readonly #reply: DirectReply;

  constructor(links: ShardLinks, execution: DirectExecution) {
    this.#links = links;
    this.#execution = execution;
    this.#command = execution.command;
    this.#reply = new DirectReply(execution.reply);
  }

  /** Returns whether the command was executed. INFO counts it only if it is the client's own. */
  execute(
    session: Session,
    request: Request,
    shards: readonly number[],
    { connection, context, number }: Sender,
    isClients = true,
  ): boolean {
    const { replies } = session;
    const isPlain = isClients && context === session.plainContext;
    const listens = !isPlain && session.listens;
    if (!replies.takesDirect || !(isPlain || mayBeDirect(session, context))) return false;
    if (replies.batch !== undefined && listens !== (replies.batch.onlyShard === noShard)) return false;
    if (listens && (contextFlags(context) & (RequestFlag.mayWait | RequestFlag.internal)) !== 0) return false;
    const { batches } = this.#links;
    if (batches.hasOpenRuns(shards)) {
      if (session.replies.batch === undefined) this.#links.clearTheWay(shards);
      if (batches.hasOpenRuns(shards)) return false;
    }
    // The door must not wait for a lock that its own multi-shard batch holds.
    if (batches.hasUnattended) this.#links.runQueues();
    const command = this.#command;
    command.connection = connection;
    command.context = context;
    command.number = number;
    command.needsRank = listens;
    if ((contextFlags(context) & RequestFlag.mayWait) !== 0) this.#links.expectWait(connection, number);
    this.#reply.begin(session.connection.output.pool);
    if (!this.#execution.tryExecute(request, shards, session.replies.batch?.unsaved ?? noShards)) return false;
    if (this.#execution.isSuspended) {
      queueSuspended(this.#links, session, request, shards);
      return true;
    }

    this.#links.noteDirect(command);
    if (isPlain || (isClients && !session.who.isInternal)) this.#links.countDirect();
    const isGated = replies.batch?.hasGatedDirect === true || !this.#links.gate.letsLeave(command, shards);
    if (isGated || listens || replies.batch !== undefined) this.#joinBatch(session, shards[0]!, isGated);
    if ((command.end & RunEnd.blocked) === 0) this.#deliver(session);
    if (listens) this.#links.replies.addDirectListener(replies.batch!, command);
    return true;
  }

  /** What the shard has said if it has blocked the client of the last command (clients/key-waits.ts); else undefined. */
  get blockedFor(): string | undefined {
    const { bytes, pos } = this.#execution.reply;
    return (this.#command.end & RunEnd.blocked) === 0 ? undefined : latin1(bytes, 1, pos - 3);
  }

  #joinBatch({ replies, index, who }: Session, firstShard: number, isGated: boolean): void {
    const command = this.#command;
    const links = this.#links;
    if (replies.batch === undefined) {
      const onlyShard = command.needsRank ? noShard : anyShard;
      // A shared batch may wait for replicas, which the node's own commands must not.
      replies.join(who.isInternal ? links.privateBatch() : links.sharedBatch(onlyShard), index);
    }
    const batch = replies.batch!;
    const wrote = (command.end & RunEnd.wrote) !== 0;
    batch.addDirect(command);
    batch.hasGatedDirect ||= isGated;
    for (let i = 0; i < command.logged.length; i++) {
      const shard = command.logged[i]!;
      this.#links.batches.partOf(batch, shard).traits |= wrote ? Trait.writes : 0;
      batch.awaitPart(shard, wrote);
    }
    if (wrote && command.isMarked && command.logged.includes(firstShard)) batch.chainWritesTo(firstShard);
  }

  #deliver({ replies }: Session): void {
    const { bytes, pos } = this.#execution.reply;
    const chunk = this.#reply.takeChunk();
    if (chunk !== undefined) replies.deliverChunk(chunk);
    else if (pos > 0) replies.deliverLocal(bytes, pos);
    replies.countDirect(pos);
  }
}

/** Of the node's own commands only replayed ones may: the others rely on their place behind all commands so far. */
export function mayBeDirect(session: Session, context: number): boolean {
  const flags = contextFlags(context);
  return (
    (flags & RequestFlag.long) === 0 &&
    (flags & (RequestFlag.internal | RequestFlag.replay)) !== RequestFlag.internal &&
    !session.modes.isMonitored &&
    !session.wait.isAlone &&
    session.standIn === undefined
  );
}
