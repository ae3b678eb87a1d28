/**
 * Has other nodes execute the commands of a front door's clients, where a router says so: that of a cluster, or that of a group, in which the
 * primary has all slots. Each door has a forwarder and links of its own.
 *
 *   a command and its reply   -> pipeline.ts                -> the client's own link (group/relay.ts), or else a shared one
 *   anything else             -> pipeline.ts -> exchange.ts -> split.ts, fan-out.ts, transactions.ts, or a private link while it blocks
 *
 * The door has checked the client's rights before. Shared links log in as this node, and only for scripts as the client's user.
 */
import { keySlot, SLOT_COUNT } from '../base/crc16.ts';
import { findKeys, KeyList } from '../commands/table/keys.ts';
import { execId, fullNames, rows } from '../commands/table/table.ts';
import { changesAllKeys } from '../commands/table/unnamed-keys.ts';
import type { Session } from '../door/clients/session.ts';
import { Wait } from '../door/clients/wait.ts';
import type { Forwarding } from '../door/forwarding.ts';
import { execRejected } from '../protocol/errors.ts';
import { backlog, localCommandInTransaction } from '../protocol/forward-errors.ts';
import type { Request } from '../protocol/request.ts';
import { isWrite, Lane, laneOf, mayBlock } from './command.ts';
import { Exchange } from './exchange.ts';
import type { Relay } from './group/relay.ts';
import type { Link } from './link.ts';
import { profileOf } from './links.ts';
import type { ForwarderParts } from './parts.ts';
import { Pipeline, type PipelineParts } from './pipeline.ts';
import { written } from './replies.ts';
import { Route, type Router } from './router.ts';
import { noteScript, withScriptOnce } from './scripts.ts';
import { executeTransaction, hasLostWatch, watchKeys } from './transactions.ts';

/** Commands are refused while those of clients that are gone take more than this, which they do if a node stops answering. */
const orphanBytesMax = 64 * 1024 * 1024;

/** Holds 1 for each command that leaves something on its link, or finds it there. */
const needsPrivateLink = Uint8Array.from(rows, (row, id) => Number(id === execId || 'leavesWatches' in row));

const keys = new KeyList();

export class Forwarder implements Forwarding {
  readonly router: Router;
  /** The number of commands that have been passed on. */
  sentCount = 0;
  readonly #parts: PipelineParts;
  /** Where the command goes that `takes` has last accepted. */
  #route: Route = Route.here;

  constructor(parts: ForwarderParts, router: Router) {
    this.router = router;
    this.#parts = { ...parts, router, orphans: { bytes: 0 }, pool: [] };
  }

  awaitClosed(): Promise<unknown> {
    return this.#parts.blockingCalls.awaitClosed();
  }

  takes(session: Session, request: Request): boolean {
    const { id } = request;
    if (id === execId && session.transaction?.isBroken !== false) return false;
    const route = this.#route = this.router.route(session, request);
    if (route !== Route.ownSlot) return route !== Route.here;
    // A read among forwarded reads is sent to this node like the others, so that the client need not wait in between.
    return (session.replies.forwarded as Pipeline | undefined)?.takes(id) === true && needsPrivateLink[id] === 0 && !mayBlock(request);
  }

  forward(session: Session, request: Request): Wait {
    const { id } = request;
    const { replies } = session;
    const earlier = replies.forwarded as Pipeline | undefined;
    if (this.#route === Route.later) return Wait.primary;
    if (earlier === undefined && !replies.isSettled) return Wait.replies;
    const obstacle = this.#refusalOf(session, id) ?? this.router.obstacleOf(session, request);
    if (typeof obstacle === 'string') this.#parts.door.local.refuse(session, id, obstacle);
    else if (obstacle !== Wait.nothing) return obstacle;
    else if (id === execId && hasLostWatch(session)) failTransaction(session);
    else if (!this.#send(session, request, earlier)) return Wait.replies;
    if (id === execId) this.#parts.door.discardTransaction(session);
    return Wait.nothing;
  }

  #refusalOf({ transaction }: Session, id: number): string | undefined {
    if (this.#parts.orphans.bytes > orphanBytesMax) return backlog;
    const local = id === execId ? transaction!.commands.find((command) => !this.router.carries(command)) : undefined;
    return local && execRejected(localCommandInTransaction(fullNames[local.id]!));
  }

  /** Returns false if the command has to wait for the earlier ones. */
  #send(session: Session, request: Request, earlier: Pipeline | undefined): boolean {
    const { door, pool } = this.#parts;
    const { id } = request;
    const relay = session.relay as Relay | undefined;
    const route = this.#route;
    const blocks = mayBlock(request);
    const link = relay?.link ?? (blocks || needsPrivateLink[id] === 1 ? undefined : this.#sharedLink(session, request, earlier));
    if (earlier !== undefined && (link === undefined || !earlier.takes(id, link))) return false;
    if (blocks && session.wait.isAbandoned) return (session.closing = true);
    session.commandCount++;
    this.sentCount++;
    // This node counts what it sends to itself when that arrives.
    this.#note(session, request, route <= Route.slots && (link === undefined || link.peer.address !== this.router.self?.address));
    const pipeline = earlier ?? (pool.pop() ?? new Pipeline(this.#parts)).begin(session, link);
    relay?.carry(request, pipeline);
    if (link === undefined || blocks || route > Route.owner) this.#exchange(new Exchange(pipeline, pipeline.reserve(id), blocks ? request.copy() : undefined), request);
    else pipeline.add(laneOf[id] === Lane.script && relay === undefined ? withScriptOnce(door, session, request, link) : request, link);
    return true;
  }

  /** Returns undefined if the command does not go to one node. */
  #sharedLink(session: Session, { id, slot }: Request, earlier: Pipeline | undefined): Link | undefined {
    const peer = this.#route <= Route.owner ? this.router.ownerOf(slot) : this.#route === Route.subscribers ? this.router.self : undefined;
    const lane = laneOf[id]!;
    return peer && (earlier?.linkTo(peer, profileOf(session, lane === Lane.script)) ?? this.#parts.links.shared(peer, session, lane));
  }

  /** Keeps the scripts of a command and its transaction. With `isCounted`, INFO counts them and monitors see them. */
  #note(session: Session, request: Request, isCounted: boolean, slot: number = request.slot): void {
    const { local, monitors, scripts } = this.#parts.door;
    if (request.id === execId) {
      for (const command of session.transaction!.commands) this.#note(session, command, isCounted, slot);
    }
    noteScript(scripts, request);
    if (!isCounted) return;
    const path = (session.relay as Relay | undefined) ?? this.router;
    local.countForwarded(request.id, this.#route === Route.owner && path.replicates?.(request.id, slot) === true);
    monitors.noteForwarded(session, request);
  }

  #exchange(exchange: Exchange, request: Request): void {
    const { pipeline, blockedBy } = exchange;
    // The end of its client cancels a blocking command.
    if (blockedBy === undefined && !pipeline.isRelayed) pipeline.exchangeSlots ??= slotsWrittenBy(request, this.#route);
    if (this.#route > Route.owner) this.router.spread!(exchange, request);
    else if (request.id === execId) executeTransaction(exchange, request);
    else if (needsPrivateLink[request.id] === 1) watchKeys(exchange, request);
    else exchange.pass(request);
  }
}

function slotsWrittenBy(request: Request, route: Route): number[] | undefined {
  const { id, slot, bytes } = request;
  const isScript = laneOf[id] === Lane.script;
  if (route <= Route.owner) return slot >= 0 && (id === execId || isScript || isWrite(id)) ? [slot] : undefined;
  if (!isWrite(id)) return undefined;
  if (route !== Route.slots) return changesAllKeys(request) ? [...Array(SLOT_COUNT).keys()] : undefined;
  findKeys(request, keys);
  const slotAt = (i: number): number => keySlot(bytes, request.offset(i), request.length(i));
  return Array.from({ length: keys.length }, (_, i) => slotAt(keys.at(i)));
}

/** Answers EXEC as if a watched key had been changed, which nobody can tell any more. */
function failTransaction({ modes, replies }: Session): void {
  const reply = written((writer) => writer.nilArray(), modes.resp);
  if (!modes.isSilent) replies.deliverLocal(reply, reply.length);
}
