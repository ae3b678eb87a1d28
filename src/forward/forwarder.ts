/**
 * Has other nodes execute the commands of a front door's clients, where a router says so. Each door has a forwarder and links of its own.
 *
 *   a command for one node    -> pipeline.ts -> a shared link
 *   anything else             -> exchange.ts -> split.ts, fan-out.ts, transactions.ts, or a private link while it blocks
 *
 * The door has checked the client's rights before. Links log in as this node, and only for scripts as the client's user.
 */
import { execId, rows } from '../commands/table/table.ts';
import type { Session } from '../door/clients/session.ts';
import { Wait } from '../door/clients/wait.ts';
import type { Door } from '../door/door.ts';
import type { Forwarding } from '../door/forwarding.ts';
import { encodeWords } from '../protocol/encode-request.ts';
import { backlog } from '../protocol/forward-errors.ts';
import type { Request } from '../protocol/request.ts';
import { commandOf, isScriptOf, mayBlock, wordsOf } from './command.ts';
import { Exchange, type ExchangeParts } from './exchange.ts';
import { fanOutOf } from './fan-out.ts';
import { Pipeline } from './pipeline.ts';
import { errorReply } from './replies.ts';
import { Route } from './router.ts';
import { split } from './split.ts';
import { executeTransaction, watchKeys } from './transactions.ts';

export interface ForwarderParts extends Omit<ExchangeParts, 'orphans'> {
  readonly door: ExchangeParts['door'] & Pick<Door, 'services' | 'discardTransaction'>;
}

/** The number of pipelines that are kept for the next clients. */
const pooledPipelines = 256;
/** Commands are refused while those of clients that are gone take more than this, which they do if a node stops answering. */
const orphanBytesMax = 64 * 1024 * 1024;

/** Holds 1 for each command that may need an exchange although it goes to one node. */
const mayNeedExchange = Uint8Array.from(rows, (row, id) => (id === execId || 'mayWait' in row || 'leavesWatches' in row ? 1 : 0));

export class Forwarder implements Forwarding {
  readonly takesAllData = false;
  readonly #parts: ForwarderParts & ExchangeParts;
  readonly #pool: Pipeline[] = [];
  /** Where the command goes that `takes` has last accepted. */
  #route: Route = Route.here;

  constructor(parts: ForwarderParts) {
    this.#parts = { ...parts, orphans: { bytes: 0 } };
  }

  awaitClosed(): Promise<unknown> {
    return this.#parts.blockingCalls.awaitClosed();
  }

  takes(session: Session, request: Request): boolean {
    if (request.id === execId) return this.#takesTransaction(session);
    if (!wantsForwarding(session)) return false;
    const route = this.#route = this.#parts.router.route(session, request);
    if (route !== Route.ownSlot) return route !== Route.here;
    // A read among forwarded reads is sent to this node like the others, so that the client need not wait in between.
    const { forwarded } = session.replies;
    return forwarded instanceof Pipeline && mayNeedExchange[request.id] === 0 && forwarded.takes(request.id);
  }

  queues(session: Session, request: Request): boolean {
    return wantsForwarding(session) && this.#parts.router.route(session, request) === Route.owner;
  }

  forward(session: Session, request: Request): Wait {
    const { id } = request;
    const { router, links, orphans } = this.#parts;
    const peer = this.#route <= Route.owner ? router.ownerOf(request.slot) : undefined;
    if (peer === undefined || orphans.bytes > orphanBytesMax || (mayNeedExchange[id] === 1 && needsExchange(request))) return this.#exchange(session, request);
    const { forwarded, batch } = session.replies;
    if (batch !== undefined) return Wait.replies;
    const link = links.shared(peer, session, isScriptOf[id] === 1);
    if (forwarded === undefined) (this.#pool.pop() ?? new Pipeline(this.#parts, this.#keep)).begin(session, link).add(request, link);
    else if (forwarded instanceof Pipeline && forwarded.takes(id, link)) forwarded.add(request, link);
    else return Wait.replies;
    session.commandCount++;
    return Wait.nothing;
  }

  readonly #keep = (pipeline: Pipeline): void => {
    if (this.#pool.length < pooledPipelines) this.#pool.push(pipeline);
  };

  #takesTransaction(session: Session): boolean {
    const { transaction } = session;
    if (transaction === undefined || transaction.isBroken) return false;
    this.#route = Route.owner;
    return session.remoteWatch !== undefined || this.queues(session, transaction.whole().request);
  }

  #exchange(session: Session, asked: Request): Wait {
    const { door } = this.#parts;
    if (!session.replies.isSettled) return Wait.replies;
    const request = asked.copy();
    const blocks = mayBlock(request);
    if (blocks && session.wait.isAbandoned) {
      session.closing = true;
      return Wait.nothing;
    }
    const { isSilent } = session.modes;
    const exchange = new Exchange(this.#parts, session, blocks ? request : undefined);
    session.commandCount++;
    if (blocks) door.waiting.begin(session, Wait.remote);
    exchange.run(async () => {
      const reply = await this.#replyTo(exchange, request);
      if (!isSilent) exchange.deliver(reply);
    });
    if (request.id === execId) door.discardTransaction(session);
    return Wait.nothing;
  }

  async #replyTo(exchange: Exchange, request: Request): Promise<Buffer> {
    const { id, slot } = request;
    if (this.#parts.orphans.bytes > orphanBytesMax) return errorReply(backlog);
    if (this.#route === Route.slots) return await split(exchange, request);
    if (this.#route === Route.primaries) return await fanOutOf[id]!(exchange, request);
    if (id === execId) return await executeTransaction(exchange, exchange.session.transaction!);
    if ('leavesWatches' in rows[id]!) return await watchKeys(exchange, request);
    return await exchange.toOwner(slot, commandOf(id, encodeWords(wordsOf(request))));
  }
}

/**
 * Whether a client's commands may be forwarded. One that has said CLIENT CAPA redirect wants redirects. One that caches keys would never hear
 * of changes on other nodes.
 */
function wantsForwarding({ modes, who, wait }: Session): boolean {
  return !modes.redirects && modes.tracking === undefined && !who.isInternal && !wait.isAlone;
}

function needsExchange(request: Request): boolean {
  return !('mayWait' in rows[request.id]!) || mayBlock(request);
}
