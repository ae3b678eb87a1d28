/**
 * The sockets that clients connect to: TCP and TLS on every address of `bind`, and a unix socket.
 *
 * A connection is admitted, gets its socket options, and goes to the thread that serves it (new-sockets.ts), where a TLS handshake takes place
 * too. If there are no file descriptors left, waiting connections are closed, and accepting never stops.
 *
 * Node opens the sockets. Where there is a wire, that takes them over and accepts (wire/wire-listeners.ts).
 */
import { closeSync } from 'node:fs';
import type { Server, Socket } from 'node:net';
import { getSystemErrorMessage } from 'node:util';
import { OneAtATime } from '../base/one-at-a-time.ts';
import type { ConfigValues } from '../config/options.ts';
import { acceptOn, canTakeDescriptors, handleOf, idleSocketOf, idleSocketOver, peerAddressOf, stopAccepting } from './accept.ts';
import type { Acceptor, ConnectionHandle } from './accept.ts';
import { isFinal, probationSign, refuseForOrigin, refuseForRoom, turnAway } from './admission.ts';
import type { Admission, Refusal } from './admission.ts';
import { maxNewConnections } from '../protocol/errors.ts';
import type { ConnectionKind } from './connection.ts';
import { acceptFastOpen, type FastOpenState } from './fast-open.ts';
import { ListenError, listenOrSkip } from './listen-error.ts';
import { collide, listenPlan } from './listen-plan.ts';
import type { PlannedSocket, PlanValues } from './listen-plan.ts';
import { type NewSocket, type NewSocketHooks, NewSockets } from './new-sockets.ts';
import { hostOf } from './peer-address.ts';
import type { TlsSettings } from './tls-settings.ts';
import { Turnstile } from './turnstile.ts';
import { acceptOnUnixSocket, closeKeepingFile } from './unix-socket.ts';
import { type AcceptedSocket, isAccepted, peerHostOf } from './wire/accepted-socket.ts';
import type { KeepAlive } from './wire/wire-listeners.ts';

export type ListenValues = PlanValues & Pick<ConfigValues,
  'tcp-backlog' | 'tcp-keepalive' | 'unixsocketperm' | 'max-new-connections-per-cycle' | 'tcp-fast-open'>;

/** The threads that sockets are handed to. */
export interface SocketTakers {
  /** Those that get new clients. */
  readonly active: readonly unknown[];
  useTls(settings: TlsSettings | undefined): void;
  /** A TLS client is told `refusal` after its handshake. Returns false if the socket cannot be handed over. */
  take(socket: AcceptedSocket | Socket, kind: ConnectionKind, refusal: Refusal | undefined): boolean;
}

export interface ListenerHooks extends Admission, NewSocketHooks<NewSocket> {
  /** The threads that serve sockets; undefined if this thread serves all of them. */
  readonly threads?: SocketTakers | undefined;
}

interface OpenSocket {
  readonly planned: PlannedSocket;
  /** Resolves when the address is free again. */
  readonly close: () => Promise<void>;
}

/** An accepted connection that waits for its turn. */
interface Newcomer {
  readonly handle: AcceptedSocket | ConnectionHandle;
  readonly kind: ConnectionKind;
  /** Whether it comes from the host of a member of this node's group. */
  readonly mayBeMember: boolean;
}

export class Listeners {
  /** The number of connections that were turned away, for whatever reason. */
  rejectedCount = 0;
  /** Whether clients may send data with their first packet, as tcp-fast-open asks for. */
  fastOpen: FastOpenState = 'off';
  readonly #hooks: ListenerHooks;
  readonly #own: NewSockets<NewSocket>;
  readonly #open = new Map<string, OpenSocket>();
  readonly #turnstile = new Turnstile<Newcomer>(1, (newcomer) => this.#admit(newcomer));
  /** Connections from addresses that connect too fast. */
  readonly #delayed = new Set<Newcomer>();
  #keepAlive = keepAliveOf(0);
  readonly #changes = new OneAtATime();

  constructor(hooks: ListenerHooks) {
    this.#hooks = hooks;
    this.#own = new NewSockets(hooks);
    // The limit holds for each door. With many doors, each connection would otherwise cost this thread a message of its own.
    if (hooks.wire !== undefined) hooks.wire.listeners.perTurn = () => this.#turnstile.perTurn * (hooks.threads?.active.length || 1);
  }

  /** The sockets that are open, without the addresses that were skipped. */
  get sockets(): PlannedSocket[] {
    return Array.from(this.#open.values(), ({ planned }) => planned);
  }

  /** Opens the sockets. Rejects with ListenError if there is not at least one; nothing is open then. */
  async open(values: ListenValues): Promise<void> {
    await this.reconfigure(values);
    if (this.#open.size > 0) return;
    const line = 'Configured to not listen anywhere, exiting.';
    throw new ListenError(line, [line]);
  }

  /**
   * Changes to other values: opens what is new, then closes what is no longer wanted. Connections stay. A socket whose port is
   * needed for a new one is closed first. Rejects with ListenError; the former values hold then.
   */
  async reconfigure(values: ListenValues): Promise<void> {
    await this.#changes.use(async () => {
      const formerKeepAlive = this.#keepAlive;
      this.#useKeepAlive(keepAliveOf(values['tcp-keepalive']));
      this.#turnstile.perTurn = values['max-new-connections-per-cycle'];
      try {
        await this.#changeTo(listenPlan(values), values);
      } catch (error) {
        this.#useKeepAlive(formerKeepAlive);
        throw error;
      }
    });
  }

  /** Stops accepting, and closes connections that have not been reported yet. */
  async close(): Promise<void> {
    await this.#changes.use(async () => {
      await this.#shut([...this.#open.values()]);
      for (const { handle } of [...this.#delayed, ...this.#turnstile.sendAway()]) drop(handle);
      this.#delayed.clear();
      this.useTls(undefined);
    });
  }

  /** Sets the TLS settings of this thread and all doors, for later connections. */
  useTls(settings: TlsSettings | undefined): void {
    if (settings === this.#own.tlsSettings) return;
    this.#hooks.threads?.useTls(settings);
    this.#own.useTls(settings);
  }

  #useKeepAlive(keepAlive: KeepAlive): void {
    this.#keepAlive = keepAlive;
    this.#hooks.wire?.listeners.tune(keepAlive);
  }

  async #changeTo(plan: readonly PlannedSocket[], values: ListenValues): Promise<void> {
    const gone = [...this.#open.values()].filter(({ planned }) => plan.every(({ key }) => key !== planned.key));
    const fresh = plan.filter(({ key }) => !this.#open.has(key));
    const inTheWay = gone.filter(({ planned }) => fresh.some((wanted) => collide(wanted, planned)));
    await this.#shut(inTheWay);
    try {
      for (const planned of fresh) await this.#listen(planned, values);
    } catch (error) {
      await this.#shut(fresh.flatMap(({ key }) => this.#open.get(key) ?? []));
      for (const { planned } of inTheWay) await this.#listen(planned, values);
      throw error;
    }
    await this.#shut(gone.filter((socket) => !inTheWay.includes(socket)));
  }

  async #listen(planned: PlannedSocket, values: ListenValues): Promise<void> {
    const close = await listenOrSkip(planned, this.#hooks.logger, () => this.#beginAccepting(planned, values));
    if (close !== undefined) this.#open.set(planned.key, { planned, close });
  }

  async #beginAccepting(planned: PlannedSocket, values: ListenValues): Promise<OpenSocket['close']> {
    const { wire, logger } = this.#hooks;
    const acceptor = {
      take: (handle: Newcomer['handle']) => this.#accept(handle, planned.kind),
      failed: (errno: number) => logger.verbose(`Accepting client connection: ${getSystemErrorMessage(errno)}`),
    };
    const server = await this.#serverFor(planned, values, acceptor);
    if (wire === undefined) return () => stopAccepting(server);
    try {
      const close = wire.listeners.add(handleOf(server)!.fd!, planned, acceptor);
      wire.listeners.tune(this.#keepAlive);
      const removeFile = planned.kind === 'unix' ? closeKeepingFile(server, planned.path) : undefined;
      return async () => {
        removeFile?.();
        close();
      };
    } finally {
      if (server.listening) server.close();
    }
  }

  async #serverFor(planned: PlannedSocket, values: ListenValues, acceptor: Acceptor): Promise<Server> {
    const { 'tcp-backlog': backlog, unixsocketperm } = values;
    if (planned.kind === 'unix') return acceptOnUnixSocket(planned.path, backlog, unixsocketperm, acceptor);
    const { address, port } = planned;
    const server = await acceptOn({ host: address.host, port, backlog, ipv6Only: address.isIpv6 }, acceptor);
    if (values['tcp-fast-open']) this.#askForFastOpen(server, backlog);
    return server;
  }

  #askForFastOpen(server: Server, backlog: number): void {
    const refusal = acceptFastOpen(server, backlog);
    if (refusal !== '' && this.fastOpen !== 'unavailable') this.#hooks.logger.warning(`TCP fast open is off: ${refusal}`);
    this.fastOpen = refusal === '' ? 'on' : 'unavailable';
  }

  async #shut(sockets: readonly OpenSocket[]): Promise<void> {
    for (const { planned, close } of sockets) {
      this.#open.delete(planned.key);
      await close();
    }
  }

  #accept(handle: Newcomer['handle'], kind: ConnectionKind): void {
    const { throttle, memberHosts } = this.#hooks;
    const mayBeMember = kind !== 'unix' && (memberHosts?.size ?? 0) > 0 && memberHosts!.has(hostOfPeer(handle));
    const waitMs = throttle?.limitsConnections === true && !mayBeMember && kind !== 'unix' ? throttle.connectionWaitMs(hostOfPeer(handle)) : 0;
    const newcomer = { handle, kind, mayBeMember };
    // The wire accepts no more in a turn than may be admitted.
    if (waitMs === 0 && isAccepted(handle)) this.#admit(newcomer);
    else if (waitMs === 0) this.#turnstile.enter(newcomer);
    else if (waitMs === Infinity) this.#begin(handle, kind, maxNewConnections);
    else {
      this.#delayed.add(newcomer);
      setTimeout(() => this.#delayed.delete(newcomer) && this.#turnstile.enter(newcomer), waitMs).unref();
    }
  }

  #admit({ handle, kind, mayBeMember }: Newcomer): void {
    const unreportedCount = this.#own.handshakingCount + this.#delayed.size + this.#turnstile.length;
    const refusal = refuseForRoom(this.#hooks, unreportedCount);
    this.#begin(handle, kind, mayBeMember ? `${probationSign}${refusal ?? ''}` : refusal);
  }

  /** Has a thread serve a connection, or turns it away. A TLS client for whom there is no room cannot be told so, and is only closed. */
  #begin(handle: Newcomer['handle'], kind: ConnectionKind, early: Refusal | undefined): void {
    const { threads } = this.#hooks;
    const refusal = isFinal(early) ? early : refuseForOrigin(this.#hooks, kind, hostOfPeer(handle)) ?? early;
    if (isFinal(refusal)) this.rejectedCount++;
    if (isFinal(refusal) && kind !== 'tls') return turnAway(isAccepted(handle) ? idleSocketOf(handle.descriptor) : idleSocketOver(handle), refusal);
    if (isFinal(early)) return drop(handle);
    const socket = isAccepted(handle) ? handle : this.#tuned(idleSocketOver(handle), kind);
    if (threads === undefined || (kind === 'unix' && !canTakeDescriptors())) return this.#own.take({ socket, via: kind, refusal });
    return threads.take(socket, kind, refusal) ? undefined : drop(handle);
  }

  #tuned(socket: Socket, kind: ConnectionKind): Socket {
    if (kind === 'unix') return socket;
    const { idleSeconds, intervalSeconds, probeCount } = this.#keepAlive;
    socket.setNoDelay(true);
    if (idleSeconds > 0) socket.setKeepAlive(true, idleSeconds * 1000, intervalSeconds * 1000, probeCount);
    return socket;
  }
}

/** A silent client is given up after three probes. The first is sent after the time of tcp-keepalive, the others after a third of it each. */
function keepAliveOf(idleSeconds: number): KeepAlive {
  return { idleSeconds, intervalSeconds: Math.max(1, Math.floor(idleSeconds / 3)), probeCount: 3 };
}

/** Returns '' if the client has gone. */
function hostOfPeer(handle: Newcomer['handle']): string {
  return isAccepted(handle) ? peerHostOf(handle) : hostOf(peerAddressOf(handle));
}

function drop(handle: Newcomer['handle']): void {
  if (isAccepted(handle)) closeSync(handle.descriptor);
  else handle.close();
}
