/** Does for one door what the node asks of all. door-node.ts and commands/call/doors.ts say what each task does. */
import type { Client } from '../../commands/call/client.ts';
import type { ClientFilter } from '../../commands/call/doors.ts';
import { testOf } from '../../commands/connection/client-filter.ts';
import { clientBytes, clientLine } from '../../commands/connection/client-line.ts';
import type { Session } from '../../door/clients/session.ts';
import { closeAll, isAnswering, withdrawBlocked } from '../../door/closing.ts';
import { Behind } from '../../door/deliveries.ts';
import type { NewsDesk } from '../../messages/news-desk.ts';
import { discardOnClose, kernelBytesOf } from '../../socket/kernel-buffers.ts';
import type { DoorForwarding } from './forwarding.ts';
import { runInternally } from './internal-client.ts';
import { countsForLimit } from './client-figures.ts';
import type { ClientMemory } from './client-memory.ts';
import { clientsOf } from './notable-clients.ts';
import type { DoorNode, NodeTasks } from './door-node.ts';

export interface TaskParts {
  readonly news: NewsDesk<Client>;
  readonly forwarding: DoorForwarding;
  readonly memory: Pick<ClientMemory, 'giveBack'>;
  /** Absent but in the main thread. */
  readonly disconnectPrimary?: () => void;
}

export function makeTasks(node: DoorNode, parts: TaskParts): NodeTasks {
  const { news: { broker, tracking }, forwarding, memory, disconnectPrimary } = parts;
  const matching = (filter: ClientFilter): Session[] =>
    node.door.sessions.clients(testOf(filter, Math.floor(node.clock.now())));
  const inOrder = (step: () => void, behind?: Behind): void => void node.door.deliveries.inOrder(step, behind);
  const awaitClosed = async (): Promise<void> => { await node.door.judge.forwarding?.awaitClosed(); };
  return {
    listClients(filter) {
      const nowMs = Math.floor(node.clock.now());
      return matching(filter).map((session) => [session.id, clientLine(session, nowMs)]);
    },
    async killClients(filter, askingId) {
      const victims = matching(filter).filter(({ id }) => id !== askingId || filter.skipsMe === false);
      for (const victim of victims) {
        if (victim.id === askingId) victim.closing = true;
        else if (victim.who.isPrimary) disconnectPrimary!();
        else node.door.closeNow(victim);
      }
      await node.door.judge.forwarding?.awaitClosed();
      return victims.length;
    },
    awaitClosed,
    unblock(id, error) {
      const session = node.door.sessions.byId(id);
      return session !== undefined && !session.who.isInternal && node.door.unblock(session, error);
    },
    channels: (kind) => [...broker.names(kind)],
    claimTarget(name) {
      const target = node.door.sessions.byName(name);
      if (target !== undefined) target.modes.isRedirectTarget = true;
      return target === undefined ? -1 : tracking.door;
    },
    async takeGuest(guest, target, hasMoved) {
      if (guest.mode.door !== tracking.door) return;
      await node.door.changeListening(() => tracking.takeGuest(guest, node.door.sessions.byName(target), hasMoved));
    },
    dropGuest: (id) => inOrder(() => tracking.dropGuest(id), Behind.batches),
    breakRedirect: (id) => inOrder(() => {
      const session = node.door.sessions.byId(id);
      if (session !== undefined) tracking.noteBroken(session);
    }),
    flushCaches: () => inOrder(() => tracking.noteFlush(), Behind.batches),
    confirm() {},
    isAnswering: () => isAnswering(node.door),
    withdrawBlocked: () => withdrawBlocked(node.door),
    closeAll: () => closeAll(node.door),
    stopWaits: (error) => node.door.keyWaits.stopAll(error),
    endTimedWaits: () => node.door.local.patience.endAll(),
    countPresent: (keys) => (node.door.links.door === 0 ? runInternally(node.door, 'EXISTS', ...keys).then(Number) : 0),
    showLines: (lines) => inOrder(() => node.door.monitors.deliver(Buffer.from(lines, 'latin1'))),
    watchedKeys: () => Array.from(node.door.sessions.watchers, ({ watchedKeys }) => watchedKeys).filter(({ size }) => size > 0),
    throttled: () => node.door.throttle.throttled().map(({ kind, name, connectionCount, commandCount }) => ({ kind, name, connectionCount, commandCount })),
    resetThrottled: () => node.door.throttle.resetCounts(),
    clientSizes: (countsSockets) => [...node.door.sessions].filter(countsForLimit).map((session) => {
      const bytes = clientBytes(session) + (countsSockets ? kernelBytesOf(session.connection) : 0);
      return { id: session.id, bytes, noEvict: session.modes.noEvict };
    }),
    evictClients(ids, resets) {
      const evicted = new Set(ids);
      for (const session of node.door.sessions.clients(({ id }) => evicted.has(id))) {
        if (resets) discardOnClose(session.connection);
        node.door.closeNow(session);
      }
    },
    notableClients: () => clientsOf(node.door.sessions.clients(), node.clock.now()),
    giveBack: () => memory.giveBack(),
    ...forwarding.tasks,
  };
}

/** Performs a task whose name and arguments have come from another thread. */
export function perform(tasks: object, name: string, args: readonly unknown[]): unknown {
  return (tasks as Record<string, (...given: readonly unknown[]) => unknown>)[name]!(...args);
}
