/** What is done for every front door alike, whether it is the main thread's or not. */
import { copyOf } from '../../base/copy-bytes.ts';
import type { Logger } from '../../base/logger.ts';
import { Setting } from '../../channel/control.ts';
import { Figure } from '../../channel/door-figures.ts';
import { Counter } from '../../channel/shard-stats.ts';
import { memberUser } from '../../commands/acl/access.ts';
import type { Client } from '../../commands/call/client.ts';
import { type AnyDoorCall, DoorCall } from '../../commands/call/door-call.ts';
import { channelSlot } from '../../commands/pubsub/shard-channels.ts';
import { CommandFlag } from '../../commands/table/row-facts.ts';
import { flagsOf, fullNames } from '../../commands/table/table.ts';
import type { Session } from '../../door/clients/session.ts';
import { DoorAudit } from '../../door/door-audit.ts';
import type { Message } from '../../messages/message.ts';
import { NewsDesk } from '../../messages/news-desk.ts';
import { BufferSink } from '../../protocol/buffer-sink.ts';
import { ReplyWriter } from '../../protocol/reply-writer.ts';
import { defaultRequestLimits, type RequestLimits } from '../../protocol/request-limits.ts';
import type { Request } from '../../protocol/request.ts';
import type { LargeCommand, ReportedCommand, SlowCommand } from '../../shard/command-reports.ts';
import { ClientLimits } from './client-limits.ts';
import { ClientMemory } from './client-memory.ts';
import { ClientFigures } from './client-figures.ts';
import { type DoorNode, type NodeTasks, tellDoors } from './door-node.ts';
import { makeTasks } from './door-tasks.ts';
import { DoorView } from './door-view.ts';
import { DoorForwarding } from './forwarding.ts';
import { largeReplyBytes, ReadPause } from './read-pause.ts';
import { type DenialReport, Guard, type GuardParts } from './guard.ts';

/** What the members of a group tell each other all the time, which is no load of clients. */
const heartbeatId = fullNames.indexOf('group|tell');
const relayId = fullNames.indexOf('client|relay');

/** The reply of calls that are only reported. */
const noReply = new ReplyWriter(new BufferSink());

export interface DutyParts {
  /** The number of the door. */
  readonly door: number;
  readonly soon: (callback: () => void) => void;
  /** Takes what the main thread has to log. */
  readonly report: (report: SlowCommand | LargeCommand | DenialReport) => void;
  /** Takes a message that has not come through a shard to this set of other doors. */
  readonly passOn: (message: Message, doors: number) => void;
  readonly guard: Omit<GuardParts, 'onDenial' | 'audit'>;
  readonly disconnectPrimary?: () => void;
}

export abstract class DoorDuties {
  readonly requestLimits: RequestLimits = defaultRequestLimits();
  readonly node: DoorView;
  readonly news: NewsDesk<Client>;
  readonly guard: Guard;
  readonly forwarding: DoorForwarding;
  readonly figures: ClientFigures;
  readonly tasks: NodeTasks;
  audit: DoorAudit | undefined;
  /** What has to forget a client that has gone. */
  protected readonly forgetters: ((session: Session) => void)[];
  readonly #node: DoorNode;
  readonly #report: DutyParts['report'];
  readonly #limits: ClientLimits;
  readonly #memory: ClientMemory;
  readonly #readPause: ReadPause;

  constructor(node: DoorNode, { door, soon, report, passOn, guard, disconnectPrimary }: DutyParts) {
    const { audience, trackedKeys } = node.pool.control;
    const news = this.news = new NewsDesk<Client>({
      door, audience, trackedKeys, passOn,
      inOrder: (step) => node.door.deliveries.inOrder(step),
      deliver: (client, bytes, length, number) => node.door.deliveries.push(client as Session, bytes, length, number),
      onMissed: (client) => node.door.closeNow(client as Session),
      onBroken: (id) => tellDoors(node, 'breakRedirect', id),
      onLeft: (id) => tellDoors(node, 'dropGuest', id),
      onCommands: (lines) => node.door.monitors.deliver(lines),
      onScriptCall: (db, command) => node.door.monitors.deliverScriptCall(db, command),
      onLost: () => {
        node.logger.warning('Closing subscribers and monitors: the messages of one command exceed the free memory');
        const listeners = node.door.sessions.clients(({ subscriptions, modes }) => !!subscriptions || modes.isMonitor);
        for (const session of listeners) node.door.closeNow(session);
      },
      onDefect: (error) => node.noteDefect('push messages of the shards', error),
    });
    this.#node = node;
    this.#report = report;
    this.#limits = new ClientLimits(node);
    this.#readPause = new ReadPause(node);
    this.#memory = new ClientMemory(node, news.tracking);
    this.guard = new Guard(node, { ...guard, audit: () => this.audit, onDenial: (denial) => report({ kind: 'denial', denial }) });
    this.node = new DoorView(node, news, this.guard.access);
    this.forwarding = new DoorForwarding(node, soon, this.guard.logins);
    this.figures = new ClientFigures(node, news);
    this.tasks = makeTasks(node, {
      news, forwarding: this.forwarding, memory: this.#memory, ...(disconnectPrimary && { disconnectPrimary }),
    });
    this.forgetters = [
      (session) => news.broker.leave(session),
      (session) => news.tracking.leave(session),
      (session) => this.#limits.forget(session),
      (session) => node.door.monitors.remove(session),
    ];
  }

  /** Takes over the configuration. Returns the classes of keyspace events that shards have to tell. */
  heedConfig(): number {
    const { door, clock, pool, config: { values } } = this.#node;
    this.audit = values['audit-log'] === '' ? undefined : this.audit ?? new DoorAudit(pool.control.audit, clock, values.databases);
    this.requestLimits.maxBulkBytes = values['proto-max-bulk-len'];
    door.throttle.rates = {
      connectionsPerAddress: values['connections-per-second-per-address'],
      commandsPerAddress: values['commands-per-second-per-address'],
      commandsPerUser: values['commands-per-second-per-user'],
      refuses: values['beyond-rates'] === 'refuse',
    };
    this.#limitTrackedKeys();
    return this.news.notifications.configure(values['notify-keyspace-events']);
  }

  /** Has to be called ten times a second. */
  tick(): void {
    this.#limitTrackedKeys();
    this.figures.tick();
    this.#node.door.rollCall.tick();
    this.#node.door.timer.tick();
  }

  everySecond(nowMs: number): void {
    this.#node.door.throttle.tidy();
    this.#limits.everySecond(nowMs);
    this.#memory.everySecond();
    this.forwarding.everySecond();
  }

  /** Sets the timestamp that the AOF gets before the next write. Each door does so for its own commands, since the others may sleep. */
  protected stampLogs(): void {
    const { logControl, config, clock } = this.#node;
    // This is read before the clock, so a door that is held up cannot put its earlier second over another's.
    const former = logControl.second;
    const second = config.values['aof-timestamp-enabled'] ? Math.floor(clock.now() / 1000) | 0 : 0;
    if (second !== former && !logControl.setSecond(second, former)) this.stampLogs();
  }

  // These methods are DoorServices.

  authenticationRequired(): boolean {
    return this.guard.access.needsPassword;
  }

  onConnect(session: Session): void {
    this.guard.recognise(session);
  }

  /** Has each part of the node forget a client, also if one of them meets a defect: nobody may go on with a client that is gone. */
  onDisconnect(session: Session): void {
    for (const forget of this.forgetters) {
      try {
        forget(session);
      } catch (error) {
        this.#node.noteDefect('the end of a client', error);
      }
    }
    this.figures.noteCounts();
  }

  onDoorCommand(session: Session, call: AnyDoorCall, us: number): void {
    if ((session.who.isInternal && !session.who.isPrimary) || call.id === heartbeatId) return;
    this.#node.door.monitors.noteDoorCommand(session, call);
    if (!this.#isBetweenMembers(session, call.id)) this.countCall(call, us);
  }

  /** Whether a command is what the members of a group tell each other, or the confirmation of a synchronous replica. */
  #isBetweenMembers({ who }: Session, id: number): boolean {
    const { config, pool } = this.#node;
    if (who.isReplica) return pool.control.rounds.isOn;
    return (who.isPrimary || who.isMember || id === relayId || who.user === memberUser) && config.values.group.length > 0;
  }

  onWaitEnd(session: Session, request: Request, ns: number): void {
    const call = new DoorCall(session, this.node, noReply, request);
    call.nowMs = Math.floor(this.#node.clock.now());
    this.#countTime(call, ns / 1000);
  }

  #countTime(call: AnyDoorCall, us: number): void {
    const { stats, pool: { control: { settings } } } = this.#node;
    const ns = Math.round(us * 1000);
    stats.countCalls(call.id, 1, ns);
    stats.add(Counter.commandsProcessed, 1);
    if (settings[Setting.latencyTracking] === 1) stats.countLatency(call.id, ns, 1);
    const isLogged = (flagsOf[call.id]! & CommandFlag.skip_slowlog) === 0;
    const isForSlowLog = isLogged && settings[Setting.slowerThanUs]! >= 0 && us >= settings[Setting.slowerThanUs]!;
    const isForMonitor = settings[Setting.latencyThresholdMs]! > 0 && us >= settings[Setting.latencyThresholdMs]! * 1000;
    if (isForSlowLog || isForMonitor) this.#report({ ...this.#shown(call), kind: 'slow', isForSlowLog, isForMonitor, us });
  }

  /** Counts a command that the door has executed, and reports it if it belongs in a log. */
  countCall(call: AnyDoorCall, us: number): void {
    const { stats, pool: { control: { settings } } } = this.#node;
    if (call.failed) stats.countFailed(call.id);
    this.#countTime(call, us);
    if ((flagsOf[call.id]! & CommandFlag.skip_slowlog) !== 0) return;
    const replyBytes = call.session.modes.isSilent ? 0 : call.reply.pos;
    if (call.requestBytes >= settings[Setting.largeRequestBytes]!) this.#report({ ...this.#shown(call), kind: 'large', log: 'large-request', bytes: call.requestBytes });
    if (replyBytes >= settings[Setting.largeReplyBytes]!) this.#report({ ...this.#shown(call), kind: 'large', log: 'large-reply', bytes: replyBytes });
  }

  queryBufferLimitBytes(): number {
    return this.#node.config.values['client-query-buffer-limit'];
  }

  onQueryBufferLimit(session: Session): void {
    const { stats, logger, door } = this.#node;
    stats.add(Counter.queryLimitClosures, 1);
    logger.warning('Closing client that reached max query buffer length', { client: session.id });
    door.closeNow(session);
  }

  checkMemory(): void {
    this.#readPause.check();
  }

  onForeignProtocol(session: Session): void {
    this.#node.logger.warning('Possible SECURITY ATTACK: a client sends POST or Host:, as a browser does in an attack (cross protocol scripting). Closing it', {
      address: session.connection.peerAddress,
    });
    this.#node.door.closeNow(session);
  }

  outputLimitReached(session: Session): boolean {
    if (session.connection.output.pendingBytes >= largeReplyBytes) this.#readPause.check();
    return this.#limits.isOver(session);
  }

  /** Ends subscriptions to sharded channels whose slots have gone to another shard of the cluster. */
  onSlots(): void {
    this.news.broker.endShardChannels((channel) => !this.#node.door.judge.keys.servesChannels(channelSlot(channel)));
  }

  async countPresent(keys: readonly Uint8Array[]): Promise<number> {
    return (await this.#node.doors.ask('countPresent', keys))[0]!;
  }

  showAtOnce(lines: string): void {
    tellDoors(this.#node, 'showLines', lines);
  }

  isOutOfMemory(): boolean {
    return this.#node.door.links.isOutOfMemory;
  }

  /** A door may track as many keys as the others leave it, and its equal share in any case. */
  #limitTrackedKeys(): void {
    const { config: { values }, pool: { control: { figures, doorCount } } } = this.#node;
    const keysMax = values['tracking-table-max-keys'];
    const ofOthers = figures.sum(Figure.trackedKeyCount) - this.figures.figures[Figure.trackedKeyCount]!;
    this.news.tracking.limit(keysMax === 0 ? 0 : Math.max(1, Math.floor(keysMax / Math.max(1, doorCount - 1)), keysMax - ofOthers));
  }

  #shown(call: AnyDoorCall): ReportedCommand {
    const { 'slowlog-entry-max-argc': argumentsMax, 'slowlog-entry-max-string-len': bytesMax } = this.#node.config.values;
    const args = Array.from({ length: Math.min(call.argc, argumentsMax) }, (_, i) => call.shownBytes(i));
    return {
      id: call.id, atMs: call.nowMs, argc: call.argc, connection: call.session.index,
      queuedCount: this.#node.pool.control.reports.addedCount, rank: this.#node.pool.control.reports.takeRank(),
      args: args.map((arg) => copyOf(arg, 0, Math.min(arg.length, bytesMax))), lengths: args.map(({ length }) => length),
    };
  }
}

/** Logs that a defect of ours has ended a command with an error. The command has changed nothing. */
export function logDefect(logger: Logger, command: string, error: unknown, details: object = {}): void {
  logger.warning(`An internal error ended ${command} with an error. No data was changed and the server goes on. Please report this line as a bug`, { error, ...details });
}
