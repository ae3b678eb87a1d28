/**
 * Has other nodes execute the commands of a front door's clients, where a router says so. Each door has a forwarder and links of its own.
 *
 *   a command for one node    -> pipeline.ts -> a shared link
 *   anything else             -> exchange.ts -> split.ts, fan-out.ts, publishing.ts, transactions.ts, or a private link while it blocks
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
import { commandOf, isReadOf, isScriptOf, Lane, mayBlock, noteForwarded, wordsOf } from './command.ts';
import { Exchange, type ExchangeParts } from './exchange.ts';
import { fanOutOf } from './fan-out.ts';
import type { KeyEvents } from './key-events.ts';
import type { Link } from './link.ts';
import { profileOf } from './links.ts';
import { Pipeline } from './pipeline.ts';
import { Publishing } from './publishing.ts';
import { errorReply } from './replies.ts';
import { Route } from './router.ts';
import { evalOf, noteScript, withScriptText } from './scripts.ts';
import { split } from './split.ts';
import { executeTransaction, watchKeys } from './transactions.ts';

export interface ForwarderParts extends Omit<ExchangeParts, 'orphans'> {
  readonly door: ExchangeParts['door'] & Pick<Door, 'discardTransaction' | 'local' | 'monitors'>;
  readonly events: Pick<KeyEvents, 'holds'>;
}

/** The number of pipelines that are kept for the next clients. */
const pooledPipelines = 256;
/** Commands are refused while those of clients that are gone take more than this, which they do if a node stops answering. */
const orphanBytesMax = 64 * 1024 * 1024;
/** The most scripts of which a link remembers that the other node has them. A node may forget older ones. */
const givenScriptsMax = 500;

/** Holds 1 for each command that may need an exchange although it goes to one node. */
const mayNeedExchange = Uint8Array.from(rows, (row, id) => (id === execId || 'mayWait' in row || 'leavesWatches' in row ? 1 : 0));

export class Forwarder implements Forwarding {
  readonly takesAllData = false;
  readonly #parts: ForwarderParts & ExchangeParts;
  readonly #pool: Pipeline[] = [];
  /** Where the command goes that `takes` has last accepted. It stays here if it only waits for subscriptions on other nodes. */
  #route: Route = Route.here;

  constructor(parts: ForwarderParts) {
    this.#parts = { ...parts, orphans: { bytes: 0 } };
  }

  awaitClosed(): Promise<unknown> {
    return this.#parts.blockingCalls.awaitClosed();
  }

  takes(session: Session, request: Request): boolean {
    if (request.id === execId) return this.#takesTransaction(session);
    this.#route = Route.here;
    if (this.#parts.events.holds(session, request)) return true;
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
    const { door, router, links, orphans } = this.#parts;
    if (this.#route === Route.here) return Wait.primary;
    if (this.#route === Route.subscribers && orphans.bytes <= orphanBytesMax) return this.#publish(session, request);
    const peer = this.#route <= Route.owner ? router.ownerOf(request.slot) : undefined;
    if (peer === undefined || orphans.bytes > orphanBytesMax || (mayNeedExchange[id] === 1 && needsExchange(request))) return this.#exchange(session, request);
    const { forwarded, batch } = session.replies;
    if (batch !== undefined) return Wait.replies;
    if (forwarded !== undefined && !(forwarded instanceof Pipeline)) return Wait.replies;
    const isScript = isScriptOf[id] === 1;
    const link = forwarded?.linkTo(peer, profileOf(session, isScript)) ?? links.shared(peer, session, isScript ? Lane.script : isReadOf[id] === 1 ? Lane.read : Lane.write);
    if (forwarded?.takes(id, link) === false) return Wait.replies;
    if (peer !== router.self) noteForwarded(door, session, request);
    const pipeline = forwarded ?? (this.#pool.pop() ?? new Pipeline(this.#parts, this.#keep)).begin(session, link);
    pipeline.add(isScript ? this.#withScript(session, request, link) : request, link);
    session.commandCount++;
    return Wait.nothing;
  }

  /** Returns the call of a script as a link has to carry it: with the text, if the other node has not been given that. */
  #withScript(session: Session, request: Request, { scripts: given }: Link): Request {
    const { door } = this.#parts;
    noteScript(door.scripts, request);
    if (evalOf[request.id]! < 0 || given.get(request.text(1)) === door.scripts.generation) return request;
    if (given.size >= givenScriptsMax) given.clear();
    const whole = withScriptText(door, session, request);
    if (whole !== request) given.set(request.text(1), door.scripts.generation);
    return whole;
  }

  #publish(session: Session, request: Request): Wait {
    const { forwarded, isSettled } = session.replies;
    if (isSettled) new Publishing(this.#parts, session).add(request);
    else if (forwarded instanceof Publishing && forwarded.hasRoom) forwarded.add(request);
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
    // This node counts what it sends to itself when that arrives.
    if (this.#route === Route.slots || this.#route === Route.owner) noteForwarded(door, session, request);
    noteScript(door.scripts, request);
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
