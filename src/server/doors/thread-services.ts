/**
 * What a front door in a thread of its own has in the place of the node. It knows enough to see that a command may be executed. Whatever has to
 * be rejected or redirected it leaves to the main thread, which has the texts, the counters and the logs for that.
 */
import { Denial, Judge } from '../../acl/judge.ts';
import { ShardUsers } from '../../acl/shard-users.ts';
import { ordinaryUser, type User } from '../../acl/user.ts';
import { assert } from '../../base/assert.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { type Control, Setting } from '../../channel/control.ts';
import type { ShardStats } from '../../channel/shard-stats.ts';
import type { Client } from '../../commands/call/client.ts';
import type { DoorCall } from '../../commands/call/door-call.ts';
import type { Node } from '../../commands/call/node.ts';
import type { Session } from '../../door/clients/session.ts';
import { endCommands } from '../../door/closing.ts';
import type { DoorServices } from '../../door/door-services.ts';
import type { Door } from '../../door/door.ts';
import { doorCommandBytesMax, ThreadRules } from '../../door/judge/main-commands.ts';
import { slotInputOf } from '../../door/slot-decision.ts';
import type { NodeView, SlotView } from '../../door/threads/node-view.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { defaultRequestLimits } from '../../protocol/request-limits.ts';
import type { Request } from '../../protocol/request.ts';
import { closeForQueryLimit, countDoorCall, isOutOfMemory, logDefect } from '../door-duties.ts';

/** A command of the door takes less time than this, unless the thread is interrupted. */
const doorCommandUsMax = 1000;

export interface ThreadServicesParts {
  readonly control: Control;
  readonly keyspaces: readonly Keyspace[];
  readonly clock: Clock;
  readonly stats: ShardStats;
  readonly logger: Logger;
  readonly door: () => Door;
  readonly isOverLimit: (session: Session) => boolean;
  readonly lend: (session: Session) => void;
}

export class ThreadServices implements DoorServices {
  /** Only commands whose rows say `needsOnlySession` are executed on it. */
  readonly node: Node;
  readonly rules = new ThreadRules();
  readonly requestLimits = defaultRequestLimits();
  /** It has its values with the first view, which comes before the first client. */
  readonly config = { values: {} as NodeView['values'] };
  readonly lend: (session: Session) => void;
  readonly outputLimitReached: (session: Session) => boolean;
  hasView = false;

  readonly #parts: ThreadServicesParts;
  readonly #restricted: ShardUsers;
  readonly #unrestricted = new Map<string, User>();
  readonly #judge = new Judge();
  #owners: SlotView['owners'] = [];
  #isClosed = false;

  constructor(parts: ThreadServicesParts) {
    const { control, clock, stats, logger } = parts;
    this.#parts = parts;
    this.lend = parts.lend;
    this.outputLimitReached = parts.isOverLimit;
    this.#restricted = new ShardUsers(control.userRules);
    this.node = {
      config: this.config, clock, stats, logger,
      get door() { return parts.door(); },
      access: { refusalOf: (client: Client, request: Request) => (this.#mayExecute(client, request) ? '' : 'NOPERM') },
      noteDefect: (command: string, error: unknown, details?: object) => logDefect(logger, command, error, details),
    } as unknown as Node;
  }

  /** Has the door judge by a new view from here on. */
  follow(view: NodeView): void {
    const door = this.#parts.door();
    const { values } = view;
    this.hasView = true;
    this.config.values = values;
    this.requestLimits.maxBulkBytes = values['proto-max-bulk-len'];
    this.rules.wantsAll = view.wantsAll;
    this.rules.logsDoorCommands = isLogged(values['slowlog-log-slower-than'], doorCommandUsMax) ||
      isLogged(values['commandlog-request-larger-than'], doorCommandBytesMax) || isLogged(values['commandlog-reply-larger-than'], doorCommandBytesMax);
    this.#owners = view.slots?.owners ?? this.#owners;
    door.follow(view);
    if (view.isClosed && !this.#isClosed) endCommands(door);
    this.#isClosed = view.isClosed;
  }

  /** Returns the user of the client at a position. The rules of restricted users are in shared memory, as scripts need them too. */
  userOf(position: number, name: string): User {
    if (!this.#unrestricted.has(name)) this.#unrestricted.set(name, ordinaryUser(name));
    return this.#restricted.of(position) ?? this.#unrestricted.get(name)!;
  }

  authenticationRequired(): boolean {
    return false;
  }

  onConnect(): void {}

  onDisconnect(session: Session): void {
    session.connection.input.release();
  }

  onDoorCommand(_session: Session, call: DoorCall, us: number): void {
    countDoorCall(this.#parts.stats, call, us, this.config.values['latency-tracking']);
  }

  queryBufferLimitBytes(): number {
    return this.config.values['client-query-buffer-limit'];
  }

  onQueryBufferLimit(session: Session): void {
    closeForQueryLimit({ ...this.#parts, door: this.#parts.door() }, session);
  }

  slotInput(session: Session, flags: number, situation: number): number {
    return slotInputOf(session.modes, flags, this.config.values['cluster-allow-reads-when-down'], situation);
  }

  /** Only clients that are blocked when their slot moves away are told this. */
  endpointOf({ connection: { kind, isIpv6 } }: Session, slot: number): string {
    return this.#owners.find(({ start, end }) => start <= slot && slot <= end)?.endpoints[(kind === 'tls' ? 2 : 0) + (isIpv6 ? 1 : 0)] ?? '';
  }

  isOutOfMemory(): boolean {
    return isOutOfMemory(this.#parts, this.#parts.clock);
  }

  noteArrival(): number {
    const { clock, control } = this.#parts;
    const nowMs = clock.now();
    const dueMs = control.settings[Setting.tickDueMs]!;
    this.rules.isOverdue = dueMs !== 0 && nowMs > dueMs;
    return nowMs;
  }

  beforeTurn(): void {
    if (this.#parts.control.settings[Setting.tickDueMs] !== 0) this.noteArrival();
  }

  afterReplies(): void {}

  countPresent = leftToMain;
  whenFreed = leftToMain;
  onForeignProtocol = leftToMain;

  #mayExecute({ who, modes }: Client, request: Request): boolean {
    return this.#judge.judge(who.account as User, request, modes.db) === Denial.none;
  }
}

/** Whether a log with this threshold takes something of at most this size or time. */
function isLogged(threshold: number, most: number): boolean {
  return threshold >= 0 && threshold <= most;
}

function leftToMain(): never {
  assert(false, 'a door lends a client to the main thread for this');
}
