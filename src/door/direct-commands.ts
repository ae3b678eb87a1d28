/**
 * Has commands that route.ts lets be direct executed at once (shard/direct-execution.ts), and hands the replies on.
 *
 * Mostly the reply goes into the client's output. One that has to wait for the AOF or for replicas goes behind the
 * client's mark (clients/reply-mark.ts). Listeners' replies always wait there, for their turn among messages.
 */
import { BlockedReply } from '../channel/blocked-reply.ts';
import { Reason } from '../channel/reasons.ts';
import { RunEnd } from '../channel/records.ts';
import type { DirectCommand } from '../shard/direct-command.ts';
import type { DirectExecution, HoldObserver } from '../shard/direct-execution.ts';
import type { Session } from './clients/session.ts';
import { DirectReply } from './direct-reply.ts';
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
    command.unsaved = replies.mark?.unsaved ?? noShards;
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
    const { logged, needsRank } = command;
    const links = this.#links;
    let { mark } = replies;
    command.retryCount = 0;
    const isGated = mark?.isGated === true || !(links.gate.letsLeave(command, shards) || this.#seeOnlyCommitted());
    if (!isGated && !needsRank && mark === undefined) return;
    if (mark === undefined || needsRank) this.#reply.deliverBefore(command.replyAt, replies, session.connection.output);
    mark ??= links.marks.open(session, needsRank);
    mark.isGated = isGated;
    mark.addHold(command, shards[0]!);
    for (let i = 0; i < logged.length; i++) links.awaitLog(mark, logged[i]!);
    command.unsaved = mark.unsaved;
    if (needsRank) links.replies.addDirectListener(mark, command);
  }

  /** Whether the commands of the last hold are reads that need not wait for the writes to other keys. */
  #seeOnlyCommitted(): boolean {
    const command = this.#command;
    const { gate } = this.#links;
    const { run } = this.#execution;
    if ((command.end & RunEnd.wrote) !== 0) return false;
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
}
