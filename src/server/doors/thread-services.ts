/** What a front door in a thread of its own has in the place of the node: the main thread's view of it, and copies of its users and settings. */
import { assert } from '../../base/assert.ts';
import { Setting } from '../../channel/control.ts';
import type { AnyDoorCall } from '../../commands/call/door-call.ts';
import { type ClientLabel, labelOf, type NewLabel } from '../../door/clients/label.ts';
import type { Session } from '../../door/clients/session.ts';
import { endCommands } from '../../door/closing.ts';
import type { DoorServices } from '../../door/door-services.ts';
import { SlotAnswer } from '../../door/slot-decision.ts';
import type { NodeView, SlotView } from '../../door/threads/node-view.ts';
import { DoorDuties, type DutyParts } from './door-duties.ts';
import type { DoorNode } from './door-node.ts';
import type { MainCalls } from './main-calls.ts';

export interface ThreadServicesParts extends Pick<DutyParts, 'door' | 'soon' | 'report'> {
  readonly main: MainCalls;
  /** Tells the main thread who a client has become, for the slow log. */
  readonly onName: (session: Session, label: NewLabel, isFirst: boolean) => void;
  /** Has the main thread do its overdue tick, and send a view. */
  readonly onOverdue: () => void;
}

export class ThreadServices extends DoorDuties implements DoorServices {
  readonly main: MainCalls;
  /** Whether the configuration has come, which it does before the first client. */
  hasView = false;
  readonly #node: DoorNode;
  readonly #parts: ThreadServicesParts;
  readonly #labels = new WeakMap<Session, ClientLabel>();
  #slots: SlotView | undefined;

  constructor(node: DoorNode, parts: ThreadServicesParts) {
    const { main } = parts;
    super(node, {
      ...parts,
      passOn: () => assert(false, 'only the main thread delivers messages without a shard'),
      guard: { shared: { write() {} }, isCalling: (session) => main.isCalling(session) },
    });
    this.#node = node;
    this.#parts = parts;
    this.main = main;
  }

  override onConnect(session: Session): void {
    super.onConnect(session);
    this.#tellLabel(session);
  }

  override onDisconnect(session: Session): void {
    this.onMoved(session);
    this.main.forget(session);
  }

  /** Has all parts of this door forget a client. */
  onMoved(session: Session): void {
    super.onDisconnect(session);
  }

  /** Has the door judge by a new view from here on. */
  follow(view: NodeView): void {
    const { door, config } = this.#node;
    if (view.values !== undefined) {
      Object.assign(config.values, view.values);
      this.hasView = true;
      this.heedConfig();
    }
    this.#slots = view.slots ?? this.#slots;
    door.judge.isOverdue = false;
    door.follow(view);
    if (view.isClosed && !door.sessions.isClosed) endCommands(door);
  }

  override onDoorCommand(session: Session, call: AnyDoorCall, us: number): void {
    this.#tellLabel(session);
    super.onDoorCommand(session, call, us);
    this.figures.noteCounts();
  }

  #tellLabel(session: Session): void {
    const { name, user, relayed } = session.who;
    const told = this.#labels.get(session);
    if (name === (told?.name ?? '') && user === (told?.user ?? 'default') && (!relayed?.address || relayed.address === told?.address)) return;
    const label = labelOf(session);
    this.#labels.set(session, label);
    this.#parts.onName(session, { ...label, fromChange: this.#node.pool.control.audit.nextChange }, told === undefined);
  }

  endpointOf({ connection: { kind, isIpv6 } }: Session, slot: number, answer: number): string {
    const { places, owners, importers } = this.#slots!;
    const endpoints = (answer === SlotAnswer.ask ? importers.get(slot) : undefined) ?? owners[places?.[slot] ?? -1];
    return endpoints?.[(kind === 'tls' ? 2 : 0) + (isIpv6 ? 1 : 0)] ?? '';
  }

  whenFreed(): never {
    assert(false, 'the main thread executes what waits for memory to be freed');
  }

  noteArrival(uptimeMs = this.#node.clock.uptimeMs()): number {
    const { clock, door: { judge }, pool: { control } } = this.#node;
    const nowMs = clock.timeAt(uptimeMs);
    const dueMs = control.settings[Setting.tickDueMs]!;
    if (this.hasView) this.stampLogs();
    if (dueMs === 0 || nowMs <= dueMs || judge.isOverdue) return nowMs;
    judge.isOverdue = true;
    this.#parts.onOverdue();
    return nowMs;
  }

  beforeTurn(): void {
    if (this.#node.pool.control.settings[Setting.tickDueMs] !== 0) this.noteArrival();
    else if (this.hasView) this.stampLogs();
  }

  afterReplies(): void {
    this.figures.noteCounts();
    this.main.pump();
  }
}
