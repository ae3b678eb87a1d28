/**
 * Keeps track of the writes that clients have sent before they disconnected, and that still wait behind slow work.
 *
 * Redis executes what it has read before it reads anything else. An application that gives up a connection and writes
 * again relies on that: the old write must not replace the new one. So other clients' writes to the same slots wait
 * (door/judge/write-order.ts), but only while the leftovers wait for nothing except the server's own work, for a lock,
 * or for other leftovers. An application may give up one connection after the other.
 *
 * Writes that have been forwarded in a cluster hold their slots until the owner has answered (forward/pipeline.ts).
 */
import { keySlot } from '../../base/crc16.ts';
import { anySlot } from '../../channel/leftover-slots.ts';
import { mayWrite } from '../../commands/table/command.ts';
import { findKeys, KeyList } from '../../commands/table/keys.ts';
import { arityOf, execId, lookupForClient, lookupSubcommand, Place, placeOf } from '../../commands/table/table.ts';
import { changesAllKeys, changesUnnamedKeys } from '../../commands/table/unnamed-keys.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';
import { internalRequestLimits } from '../../protocol/request-limits.ts';
import { ParseStatus, RequestParser } from '../../protocol/request-parser.ts';
import type { Request } from '../../protocol/request.ts';
import { factsOf } from '../asked-facts.ts';
import type { CommonParts } from '../common-parts.ts';
import { flagsOfCall } from '../requests.ts';
import type { Session } from './session.ts';
import { Wait } from './wait.ts';

const quit = encodeRequest('QUIT');

export class Leftovers {
  readonly #parts: Pick<CommonParts, 'control' | 'waiting'>;
  /** The clients that send no more, and have commands that are not executed. */
  readonly #sessions = new Set<Session>();
  readonly #keys = new KeyList();
  #removedCount = 0;

  constructor(parts: Pick<CommonParts, 'control' | 'waiting'>) {
    this.#parts = parts;
  }

  /** Notes that a client has stopped sending. */
  add(session: Session): void {
    if (session.who.isInternal || session.standIn !== undefined) return;
    session.replies.forwarded?.holdSlots();
    this.#sessions.add(session);
    this.#update(session);
  }

  /** A member of a group sends QUIT behind the commands of a client that sends no more (forward/group/relay.ts). */
  addIfQuitting(session: Session): void {
    const { bytes, end, length } = session.connection.input;
    if (length >= quit.length && quit.compare(bytes, end - quit.length, end) === 0) this.add(session);
  }

  /** Has to be called in each turn. Lets the clients go on that have waited for leftovers of any door. */
  look(): void {
    if (this.#sessions.size > 0) for (const session of this.#sessions) this.#update(session);
    const { removedCount } = this.#parts.control.leftoverWrites;
    if (removedCount === this.#removedCount) return;
    this.#removedCount = removedCount;
    this.#parts.waiting.over(Wait.locks);
  }

  #update(session: Session): void {
    const { wait, replies, connection, closing } = session;
    const { control } = this.#parts;
    const hasCommands =
      !closing && session.who.authenticated && (wait.held !== undefined || connection.input.length > 0);
    // A queued command is ahead of later ones only once its batch has a place, which it has when it is answered.
    const isOver = !hasCommands && (closing || replies.isSettled || wait.leftoverSlots === undefined);
    if (isOver) this.#sessions.delete(session);
    const { leftoverSlots: former, reason } = wait;
    // A client that has only been woken may have to wait again.
    const isRunning = reason !== Wait.locks && !(reason === Wait.turn && former?.isRunning === false);
    const holdsOthers = !isOver && (reason <= Wait.answer || reason === Wait.locks) && !replies.isPaced;
    const isRemote = replies.forwarded !== undefined;
    if (holdsOthers ? former?.isRunning === isRunning && former.isRemote === isRemote : former === undefined) return;
    wait.leftoverSlots = holdsOthers
      ? { slots: former?.slots ?? this.#slotsOf(session, isRemote), isRunning, isRemote }
      : undefined;
    if (wait.leftoverSlots !== undefined && wait.leftoverSlots.slots.size > 0) {
      control.leftoverWrites.add(wait.leftoverSlots);
    }
    if (former === undefined || former.slots.size === 0) return;
    control.leftoverWrites.remove(former);
    control.wakeDoors();
  }

  #slotsOf(session: Session, isRemote: boolean): Set<number> {
    const { scripts, leftoverWrites } = this.#parts.control;
    // A node that hangs must not hold up the slots of the others.
    const awaitsNode = isRemote || leftoverWrites.someAreRemote;
    const slots = new Set<number>();
    const keys = this.#keys;
    for (const request of commandsOf(session)) {
      const { id, argc } = request;
      if (id < 0 || id === execId || (placeOf[id] !== Place.shard && placeOf[id] !== Place.everyShard)) continue;
      if (arityOf[id]! > 0 ? argc !== arityOf[id] : argc < -arityOf[id]!) continue;
      // A client that has gone is closed in place of a blocking command.
      if (factsOf[id]!.mayWait?.(request) === true || (flagsOfCall(request, scripts) & mayWrite) === 0) continue;
      const isForAny = awaitsNode ? changesAllKeys(request) : changesUnnamedKeys(request, session.modes.db, scripts);
      if (isForAny) return new Set([anySlot]);
      findKeys(request, keys);
      for (let i = 0; i < keys.length; i++) {
        slots.add(keySlot(request.bytes, request.offset(keys.at(i)), request.length(keys.at(i))));
      }
    }
    return slots;
  }
}

/** Yields the commands of a client that have not been executed or queued. Each is valid until the next. */
function* commandsOf({ transaction, wait, connection: { input } }: Session): Generator<Request> {
  if (transaction !== undefined) yield* transaction.commands;
  if (wait.held !== undefined) yield wait.held;
  const parser = new RequestParser(internalRequestLimits);
  const { request } = parser;
  parser.authenticated = true;
  for (let at = input.start; at < input.end; at = request.next) {
    const status = parser.parseNext(input.bytes, at, input.end);
    if (status === ParseStatus.Incomplete || status === ParseStatus.Failed) return;
    if (status !== ParseStatus.Complete) continue;
    const id = lookupForClient(request.bytes, request.offset(0), request.length(0));
    const hasSubcommand = placeOf[id] === Place.container && request.argc > 1;
    request.id = hasSubcommand ? lookupSubcommand(id, request.bytes, request.offset(1), request.length(1)) : id;
    yield request;
  }
}
