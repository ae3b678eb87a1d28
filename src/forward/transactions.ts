/**
 * Transactions and watches for another node. The door queues a transaction's commands as always; at EXEC they are sent together between MULTI
 * and EXEC, so the other node executes them atomically. A watch lives on a private link, which the EXEC then uses.
 */
import { keySlot } from '../base/crc16.ts';
import { select } from '../commands/connection/connection-state.ts';
import { echo, ping } from '../commands/connection/ping.ts';
import { time } from '../commands/server/time.ts';
import { fullNames, rows } from '../commands/table/table.ts';
import type { RemoteWatch } from '../door/clients/forwarded.ts';
import type { Session } from '../door/clients/session.ts';
import { KeyHomes } from '../door/judge/key-homes.ts';
import { isForDoor, type Transaction } from '../door/transactions/transaction.ts';
import { crossSlot } from '../protocol/cluster-errors.ts';
import { encodeRequest, encodeWords } from '../protocol/encode-request.ts';
import { execRejected } from '../protocol/errors.ts';
import { localCommandInTransaction } from '../protocol/forward-errors.ts';
import type { Request } from '../protocol/request.ts';
import { type Command, isReadOf, isScriptOf, wordsOf, writeRequest } from './command.ts';
import { type Exchange, Unanswerable } from './exchange.ts';
import type { Link } from './link.ts';
import { type Links, profileOf } from './links.ts';
import { errorOf, errorReply, isError, written } from './replies.ts';
import { noteScript, withScriptText } from './scripts.ts';

const multi = encodeRequest('MULTI');
const exec = encodeRequest('EXEC');
const unwatch = encodeRequest('UNWATCH');

/** Holds 1 for each command that has the same effect in a transaction on another node, and leaves the link as it is. */
const mayBeCarried = Uint8Array.from(rows, (row, id) =>
  (isForDoor[id] === 0 || [ping, echo, time].some((harmless) => harmless === row) || fullNames[id] === 'unwatch' ? 1 : 0));

/** The keys that a client watches on another node, all of one slot. Closing the link breaks the watch. */
class Watch implements RemoteWatch {
  readonly link: Link;
  readonly slot: number;
  /** Whether the keys are on a node that is still importing their slot. */
  readonly isAsking: boolean;
  readonly #links: Links;
  #isReleased = false;

  constructor(links: Links, link: Link, slot: number, isAsking: boolean) {
    this.#links = links;
    this.link = link;
    this.slot = slot;
    this.isAsking = isAsking;
  }

  release(): void {
    // The link may be another client's by now.
    if (this.#isReleased) return;
    this.#isReleased = true;
    void this.link.call(unwatch, 1).then((result) => (Array.isArray(result) && !isError(result[0]!) ? this.#links.release(this.link) : this.link.close()));
  }
}

/** Executes WATCH. */
export async function watchKeys(exchange: Exchange, request: Request): Promise<Buffer> {
  const { session, parts: { links } } = exchange;
  const { slot } = request;
  const command: Command = { bytes: encodeWords(wordsOf(request)), replyCount: 1, isRead: true, isScript: false };
  const known = session.remoteWatch as Watch | undefined;
  if (known !== undefined) {
    if (known.slot !== slot) return errorReply(crossSlot);
    // If the keys are no longer where the first ones are watched, EXEC has to fail.
    if (isError((await exchange.call(known.link, command, known.isAsking))[0]!)) known.link.close();
    return written((reply) => reply.ok());
  }
  const replies = await exchange.follow(slot, async (peer, isAsking) => {
    // The transaction may have scripts.
    const watch = new Watch(links, links.acquire(peer, session, true), slot, isAsking);
    let result: Buffer[] = [];
    try {
      return result = await exchange.call(watch.link, command, isAsking);
    } finally {
      if (exchange.isClosed || result.length === 0 || isError(result[0]!)) watch.release();
      else session.remoteWatch = watch;
    }
  });
  return replies[0]!;
}

/** Executes EXEC. It takes what it needs of the session before it returns, so that the caller can end the transaction. */
export async function executeTransaction(exchange: Exchange, transaction: Transaction): Promise<Buffer> {
  const { session } = exchange;
  const watch = session.remoteWatch as Watch | undefined;
  const homes = new KeyHomes();
  homes.find(transaction.whole().request, 1);
  const slot = homes.keys.length === 0 ? watch!.slot : homes.slot;
  const aborted = written((reply) => reply.nilArray(), session.modes.resp);
  if (homes.isCrossed || (watch !== undefined && watch.slot !== slot) || !watchesOnly(session, slot)) return errorReply(crossSlot);
  if (!transaction.commands.every((each) => mayBeCarried[each.id] === 1 || (rows[each.id] === select && each.text(1) === '0'))) return errorReply(execRejected(localCommandInTransaction));
  // A watch on this node says nothing once its slot has begun to move.
  if (session.watchedShards.size > 0) return aborted;
  const { door } = exchange.parts;
  const command = commandOf(transaction.commands.map((each) => {
    noteScript(door.scripts, each);
    return withScriptText(door, session, each);
  }), transaction.asSent);
  if (watch === undefined) {
    return replyOf(await exchange.follow(slot, (peer, isAsking) =>
      exchange.withPrivateLink(peer, command.isScript, (link) => send(exchange, link, command, isAsking))));
  }
  if (!watch.link.isOpen || watch.link.profile !== profileOf(session, true)) return aborted;
  session.remoteWatch = undefined;
  try {
    const replies = await send(exchange, watch.link, command, watch.isAsking);
    return exchange.redirectIn(replies, slot) === undefined ? replyOf(replies) : aborted;
  } finally {
    exchange.parts.links.release(watch.link);
  }
}

/** Whether the keys that the client watches on this node are all of one slot. */
function watchesOnly({ watchedKeys }: Session, slot: number): boolean {
  return [...watchedKeys].every((named) => {
    const key = Buffer.from(named.slice(named.indexOf(' ') + 1), 'latin1');
    return keySlot(key, 0, key.length) === slot;
  });
}

function commandOf(commands: readonly Request[], withConditions: Request | undefined): Command {
  return {
    bytes: Buffer.concat([multi, written((writer) => { for (const command of commands) writeRequest(writer, command); }), withConditions === undefined ? exec : encodeWords(wordsOf(withConditions))]),
    replyCount: commands.length + 2,
    isRead: commands.every(({ id }) => isReadOf[id] === 1),
    isScript: commands.some(({ id }) => isScriptOf[id] === 1),
  };
}

async function send(exchange: Exchange, link: Link, command: Command, isAsking: boolean): Promise<Buffer[]> {
  const replies = await exchange.call(link, command, isAsking);
  // The link may be left in a transaction.
  if (isError(replies.at(-1)!)) link.close();
  // Without MULTI the commands were executed one by one, or refused.
  if (replies.length > 1 && isError(replies[0]!) && !replies.every(isError)) throw new Unanswerable();
  return replies;
}

/** Returns the reply to EXEC. The client has been told QUEUED already, so the reason why a command was not queued goes into it. */
function replyOf(replies: readonly Buffer[]): Buffer {
  const reason = replies.slice(0, -1).map(errorOf).find((text) => text !== undefined);
  return reason === undefined ? replies.at(-1)! : errorReply(execRejected(reason));
}
