/** What the main thread's door asks of the rest of the node, and tells it. */
import { isChange, namesOfChange } from '../../audit/changes.ts';
import type { AnyDoorCall } from '../../commands/call/door-call.ts';
import type { ShardCommand } from '../../commands/table/command.ts';
import { rows } from '../../commands/table/table.ts';
import { labelOf } from '../../door/clients/label.ts';
import type { Session } from '../../door/clients/session.ts';
import type { DoorServices } from '../../door/door-services.ts';
import { SlotAnswer } from '../../door/slot-decision.ts';
import type { Request } from '../../protocol/request.ts';
import type { ChangeLog } from '../audit/change-log.ts';
import { DoorDuties, type DutyParts } from './door-duties.ts';
import { whenFreed } from '../freed-memory.ts';
import type { Host } from '../host.ts';
import type { Membership } from '../cluster/membership.ts';
import { unsavedError } from '../persistence/unsaved-error.ts';
import type { Replication } from '../replication/replication.ts';

interface ServicesNode extends Host {
  readonly membership: Membership;
  readonly changes: ChangeLog;
  readonly replication: Host['replication'] & Replication;
}

export class Services extends DoorDuties implements DoorServices {
  readonly wholeNode: ServicesNode;
  #logErrno = 0;

  constructor(node: ServicesNode, parts: DutyParts) {
    super(node, parts);
    this.wholeNode = node;
    // A start may begin new append-only files before the door's first turn.
    this.stampLogs();
    this.forgetters.unshift((session) => node.membership.migrations?.onDisconnect(session), (session) => node.replication.onDisconnect(session));
  }

  override onConnect(session: Session): void {
    this.wholeNode.connectionsReceived++;
    super.onConnect(session);
  }

  override onDoorCommand(session: Session, call: AnyDoorCall, us: number): void {
    if (isChange(call.id) && !call.failed && !session.who.isInternal) {
      // What shards have done before comes first in the log.
      this.wholeNode.takeReports();
      this.wholeNode.changes.note(call.id, namesOfChange(call.id, { argc: call.argc, text: (i) => call.latin1(i) }), labelOf(session));
    }
    super.onDoorCommand(session, call, us);
  }

  endpointOf(session: Session, slot: number, answer: number): string {
    const { kind, isIpv6 } = session.connection;
    return this.wholeNode.cluster!.redirectEndpoint(answer === SlotAnswer.ask ? 'ask' : 'moved', slot, kind === 'tls', isIpv6);
  }

  whenFreed(request: Request, db: number): Promise<void> | undefined {
    const isLazyByDefault = this.wholeNode.config.values['lazyfree-lazy-user-flush'];
    const { awaitsFreeing, databases } = rows[request.id] as ShardCommand;
    const isAll = databases === 'all';
    const isSync = awaitsFreeing!(request, isLazyByDefault);
    const freed = isSync ? whenFreed(this.wholeNode, isAll ? undefined : db) : undefined;
    const { saves } = this.wholeNode.persistence;
    return isAll && (saves.hasSavePoints || saves.isRunning) ? this.#whenFlushSaved(freed) : freed;
  }

  async #whenFlushSaved(freed: Promise<void> | undefined): Promise<void> {
    // FLUSHALL is sent once the caller has returned, and the order has to come behind it.
    await freed;
    await this.wholeNode.order(() => ({ order: 'hello' }));
    await this.wholeNode.persistence.saves.saveAfterFlush();
    // A snapshot keeps the keys in memory until it is cancelled.
    if (freed !== undefined) await whenFreed(this.wholeNode);
  }

  noteArrival(uptimeMs = this.wholeNode.clock.uptimeMs()): number {
    const { clock, due } = this.wholeNode;
    const nowMs = clock.timeAt(uptimeMs);
    if (nowMs > due.atMs) {
      due.act();
      this.wholeNode.door.planTurn();
    }
    this.stampLogs();
    return nowMs;
  }

  /** Does what is overdue before commands go on that have waited, tells the logs the time, and has writes refused while they cannot be saved. */
  beforeTurn(): void {
    const { clock, due } = this.wholeNode;
    if (due.atMs !== Infinity && clock.now() > due.atMs) due.act();
    this.stampLogs();
    this.#followLogError();
  }

  #followLogError(): void {
    const { logControl, door } = this.wholeNode;
    const errno = logControl.refusal;
    if (errno === this.#logErrno) return;
    this.#logErrno = errno;
    door.refusals.set({ unsaved: errno === 0 ? '' : unsavedError(logControl) });
  }

  /**
   * Sends what was written to replicas and to the destinations of migrations, together with the answers. That includes writes
   * that the door itself has executed in this turn.
   */
  afterReplies(): void {
    // The turn has taken its wake-ups since `beforeTurn`, so no other turn would follow for a change in between.
    this.#followLogError();
    this.wholeNode.doors.takeBytes();
    this.wholeNode.membership.migrations?.pump();
    this.wholeNode.replication.pump();
  }
}
