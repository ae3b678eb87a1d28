/**
 * Has a command that route.ts lets be direct executed at once (shard/direct-execution.ts), and hands the reply on.
 *
 * Mostly the reply goes into the client's output. One that has to wait for the AOF or for replicas joins the turn's shared batch instead,
 * and passes the same gate as all others. The batch gets an empty part for each log that is behind.
 * Listeners' replies always wait for their turn among messages (deliveries.ts), in a batch that takes no runs.
 */
import { BlockedReply } from '../channel/blocked-reply.ts';
import { Reason } from '../channel/reasons.ts';
import { contextFlags, RequestFlag, RunEnd, Trait } from '../channel/records.ts';
import type { Request } from '../protocol/request.ts';
import type { DirectCommand } from '../shard/direct-command.ts';
import type { DirectExecution } from '../shard/direct-execution.ts';
import type { Output } from '../socket/output.ts';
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
  readonly #blocked = new BlockedReply();

  constructor(links: ShardLinks, execution: DirectExecution) {
    this.#links = links;
    this.#execution = execution;
    this.#command = execution.command;
    this.#reply = new DirectReply(execution.reply);
  }

  /** Returns why the shards do not let the command be executed. `Reason.longScript` has queued it. */
  execute(session: Session, request: Request, shards: readonly number[], sender: Sender): Reason {
    const { replies } = session;
    const { output } = session.connection;
    const { connection, context, number } = sender;
    const listens = context !== session.plainContext && session.listens;
    const command = this.#command;
    command.connection = connection;
    command.context = context;
    command.number = number;
    command.needsRank = listens;
    command.retryCount = replies.retryCount;
    if ((contextFlags(context) & RequestFlag.mayWait) !== 0) this.#links.expectWait(connection, number);
    this.#reply.begin(output);
    const reason = this.#execution.tryExecute(request, shards, replies.batch?.unsaved ?? noShards);
    if (reason !== Reason.none) {
      this.#reply.drop(output);
      replies.retryCount = command.retryCount;
      return reason;
    }
    if (command.isSuspended) {
      this.#reply.drop(output);
      queueSuspended(this.#links, session, request, shards);
      return Reason.longScript;
    }
    this.#links.noteDirect(command);
    const { gate } = this.#links;
    const isGated =
      replies.batch?.hasGatedDirect === true ||
      !(gate.letsLeave(command, shards) || gate.seesOnlyCommitted(command, request));
    if (isGated || listens || replies.batch !== undefined) this.#joinBatch(session, shards[0]!, isGated);
    if ((command.end & RunEnd.blocked) === 0) this.#reply.deliver(replies, output);
    else this.#keepBlocked(output);
    if (listens) this.#links.replies.addDirectListener(replies.batch!, command);
    return Reason.none;
  }

  /** Returns what the shard has said if it has blocked the client of the last command (clients/key-waits.ts). */
  takeBlocked(): BlockedReply | undefined {
    return (this.#command.end & RunEnd.blocked) === 0 ? undefined : this.#blocked;
  }

  #keepBlocked(output: Output): void {
    this.#blocked.append(this.#execution.reply.bytes, this.#reply.start, this.#reply.length);
    this.#reply.drop(output);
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
}
