/** Picks the clients of a door that ACTIVITY shows, so that its reply stays small with any number of them. */
import { memberUser } from '../../commands/acl/access.ts';
import { ageSeconds, idleSeconds } from '../../commands/connection/client-line.ts';
import { labelOf } from '../../door/clients/label.ts';
import type { Session } from '../../door/clients/session.ts';
import type { ClientActivity, Clients } from '../../health/activity.ts';

export function clientsOf(sessions: readonly Session[], nowMs: number): Clients {
  const clients = sessions.filter(isApplication).map((session): ClientActivity => {
    const { id, connection: { receivedBytes, output }, replies } = session;
    return {
      ...labelOf(session), id, command: session.lastCommandName ?? '', isListener: session.listens,
      ageSeconds: ageSeconds(session, nowMs), idleSeconds: idleSeconds(session, nowMs),
      sentBytes: receivedBytes, receivedBytes: output.takenBytes, unreadBytes: output.pendingBytes + replies.earlyBytes,
    };
  });
  return { count: clients.length, notable: notableOf(clients) };
}

export function notableOf(clients: readonly ClientActivity[]): ClientActivity[] {
  const top = (count: number, figure: (client: ClientActivity) => number): ClientActivity[] =>
    clients.toSorted((a, b) => figure(b) - figure(a)).slice(0, count);
  const busiest = top(100, ({ sentBytes, receivedBytes }) => sentBytes + receivedBytes);
  return [...new Set([...busiest, ...top(10, ({ unreadBytes }) => unreadBytes), ...top(10, ({ id }) => id)])];
}

/** A forwarded client counts at the member to which it is connected. */
function isApplication({ who: { isInternal, isReplica, isMember, relayed, user } }: Session): boolean {
  return !isInternal && !isReplica && !isMember && relayed === undefined && user !== memberUser;
}
