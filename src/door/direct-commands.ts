/**
 * Has commands that route.ts lets be direct executed at once (shard/direct-execution.ts), and hands the replies on.
 *
 * Mostly the reply goes into the client's output. One that has to wait for the AOF or for replicas joins the turn's shared batch instead,
 * and passes the same gate as all others. The batch gets an empty part for each log that is behind.
 * Listeners' replies always wait for their turn among messages (deliveries.ts), in a batch that takes no runs.
 */
import { BlockedReply } from '../channel/blocked-reply.ts';
import { Reason } from '../channel/reasons.ts';
import { RunEnd, Trait } from '../channel/records.ts';
import type { DirectCommand } from '../shard/direct-command.ts';
import type { DirectExecution, HoldObserver } from '../shard/direct-execution.ts';
import type { Session } from './clients/session.ts';
import { DirectReply } from './direct-reply.ts';
import { anyShard, noShard } from './shards/batch.ts';
import type { Sender } from './shards/part-builder.ts';
import type { ShardLinks } from './shards/shard-links.ts';
import { queueSuspended } from './suspended-script.ts';

const noShards: readonly number[] = [];

export class DirectCommands implements HoldObserver {
  /** What the shard has said if the last step has blocked its client (clients/key-waits.ts). */
  blocked: BlockedReply | undefined;
  readonly #links: ShardLinks;
  readonly #execution: DirectExecution;
  readonly #command: DirectCommand;
  readonly #reply: DirectReply;
  readonly #blocked = new BlockedReply();
  #session: Session | undefined;

  constructor(links: ShardLinks, execution: DirectExecution) {
    this.#links = links;
    this.#execution = execution;
    this.#command = execution.command;
    this.#reply = new DirectReply(execution.reply);
    execution.connect(this, links.gate);
  }

  /**
   * Executes some steps of the run, and returns why the next one cannot be direct. With `Reason.longScript` the last
   * one has begun, and is queued.
   */
  execute(session: Session, { connection, context, number }: Sender): Reason {
    const { replies } = session;
    const { output } = session.connection;
    const execution = this.#execution;
    const { run } = execution;
    const command = this.#command;
    const first = run.next;
    this.#session = session;
    this.blocked = undefined;
    command.connection = connection;
    command.context = context;
    command.number = number;
    command.needsRank = context !== session.plainContext && session.listens;
    command.retryCount = replies.retryCount;
    command.unsaved = replies.batch?.unsaved ?? noShards;
    this.#reply.begin(output);
    const reason = execution.tryExecute();
    this.#session = undefined;
    replies.retryCount = reason === Reason.none ? 0 : command.retryCount;
    if (run.next > first) this.#links.noteDirect(execution);
    const answeredCount = run.next - first - (execution.isUnfinished ? this.#takeBackReply(session) : 0);
    if (answeredCount === 0) this.#reply.drop(output);
    else this.#reply.deliver(replies, output, answeredCount);
    if (!command.isSuspended) return reason;
    const last = run.steps[run.next - 1]!;
    queueSuspended(this.#links, session, last.request, run.shardsOf(last));
    return Reason.longScript;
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
    if (batch === undefined || command.logged.length > 0 || command.needsRank) {
      this.#reply.deliverBefore(command.replyAt, replies, session.connection.output);
    }
    this.#joinBatch(session, shards[0]!, isGated);
    command.unsaved = replies.batch!.unsaved;
    if (command.needsRank) this.#links.replies.addDirectListener(replies.batch!, command);
  }

  /** Whether the commands of the last hold are reads that need not wait for the writes to other keys. */
  #seeOnlyCommitted(): boolean {
    const command = this.#command;
    const { gate } = this.#links;
    const { run } = this.#execution;
    for (let i = run.next - command.count; i < run.next; i++) {
      if (!gate.seesOnlyCommitted(command, run.steps[i]!.request)) return false;
    }
    return true;
  }

  /** Takes back what an unfinished step has written, and returns the number of such steps. */
  #takeBackReply({ modes }: Session): 1 {
    const { reply } = this.#execution;
    const { isSuspended, replyAt } = this.#command;
    const { length } = this.#blocked.bytes;
    if (!isSuspended) (this.blocked = this.#blocked).append(reply.bytes, (reply.pos -= length), length);
    // A hold that blocks a silent client has kept its earlier replies too.
    if (isSuspended || modes.isSilent) reply.pos = replyAt;
    return 1;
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
