/**
 * The work for one client that needs more than one command and its reply: redirects, commands for several nodes, transactions, blocking
 * commands. The client's next command waits until it is over.
 *
 * A command is sent again only if a node has answered that it did not execute it. If a link ends while a write is on it, the client is closed
 * without a reply, as if it had been connected to that node itself: an error would say that the write did not happen.
 */
import type { Random } from '../base/random.ts';
import type { Forwarded } from '../door/clients/forwarded.ts';
import type { Session } from '../door/clients/session.ts';
import type { Door } from '../door/door.ts';
import { clusterSlotUnserved } from '../protocol/cluster-errors.ts';
import { encodeRequest } from '../protocol/encode-request.ts';
import { unblocked } from '../protocol/errors.ts';
import { slotMoving } from '../protocol/forward-errors.ts';
import type { Request } from '../protocol/request.ts';
import type { BlockingCall, BlockingCalls } from './blocking-calls.ts';
import { type Command, laneOf } from './command.ts';
import type { Link, Loss } from './link.ts';
import type { Links } from './links.ts';
import { errorOf, errorReply, valueOf } from './replies.ts';
import type { Peer, Redirect, Router } from './router.ts';

export interface ExchangeParts {
  readonly door: Pick<Door, 'resume' | 'waiting' | 'endAfterDefect' | 'scripts' | 'services'>;
  readonly router: Router;
  readonly links: Links;
  readonly blockingCalls: BlockingCalls;
  /** Calls a function later. Returns a function that cancels this. */
  readonly after: (ms: number, callback: () => void) => () => void;
  readonly delay: (ms: number) => Promise<void>;
  readonly random: Random;
  /** The bytes of commands that still wait for other nodes while their clients are gone. */
  readonly orphans: { bytes: number };
}

/** Ends an exchange without a reply: a write may or may not have been executed, or the client is gone. */
export class Unanswerable extends Error {}

/** Sends a command to a node, behind ASKING if that is asked for. Resolves with the command's replies. */
export type Attempt = (peer: Peer, isAsking: boolean) => Promise<Buffer[]>;

const asking = encodeRequest('ASKING');
/** The number of redirects that are followed without a pause: MOVED and then ASK. */
const quickRedirects = 2;
const pauseMsMax = 100;
/** The time for which a command is sent again and again while its slot moves. */
const retryMsMax = 5000;
/** A node that has been silent for so long is not asked what it adds to a count, and nobody waits longer for its answer. */
const askedMsMax = 1000;

export class Exchange implements Forwarded {
  readonly session: Session;
  readonly parts: ExchangeParts;
  readonly blockedBy: Request | undefined;
  readonly defersOutput = false;
  earlyBytes = 0;
  isClosed = false;
  readonly #privateLinks = new Set<Link>();
  #blockingCall: BlockingCall | undefined;
  #unblockError: string | undefined;
  #sentBytes = 0;

  /** `blockedBy` is the client's command if that may block. */
  constructor(parts: ExchangeParts, session: Session, blockedBy?: Request) {
    this.parts = parts;
    this.session = session;
    this.blockedBy = blockedBy;
  }

  /** Does the work, which delivers the replies, and then lets the client go on. */
  run(work: () => Promise<void>): void {
    const { door, orphans } = this.parts;
    const { session } = this;
    session.replies.forwarded = this;
    const end = (isAnswered: boolean): void => {
      if (this.isClosed) {
        orphans.bytes -= this.#sentBytes;
        return;
      }
      if (!isAnswered) {
        session.closing = true;
        session.failure = undefined;
      }
      if (this.blockedBy !== undefined) door.waiting.end(session);
      session.replies.endForwarded(isAnswered);
      door.resume(session);
    };
    work().then(() => end(true), (error: unknown) => {
      end(false);
      if (!(error instanceof Unanswerable)) throw error;
    }).catch((error: unknown) => door.endAfterDefect(session, error));
  }

  deliver(reply: Buffer): void {
    const isUnblocked = this.#unblockError !== undefined && errorOf(reply) === unblocked;
    const bytes = isUnblocked ? errorReply(this.#unblockError!) : reply;
    if (!this.isClosed) this.session.replies.append(bytes, 0, bytes.length);
  }

  /** Sends a command to a node, and resolves with its reply. */
  async toPeer(peer: Peer, command: Command): Promise<Buffer> {
    return (await this.#attempt(command)(peer, false)).at(-1)!;
  }

  /** Has `ask` put a question to each of some nodes. Resolves with the answers that come in time. */
  async askNodes(peers: readonly Peer[], ask: (link: Link) => Promise<Buffer | undefined>): Promise<Buffer[]> {
    const answers: Buffer[] = [];
    const links = peers.map((peer) => this.parts.links.sharedPlain(peer)).filter(({ silentMs }) => silentMs < askedMsMax);
    const late = Promise.withResolvers<void>();
    const cancel = this.parts.after(askedMsMax, late.resolve);
    await Promise.race([late.promise, Promise.all(links.map(async (link) => answers.push(...[await ask(link)].filter((answer) => answer !== undefined))))]);
    cancel();
    return [...answers];
  }

  /** Sends a command to the owner of a slot, or where `redirect` says, and resolves with its reply. */
  async toOwner(slot: number, command: Command, redirect?: Redirect): Promise<Buffer> {
    return (await this.follow(slot, this.#attempt(command), redirect)).at(-1)!;
  }

  /** Makes attempts until one is not redirected. Resolves with its replies, or with a single error. */
  async follow(slot: number, attempt: Attempt, first?: Redirect): Promise<Buffer[]> {
    const { router, delay } = this.parts;
    let redirect = first;
    for (let count = 0, waitedMs = 0; waitedMs < retryMsMax; count++) {
      if (redirect !== undefined && (redirect.peer === undefined || count > quickRedirects)) {
        const pauseMs = Math.min(2 ** count, pauseMsMax);
        waitedMs += pauseMs;
        await delay(pauseMs);
      }
      const peer = redirect?.peer ?? router.ownerOf(slot);
      if (peer === undefined) return [errorReply(clusterSlotUnserved)];
      const replies = await attempt(peer, redirect?.isAsking === true);
      redirect = this.redirectIn(replies, slot);
      if (redirect === undefined) return replies;
    }
    return [errorReply(slotMoving)];
  }

  redirectIn(replies: readonly Buffer[], slot: number): Redirect | undefined {
    const error = replies.map(errorOf).find((text) => text !== undefined);
    return error === undefined ? undefined : this.parts.router.redirectOf(error, slot);
  }

  /** Sends a command on a link. Resolves with its replies, or with a single error if it has changed nothing. */
  async call(link: Link, { bytes, replyCount, isRead }: Command, isAsking: boolean): Promise<Buffer[]> {
    if (this.isClosed) throw new Unanswerable();
    this.#sentBytes += bytes.length;
    const result: Buffer[] | Loss = await (isAsking ? link.call(Buffer.concat([asking, bytes]), replyCount + 1) : link.call(bytes, replyCount));
    if (Array.isArray(result)) {
      for (const { length } of result) this.earlyBytes += length;
      return isAsking ? result.slice(1) : result;
    }
    if (result.wasSent && (!isRead || (this.blockedBy !== undefined && this.session.ended))) throw new Unanswerable();
    return [errorReply(result.error)];
  }

  /** Has `use` work with a private link. */
  async withPrivateLink<Result>(peer: Peer, isScript: boolean, use: (link: Link) => Promise<Result>): Promise<Result> {
    if (this.isClosed) throw new Unanswerable();
    const { links } = this.parts;
    const link = links.acquire(peer, this.session, isScript);
    this.#privateLinks.add(link);
    try {
      return await use(link);
    } finally {
      this.#privateLinks.delete(link);
      links.release(link);
    }
  }

  async unblock(errorText: string | undefined): Promise<boolean> {
    if (this.blockedBy === undefined) return false;
    this.#unblockError = errorText;
    const results = await Promise.all([...this.#privateLinks].filter(({ clientId }) => clientId !== '').map(({ peer, clientId }) =>
      this.parts.links.sharedPlain(peer).call(encodeRequest('CLIENT', 'UNBLOCK', clientId, errorText === undefined ? 'TIMEOUT' : 'ERROR'), 1)));
    return results.some((result) => Array.isArray(result) && valueOf(result[0]!) === 1);
  }

  /** The other node decides, as for a client of its own, whether a blocking command is still answered. */
  onEnd(): void {
    this.#blockingCall?.cancel();
  }

  onClose(): void {
    this.isClosed = true;
    this.parts.orphans.bytes += this.#sentBytes;
    this.#blockingCall?.abandon();
  }

  #attempt(command: Command): Attempt {
    if (this.blockedBy !== undefined) return (peer, isAsking) => this.withPrivateLink(peer, false, (link) => this.#block(link, command, isAsking));
    return (peer, isAsking) => this.call(this.parts.links.shared(peer, this.session, laneOf(command)), command, isAsking);
  }

  async #block(link: Link, command: Command, isAsking: boolean): Promise<Buffer[]> {
    const call = this.#blockingCall = this.parts.blockingCalls.begin(this.session, link);
    if (call === undefined) throw new Unanswerable();
    try {
      const replies = this.call(link, command, isAsking);
      if (this.session.ended) call.cancel();
      return await replies;
    } finally {
      this.#blockingCall = undefined;
      call.end();
    }
  }
}

/** Resolves with all replies. Unlike Promise.all it also waits for the others if one fails, so that nothing is left under way. */
export async function allReplies(calls: readonly Promise<Buffer>[]): Promise<Buffer[]> {
  await Promise.allSettled(calls);
  return await Promise.all(calls);
}
