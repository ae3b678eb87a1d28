/** Picks the clients of a door that ACTIVITY shows, so that its reply stays small with any number of them. */
import { memberUser } from '../../commands/acl/access.ts';
import { ageSeconds, idleSeconds } from '../../commands/connection/client-line.ts';
import { labelOf } from '../../door/clients/label.ts';
import type { Session } from '../../door/clients/session.ts';
import { type Caller, type ClientActivity, type Clients, type Pool, poolOf } from '../../health/activity.ts';

const poolsMax = 20;
const idleSecondsMin = 3;

export function clientsOf(sessions: readonly Session[], nowMs: number): Clients {
  const clients = sessions.filter(isApplication).map((session): ClientActivity => {
    const { id, connection, replies, transaction, subscriptions: names } = session;
    const { receivedBytes, input, output } = connection;
    return {
      ...labelOf(session),
      id,
      command: session.lastCommandName ?? '',
      isListener: session.listens,
      ageSeconds: ageSeconds(session, nowMs),
      idleSeconds: idleSeconds(session, nowMs),
      sentBytes: receivedBytes,
      receivedBytes: output.takenBytes,
      unreadBytes: output.pendingBytes + replies.earlyBytes,
      inputBytes: input.length + (transaction?.byteLength ?? 0),
      queuedCount: transaction?.count ?? 0,
      commandCount: session.commandCount,
      subscriptionCount: names === undefined ? 0 : names.channels.size + names.patterns.size + names.shardChannels.size,
      isBlocked: session.wait.isBlocked || session.blockedBy !== undefined,
      isUnanswered: !replies.isSettled,
      isMonitor: session.modes.isMonitor,
      watch: session.isWatchBroken ? 'broken' : session.watchedKeys.size > 0 ? 'intact' : undefined,
    };
  });
  const pools = clients.map((client) => ({
    ...poolOf(client),
    count: 1,
    blockedCount: Number(client.isBlocked),
    idleCount: Number(client.idleSeconds >= idleSecondsMin && !client.isBlocked && !client.isListener),
  }));
  return joinClients([{ count: clients.length, notable: clients, pools }]);
}

export function joinClients(parts: readonly Clients[]): Clients {
  return {
    count: parts.reduce((sum, { count }) => sum + count, 0),
    notable: notableOf(parts.flatMap(({ notable }) => notable)),
    pools: largestPools(parts.flatMap(({ pools = [] }) => pools)),
  };
}

function notableOf(clients: readonly ClientActivity[]): ClientActivity[] {
  const top = (count: number, figure: (client: ClientActivity) => number): ClientActivity[] =>
    clients
      .filter((client) => figure(client) > 0)
      .toSorted((a, b) => figure(b) - figure(a))
      .slice(0, count);
  const picked = [
    // Clients that have sent nothing fill the list, which the live page shows.
    top(100, ({ sentBytes, receivedBytes }) => 1 + sentBytes + receivedBytes),
    top(20, ({ sentBytes, receivedBytes, ageSeconds: age }) => (sentBytes + receivedBytes) / (age + 1)),
    top(10, ({ unreadBytes }) => unreadBytes),
    top(10, ({ inputBytes = 0 }) => inputBytes),
    top(10, (client) => (client.isUnanswered && !client.isBlocked ? client.idleSeconds : 0)),
    top(3, ({ subscriptionCount = 0 }) => subscriptionCount),
    top(3, ({ isMonitor }) => Number(isMonitor)),
    top(20, ({ watch }) => Number(watch !== undefined)),
    top(10, ({ id }) => id),
  ];
  return [...new Set(picked.flat())];
}

function largestPools(parts: readonly Pool[]): Pool[] {
  const alike = Map.groupBy(parts, ({ address, name, user }) => `${address} ${name} ${user}`);
  const pools = Array.from(alike.values(), (same) => {
    const sum = (field: Exclude<keyof Pool, keyof Caller>): number =>
      same.reduce((total, part) => total + part[field], 0);
    return { ...same[0]!, count: sum('count'), idleCount: sum('idleCount'), blockedCount: sum('blockedCount') };
  });
  return pools.toSorted((a, b) => b.count - a.count).slice(0, poolsMax);
}

/** A forwarded client counts at the member to which it is connected. */
function isApplication({ who: { isInternal, isReplica, isMember, relayed, user } }: Session): boolean {
  return !isInternal && !isReplica && !isMember && relayed === undefined && user !== memberUser;
}
