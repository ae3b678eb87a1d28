/**
 * The work for a command of a pipeline that takes more than to send it once and pass its reply on: redirects, commands for several nodes,
 * transactions, blocking. It goes by callbacks, so that a reply reaches the client before a message that follows it on the link.
 */
import { guarded } from '../base/guarded.ts';
import type { RemoteBlock } from '../door/clients/forwarded.ts';
import type { Session } from '../door/clients/session.ts';
import { Wait } from '../door/clients/wait.ts';
import { clusterSlotUnserved } from '../protocol/cluster-errors.ts';
import { encodeRequest } from '../protocol/encode-request.ts';
import { unblocked } from '../protocol/errors.ts';
import { slotMoving } from '../protocol/forward-errors.ts';
import { becomesReplica } from '../protocol/replication-errors.ts';
import type { Request } from '../protocol/request.ts';
import { resumed, timeoutMsOf } from './blocked-commands.ts';
import type { BlockingCall } from './blocking-calls.ts';
import { type Command, commandOf, Lane, wordsOf } from './command.ts';
import type { Link } from './link.ts';
import type { Pipeline, PipelineParts } from './pipeline.ts';
import { errorOf, errorReply, isError, noReply, valueOf } from './replies.ts';
import type { Peer, Redirect } from './router.ts';

/** Takes a command's replies; or a single error if it has changed nothing; or none if it may have, or the client is gone. */
export type Then = (replies: readonly Buffer[]) => void;
/** Sends a command to a node, behind ASKING if that is asked for. */
export type Attempt = (peer: Peer, isAsking: boolean, then: Then) => void;

const asking = encodeRequest('ASKING');
/** The number of redirects that are followed without a pause: MOVED and then ASK. */
const quickRedirects = 2;
const pauseMsMax = 100;
/** The number of times that a command is sent while its slot moves, which takes about five seconds. */
const attemptsMax = 56;

export class Exchange implements RemoteBlock {
  readonly pipeline: Pipeline;
  readonly parts: PipelineParts;
  readonly session: Session;
  readonly blockedBy: Request | undefined;
  readonly #number: number;
  readonly #blockingCalls = new Set<BlockingCall>();
  #unblockError: string | undefined;
  #isWithdrawn = false;

  /** `number` is the command's in the pipeline, and `blockedBy` the command itself if it may block. */
  constructor(pipeline: Pipeline, number: number, blockedBy?: Request) {
    this.pipeline = pipeline;
    this.parts = pipeline.parts;
    this.session = pipeline.session!;
    this.blockedBy = blockedBy;
    this.#number = number;
    if (blockedBy === undefined) return;
    pipeline.blocked = this;
    pipeline.hold(Wait.remote);
  }

  /** Ends the exchange. Without a reply the client is closed. */
  answer(reply: Buffer | undefined): void {
    if (this.#unblockError === undefined || errorOf(reply) !== unblocked) this.pipeline.answer(this.#number, reply);
    else this.pipeline.answer(this.#number, this.#isWithdrawn ? undefined : errorReply(this.#unblockError));
  }

  /** Answers with the reply of the command's owner. A blocked command whose node stops being a primary is taken up anew. */
  pass(request: Request, redirect?: Redirect): void {
    const { session, pipeline, blockedBy, parts: { uptimeMs } } = this;
    const { isSilent } = session.modes;
    const sentMs = uptimeMs();
    this.follow(request.slot, this.#attempt(commandOf(request.id, wordsOf(request))), ([reply]) => {
      const error = errorOf(reply);
      if (blockedBy !== undefined && error?.startsWith(becomesReplica) === true && !session.ended && isSilent === session.modes.isSilent) {
        pipeline.sequel = resumed(blockedBy, (timeoutMsOf(blockedBy) || Infinity) - (uptimeMs() - sentMs), error.slice(becomesReplica.length).split(' ').slice(1));
      }
      this.answer(pipeline.sequel === undefined ? reply : noReply);
    }, redirect);
  }

  /** Sends commands side by side, each to a node or to the owner of a slot. Answers with the first error, or with the merged replies. */
  gather(parts: readonly (readonly [to: Peer | number, Command])[], merge: (replies: readonly Buffer[]) => Buffer): void {
    const replies: (Buffer | undefined)[] = [];
    let missingCount = parts.length;
    for (const [i, [to, command]] of parts.entries()) {
      const then: Then = ([reply]) => {
        replies[i] = reply;
        this.pipeline.earlyBytes += reply?.length ?? 0;
        if (--missingCount === 0) this.answer(replies.every((each) => each !== undefined) ? replies.find(isError) ?? merge(replies) : undefined);
      };
      if (typeof to === 'number') this.follow(to, this.#attempt(command), then);
      else this.#attempt(command)(to, false, then);
    }
  }

  /** Makes attempts at the owner of a slot, or where `redirect` says, until one is not redirected. */
  follow(slot: number, attempt: Attempt, then: Then, redirect?: Redirect, count = 0): void {
    const send = (): void => {
      const peer = redirect?.peer ?? this.parts.router.ownerOf(slot);
      if (this.pipeline.session === undefined) return then([]);
      if (peer === undefined) return then([errorReply(clusterSlotUnserved)]);
      return attempt(peer, redirect?.isAsking === true, (replies) => {
        const next = this.redirectIn(replies, slot);
        return next === undefined ? then(replies) : this.follow(slot, attempt, then, next, count + 1);
      });
    };
    if (count === attemptsMax) then([errorReply(slotMoving)]);
    else if (redirect === undefined || (redirect.peer !== undefined && count <= quickRedirects)) send();
    else this.parts.after(Math.min(2 ** count, pauseMsMax), this.guarded(send));
  }

  redirectIn(replies: readonly Buffer[], slot: number): Redirect | undefined {
    const error = errorOf(replies.find(isError));
    return error === undefined ? undefined : this.parts.router.redirectOf?.(error, slot);
  }

  call(link: Link, { bytes, replyCount, isRead }: Command, isAsking: boolean, then: Then): void {
    this.pipeline.requestBytes += bytes.length;
    link.ask(isAsking ? Buffer.concat([asking, bytes]) : bytes, this.guarded((result) => {
      if (Array.isArray(result)) return then(isAsking ? result.slice(1) : result);
      const isInDoubt = result.wasSent && (!isRead || (this.blockedBy !== undefined && this.session.ended));
      return then(isInDoubt || this.pipeline.isRelayed ? [] : [errorReply(result.error)]);
    }), replyCount + Number(isAsking));
  }

  /** Returns a function in which a defect ends this client alone. */
  guarded<Args extends unknown[]>(step: (...args: Args) => void): (...args: Args) => void {
    return guarded((error) => this.parts.door.endAfterDefect(this.session, error), step);
  }

  async unblock(errorText: string | undefined): Promise<boolean> {
    this.#unblockError = errorText;
    return (await Promise.all(Array.from(this.#blockingCalls, ({ link }) => this.#askToUnblock(link)))).includes(true);
  }

  /**
   * At the end of a link the other node drops a reply that still waits for the disk or for replicas. So the link is ended only if that node
   * cannot be asked, as when it stops too.
   */
  async withdraw(): Promise<void> {
    this.#isWithdrawn = true;
    this.#unblockError = unblocked;
    for (const call of this.#blockingCalls) if (call.link.isReady && await this.#askToUnblock(call.link) === undefined) call.cancel();
  }

  /** The other node decides, as for a client of its own, whether the command is still answered. */
  onEnd(): void {
    for (const call of this.#blockingCalls) call.cancel();
  }

  abandon(): void {
    for (const call of this.#blockingCalls) call.abandon();
  }

  /** Resolves with whether the command on a link was blocked; undefined if its node does not tell. */
  async #askToUnblock({ peer, clientId }: Link): Promise<boolean | undefined> {
    if (clientId === '') return undefined;
    const reply = await this.parts.router.ask(peer, ['CLIENT', 'UNBLOCK', clientId, this.#unblockError === undefined ? 'TIMEOUT' : 'ERROR']);
    return reply === undefined || isError(reply) ? undefined : valueOf(reply) === 1;
  }

  #attempt(command: Command): Attempt {
    const { session, pipeline, parts: { links, blockingCalls } } = this;
    if (this.blockedBy === undefined) return (peer, isAsking, then) => this.call(links.shared(peer, session, command.lane), command, isAsking, then);
    return (peer, isAsking, then) => {
      if (session.closing) return then([]);
      const link = pipeline.link ?? links.acquire(peer, session, command.lane === Lane.script);
      const call = blockingCalls.begin(session, link);
      this.#blockingCalls.add(call);
      this.call(link, command, isAsking, (replies) => {
        this.#blockingCalls.delete(call);
        call.end();
        if (!pipeline.isRelayed) links.release(link);
        then(replies);
      });
      return session.ended ? call.cancel() : undefined;
    };
  }
}
