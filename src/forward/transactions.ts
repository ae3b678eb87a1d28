/**
 * Transactions and watches of a client that has no link of its own. The door queues a transaction's commands as always; at EXEC they are sent
 * together between MULTI and EXEC on a private link, so the other node executes them atomically. A watch keeps its link for the EXEC.
 */
import type { RemoteWatch } from '../door/clients/forwarded.ts';
import type { Session } from '../door/clients/session.ts';
import { crossSlot } from '../protocol/cluster-errors.ts';
import { encodeRequest } from '../protocol/encode-request.ts';
import { execRejected } from '../protocol/errors.ts';
import type { Request } from '../protocol/request.ts';
import { type Command, commandOf, isReadOf, Lane, laneOf, wordsOf, writeRequest } from './command.ts';
import type { Exchange, Then } from './exchange.ts';
import type { Link } from './link.ts';
import { profileOf } from './links.ts';
import { errorOf, errorReply, isError, written } from './replies.ts';
import { withScriptText } from './scripts.ts';

export const multi = encodeRequest('MULTI');
const unwatch = encodeRequest('UNWATCH');

/** The keys that a client watches on another node, all of one slot. Closing the link breaks the watch. */
export interface Watch extends RemoteWatch {
  readonly link: Link;
  readonly slot: number;
  /** Whether the keys are on a node that is still importing their slot. */
  readonly isAsking: boolean;
}

/** Whether keys were watched where the transaction does not go: on this node, or on a link that is of no use any more. */
export function hasLostWatch(session: Session): boolean {
  const link = (session.remoteWatch as Watch | undefined)?.link;
  return session.watchedShards.size > 0 || (link !== undefined && !(link.isOpen && (session.relay !== undefined || link.profile === profileOf(session, true))));
}

export function watchKeys(exchange: Exchange, request: Request): void {
  const { session, pipeline, parts: { links } } = exchange;
  const { slot } = request;
  const command = { ...commandOf(request.id, wordsOf(request)), isRead: true };
  const known = session.remoteWatch as Watch | undefined;
  if (known !== undefined && known.slot !== slot) return exchange.answer(errorReply(crossSlot));
  if (known !== undefined) {
    return exchange.call(known.link, command, known.isAsking, ([reply]) => {
      // If the keys are no longer where the first ones are watched, EXEC has to fail.
      if (isError(reply)) known.link.close();
      exchange.answer(written((writer) => writer.ok()));
    });
  }
  return exchange.follow(slot, (peer, isAsking, then) => {
    // The transaction may have scripts.
    const link = links.acquire(peer, session, true);
    let isReleased = false;
    const release = (): void => {
      // The link may be another client's by now.
      if (!isReleased) link.ask(unwatch, (result) => (Array.isArray(result) && !isError(result[0]) ? links.release(link) : link.close()));
      isReleased = true;
    };
    exchange.call(link, command, isAsking, (replies) => {
      if (pipeline.session === undefined || isError(replies[0])) release();
      else session.remoteWatch = { link, slot, isAsking, release } satisfies Watch as Watch;
      then(replies);
    });
  }, ([reply]) => exchange.answer(reply));
}

/** Executes EXEC. It takes what it needs of the session before it returns, so that the caller can end the transaction. */
export function executeTransaction(exchange: Exchange, exec: Request): void {
  const { session, parts: { door, links } } = exchange;
  const { slot } = exec;
  const commands = session.transaction!.commands.map((each) => withScriptText(door, session, each));
  const command: Command = {
    bytes: Buffer.concat([multi, written((writer) => { for (const each of [...commands, exec]) writeRequest(writer, each); })]),
    replyCount: commands.length + 2,
    isRead: commands.every(({ id }) => isReadOf[id] === 1),
    lane: commands.some(({ id }) => laneOf[id] === Lane.script) ? Lane.script : Lane.write,
  };
  const send = (link: Link, isAsking: boolean, then: Then): void => exchange.call(link, command, isAsking, (replies) => {
    // The link may be left in a transaction.
    if (isError(replies.at(-1))) link.close();
    else links.release(link);
    // Without MULTI the commands were executed one by one, or refused.
    then(isError(replies[0]) && !replies.every(isError) ? [] : replies);
  });
  // The client has been told QUEUED already, so the reason why a command was not queued goes into the reply to EXEC.
  const answer: Then = (replies) => {
    const reason = errorOf(replies.slice(0, -1).find(isError));
    exchange.answer(reason === undefined ? replies.at(-1) : errorReply(execRejected(reason)));
  };
  const watch = session.remoteWatch as Watch | undefined;
  session.remoteWatch = undefined;
  if (watch === undefined) exchange.follow(slot, (peer, isAsking, then) => send(links.acquire(peer, session, command.lane === Lane.script), isAsking, then), answer);
  else send(watch.link, watch.isAsking, (replies) => answer(exchange.redirectIn(replies, slot) === undefined ? replies : [written((writer) => writer.nilArray(), session.modes.resp)]));
}
