/**
 * Has commands that route.ts lets be direct executed at once (shard/direct-execution.ts), and hands the replies on.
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
import type { DirectExecution, HoldObserver } from '../shard/direct-execution.ts';
import type { Output } from '../socket/output.ts';
import type { Session } from './clients/session.ts';
import { DirectReply } from './direct-reply.ts';
import { anyShard, noShard } from './shards/batch.ts';
import type { Sender } from './shards/part-builder.ts';
import type { ShardLinks } from './shards/shard-links.ts';
import { queueSuspended } from './suspended-script.ts';

const noShards: readonly number[] = [];

export class DirectCommands implements HoldObserver {
  readonly #links: ShardLinks;
  readonly #execution: DirectExecution;
  readonly #command: DirectCommand;
  readonly #reply: DirectReply;
  readonly #blocked = new BlockedReply();
  /** The client in hand, and its command unless that belongs to a run. */
  #session: Session | undefined;
  #request: Request | undefined;

  constructor(links: ShardLinks, execution: DirectExecution) {
    this.#links = links;
    this.#execution = execution;
    this.#command = execution.command;
    this.#reply = new DirectReply(execution.reply);
    execution.connect(this, links.gate);
  }

  /** Returns why the shards do not let the command be executed. `Reason.longScript` has queued it. */
  execute(session: Session, request: Request, shards: readonly number[], sender: Sender): Reason {
    const { replies } = session;
    const { output } = session.connection;
    const { connection, context, number } = sender;
    const command = this.#command;
    this.#begin(session, sender, request);
    command.needsRank = context !== session.plainContext && session.listens;
    if ((contextFlags(context) & RequestFlag.mayWait) !== 0) this.#links.expectWait(connection, number);
    const reason = this.#execution.tryExecute(request, shards);
    this.#session = this.#request = undefined;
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
    this.#links.noteDirect(this.#execution);
    if ((command.end & RunEnd.blocked) === 0) this.#reply.deliver(replies, output, 1);
    else this.#keepBlocked(output);
    if (command.needsRank) this.#links.replies.addDirectListener(replies.batch!, command);
    return Reason.none;
  }

  /** Executes some commands of the run, whose client does not listen. Returns why the next one cannot be direct. */
  executeRun(session: Session, sender: Sender): Reason {
    const { replies } = session;
    const { output } = session.connection;
    const { run } = this.#execution;
    const first = run.next;
    this.#begin(session, sender, undefined);
    this.#command.needsRank = false;
    const reason = this.#execution.tryExecuteRun();
    this.#session = undefined;
    replies.retryCount = reason === Reason.none ? 0 : this.#command.retryCount;
    if (run.next === first) {
      this.#reply.drop(output);
    } else {
      this.#links.noteDirect(this.#execution);
      this.#reply.deliver(replies, output, run.next - first);
    }
    return reason;
  }

  afterHold(shards: readonly number[]): void {
    const command = this.#command;
    const session = this.#session!;
    const { replies } = session;
    const { batch } = replies;
    const { gate } = this.#links;
    command.retryCount = 0;
    if (command.isMarked) gate.openPlace = Math.min(gate.openPlace, command.place);
    const isGated = batch?.hasGatedDirect === true || !(gate.letsLeave(command, shards) || this.#seeOnlyCommitted());
    if (!isGated && !command.needsRank && batch === undefined) return;
    if (batch === undefined || command.logged.length > 0) {
      this.#reply.deliverBefore(command.replyAt, replies, session.connection.output);
    }
    this.#joinBatch(session, shards[0]!, isGated);
    command.unsaved = replies.batch!.unsaved;
  }

  /** Returns what the shard has said if it has blocked the client of the last command (clients/key-waits.ts). */
  takeBlocked(): BlockedReply | undefined {
    return (this.#command.end & RunEnd.blocked) === 0 ? undefined : this.#blocked;
  }

  #begin(session: Session, { connection, context, number }: Sender, request: Request | undefined): void {
    const { replies } = session;
    const command = this.#command;
    this.#session = session;
    this.#request = request;
    command.connection = connection;
    command.context = context;
    command.number = number;
    command.retryCount = replies.retryCount;
    command.unsaved = replies.batch?.unsaved ?? noShards;
    this.#reply.begin(session.connection.output);
  }

  /** Whether the commands of the last hold are reads that need not wait for the writes to other keys. */
  #seeOnlyCommitted(): boolean {
    const command = this.#command;
    const { gate } = this.#links;
    const { run } = this.#execution;
    if (this.#request !== undefined) return gate.seesOnlyCommitted(command, this.#request);
    for (let i = run.next - command.count; i < run.next; i++) {
      if (!gate.seesOnlyCommitted(command, run.commands[i]!.request)) return false;
    }
    return true;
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
