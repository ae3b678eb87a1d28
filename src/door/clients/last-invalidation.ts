/**
 * A caching client that the server closes is first told to forget all keys, since nobody tracks them afterwards. The
 * close alone is not enough: before a cache hit, Jedis reads only the bytes that have arrived, and does not see it.
 */
import { fullNames } from '../../commands/table/table.ts';
import { InvalidationWriter } from '../../messages/invalidation-writer.ts';
import type { Session } from './session.ts';

const quitId = fullNames.indexOf('quit');

/** Returns the invalidation of all keys in the client's protocol; undefined if it gets no invalidations. */
export function invalidationFor({ modes, relay, subscriptions, lastInvalidation }: Session): Uint8Array | undefined {
  const isTarget = modes.isRedirectTarget || relay?.isTarget === true;
  if (!isTarget && modes.tracking?.redirectId !== 0) return lastInvalidation;
  if (modes.resp === 3) return new InvalidationWriter().push(undefined);
  return isTarget && subscriptions !== undefined ? new InvalidationWriter().message(undefined) : lastInvalidation;
}

/** Has to be called behind the client's last reply, which it might cache. Returns whether it has added anything. */
export function invalidateBeforeClose(session: Session): boolean {
  const { who, standIn, connection } = session;
  const leavesByItself = session.ended || session.lastCommand === quitId || connection.isClosed;
  // Another member's client is told by that member, and a stand-in's by its own door.
  if (session.isInvalidated || leavesByItself || who.relayed !== undefined || standIn !== undefined) return false;
  const invalidation = invalidationFor(session);
  if (invalidation === undefined) return false;
  session.isInvalidated = true;
  session.replies.push(invalidation);
  return true;
}
