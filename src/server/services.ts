/** What the door asks of the rest of the node, and tells it. */
import type { DoorCall } from '../commands/call/door-call.ts';
import type { ShardCommand } from '../commands/table/command.ts';
import { rows } from '../commands/table/table.ts';
import type { Session } from '../door/clients/session.ts';
import type { DoorServices } from '../door/door-services.ts';
import { SlotAnswer, slotInputOf } from '../door/slot-decision.ts';
import type { Request } from '../protocol/request.ts';
import type { ClientLimits } from './client-limits.ts';
import type { CommandRecords } from './command-records.ts';
import { closeForQueryLimit, isOutOfMemory } from './door-duties.ts';
import { whenFreed } from './freed-memory.ts';
import type { Guard } from './guard.ts';
import type { Host } from './host.ts';
import { runInternally } from './internal-client.ts';
import type { Membership } from './membership.ts';
import { unsavedError } from './persistence/unsaved-error.ts';
import type { Replication } from './replication/replication.ts';

interface ServicesParts {
  readonly node: Host;
  readonly guard: Guard;
  readonly clientLimits: ClientLimits;
  readonly records: CommandRecords;
  readonly membership: Membership;
  readonly replication: Replication;
}

export class Services implements DoorServices {
  readonly node: Host;
  readonly #parts: ServicesParts;
  readonly #forgetters: readonly ((session: Session) => void)[];
  #logErrno = 0;

  constructor(parts: ServicesParts) {
    const { node, membership, replication, clientLimits } = parts;
    this.node = node;
    this.#parts = parts;
    this.#forgetters = [
      (session) => membership.migrations?.onDisconnect(session),
      (session) => node.messages.leave(session),
      (session) => replication.onDisconnect(session),
      (session) => node.tracking.leave(session),
      (session) => clientLimits.forget(session),
      (session) => node.monitors.remove(session),
    ];
  }

  authenticationRequired(): boolean {
    return this.#parts.guard.access.needsPassword;
  }

  onConnect(session: Session): void {
    this.node.connectionsReceived++;
    this.#parts.guard.recognise(session);
  }

  /** Has each part of the node forget a client, also if one of them meets a defect: nobody may go on with a client that is gone. */
  onDisconnect(session: Session): void {
    const { connection } = session;
    for (const forget of this.#forgetters) {
      try {
        forget(session);
      } catch (error) {
        this.node.noteDefect('the end of a client', error);
      }
    }
    // A door counts the traffic of its own sockets.
    if (session.home !== undefined) return;
    this.node.receivedBytesGone += connection.receivedBytes;
    this.node.writtenBytesGone += connection.output.writtenBytes;
  }

  onDoorCommand(session: Session, call: DoorCall, us: number): void {
    this.node.doorThreads?.confirm();
    if (session.who.isInternal && !session.who.isPrimary) return;
    this.node.monitors.noteDoorCommand(session, call);
    this.#parts.records.countDoorCall(session, call, us);
  }

  queryBufferLimitBytes(): number {
    return this.node.config.values['client-query-buffer-limit'];
  }

  onQueryBufferLimit(session: Session): void {
    closeForQueryLimit(this.node, session);
  }

  onForeignProtocol(session: Session): void {
    this.node.logger.warning('Possible SECURITY ATTACK: a client sends POST or Host:, as a browser does in an attack (cross protocol scripting). Closing it', {
      address: session.connection.peerAddress,
    });
    this.node.door.closeNow(session);
  }

  outputLimitReached(session: Session): boolean {
    return this.#parts.clientLimits.isOver(session);
  }

  slotInput(session: Session, flags: number, situation: number): number {
    return slotInputOf(session.modes, flags, this.node.config.values['cluster-allow-reads-when-down'], situation);
  }

  endpointOf(session: Session, slot: number, answer: number): string {
    const { kind, isIpv6 } = session.connection;
    return this.node.cluster!.redirectEndpoint(answer === SlotAnswer.ask ? 'ask' : 'moved', slot, kind === 'tls', isIpv6);
  }

  async countPresent(keys: readonly Uint8Array[]): Promise<number> {
    return Number(await runInternally(this.node.door, 'EXISTS', ...keys));
  }

  whenFreed(request: Request): Promise<void> | undefined {
    const isLazyByDefault = this.node.config.values['lazyfree-lazy-user-flush'];
    return (rows[request.id] as ShardCommand).awaitsFreeing!(request, isLazyByDefault) ? whenFreed(this.node) : undefined;
  }

  isOutOfMemory(): boolean {
    return isOutOfMemory(this.node.pool, this.node.clock);
  }

  noteArrival(): number {
    const { clock, due } = this.node;
    const nowMs = clock.now();
    if (nowMs > due.atMs) due.act();
    return nowMs;
  }

  /** Does what is overdue before commands go on that have waited, tells the logs the time, and has writes refused while they cannot be saved. */
  beforeTurn(): void {
    const { logControl, config, clock, door, due } = this.node;
    if (due.atMs !== Infinity && clock.now() > due.atMs) due.act();
    logControl.setSecond(config.values['aof-timestamp-enabled'] ? Math.floor(clock.now() / 1000) : 0);
    const errno = logControl.refusal;
    if (errno === this.#logErrno) return;
    this.#logErrno = errno;
    door.writeRefusal = errno === 0 ? '' : unsavedError(logControl);
  }

  /**
   * Sends what was written to replicas and to the destinations of migrations, together with the answers. That includes writes
   * that the door itself has executed in this turn.
   */
  afterReplies(): void {
    this.#parts.membership.migrations?.pump();
    this.#parts.replication.pump();
  }
}
