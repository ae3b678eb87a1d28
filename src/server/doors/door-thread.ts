/**
 * What a front door's thread does from start to end: takes sockets from the main thread, and serves their clients on the shared shards. It has a
 * Door of its own, which judges by the view of the node that the main thread sends.
 */
import type { BroadcastChannel, MessagePort } from 'node:worker_threads';
import { BusyShare } from '../../base/busy-share.ts';
import { Clock, lookAtAlarms } from '../../base/clock.ts';
import { threadLogger } from '../../base/logger.ts';
import { collectYoungGarbage } from '../../base/young-garbage.ts';
import { noteAlive } from '../../base/sleep.ts';
import { Figure } from '../../channel/door-figures.ts';
import { ShardStats } from '../../channel/shard-stats.ts';
import { rows } from '../../commands/table/table.ts';
import type { ConfigValues } from '../../config/options.ts';
import { labelOf } from '../../door/clients/label.ts';
import type { Session } from '../../door/clients/session.ts';
import { Wait } from '../../door/clients/wait.ts';
import { Door } from '../../door/door.ts';
import { linksOf } from '../../door/shards/shard-link.ts';
import { ShardLinks } from '../../door/shards/shard-links.ts';
import type { Newcomer, ToDoor, ToMain } from '../../door/threads/letters.ts';
import { Mailbox, type MailboxEnd } from '../../door/threads/mailbox.ts';
import { TaskCalls } from '../../door/threads/task-calls.ts';
import { Message } from '../../messages/message.ts';
import { attachShards, type ShardMemory } from '../../shard/shard-memory.ts';
import { type CommandReport, ThreadShards } from '../../shard/thread-shards.ts';
import { channelBetween, postToOwner } from '../../shard/worker-mail.ts';
import { idleSocketOver } from '../../socket/accept.ts';
import { NewSockets } from '../../socket/new-sockets.ts';
import type { AcceptQueueHandle } from '../../socket/wire/accept-queue.ts';
import { isAccepted } from '../../socket/wire/accepted-socket.ts';
import type { Wire } from '../../socket/wire/wire.ts';
import { printReport } from '../observe/queued-reports.ts';
import { orderBatches } from '../replication/order-batches.ts';
import { Movers } from '../threads/movers.ts';
import { DoorTicker } from './door-ticker.ts';
import { DoorAcceptor } from './door-acceptor.ts';
import { DoorLoad } from './door-load.ts';
import { perform } from './door-tasks.ts';
import type { DenialReport } from './guard.ts';
import { MainCalls } from './main-calls.ts';
import { ThreadNode } from './thread-node.ts';
import { ThreadServices } from './thread-services.ts';

/** Everything a front door's thread needs; plain data and shared memory. */
export interface DoorTask {
  /** The door's number, from 1 on. */
  readonly door: number;
  readonly shards: ShardMemory;
  /** The configuration until the first view of the node comes. */
  readonly values: ConfigValues;
  /** The mailbox, and the ports for results that the main thread waits for, for reports of commands, and for the names of clients. */
  readonly mail: MailboxEnd;
  readonly answers: MessagePort;
  readonly reports: MessagePort;
  readonly names: MessagePort;
  readonly loggerPort: MessagePort;
  /** Announces snapshots and change feeds. Unlike the mailbox, it can be read in the middle of a command. */
  readonly taps: MessagePort;
  /** One word, which counts the answers; -1 once the thread has ended. */
  readonly answered: SharedArrayBuffer;
  readonly stats: SharedArrayBuffer;
  readonly acceptQueue: AcceptQueueHandle | undefined;
}

export class DoorThread {
  readonly door: Door;
  readonly stats: ShardStats;
  readonly #task: DoorTask;
  readonly #clock = new Clock();
  #ticker: DoorTicker | undefined;
  readonly #shards: ThreadShards;
  readonly #wire: Wire | undefined;
  readonly #acceptor: DoorAcceptor | undefined;
  readonly #movers: Movers;
  readonly #services: ThreadServices;
  readonly #sockets: NewSockets<Newcomer>;
  readonly #mailbox: Mailbox<ToMain, ToDoor>;
  readonly #calls: TaskCalls;
  readonly #answered: Int32Array;
  readonly #message = new Message();
  readonly #stopped = Promise.withResolvers<void>();

  /** `scratchPortOf` returns the way to a worker in a rehearsal. */
  constructor(task: DoorTask, wire: Wire | undefined, scratchPortOf?: (worker: number) => MessagePort) {
    const clock = this.#clock;
    const shards = attachShards(task.shards, clock);
    const { control, keyspaces, effectLogs } = shards;
    const logControl = effectLogs[0]!.control;
    const logger = threadLogger(task.loggerPort);
    const stats = this.stats = new ShardStats(task.stats, rows.length, task.shards.databaseCount);
    const toWorkers: BroadcastChannel[] = [];
    const portOf = scratchPortOf ?? ((worker: number) => toWorkers[worker] ??= channelBetween(task.shards, task.door, worker));
    const soon = wire?.soon ?? setImmediate;
    this.#task = task;
    this.#wire = wire;
    this.#answered = new Int32Array(task.answered);
    this.#shards = new ThreadShards(shards, clock, (report) => this.#report(report));
    this.#shards.taps.listenTo(task.taps);
    const links = new ShardLinks({
      door: task.door, control, clock, logControl, partsOf: (index) => this.#shards.partsOf(index, stats),
      links: linksOf(shards, task.door, (shard, content) => postToOwner(control.locks.owners, portOf, shard, content)),
    });
    const mailbox = this.#mailbox = new Mailbox<ToMain, ToDoor>(task.mail, {
      soon,
      wake: () => control.wakeDoor(),
      read: (letter) => this.#read(letter),
      readBytes: (client, bytes, start, end) => this.#forClient(client, (session) => main.append(session, bytes, start, end)),
    });
    const acceptor = this.#acceptor = wire && new DoorAcceptor(task.acceptQueue!, {
      wire,
      take: (newcomer) => this.#sockets.take(newcomer),
      wakeMain: () => control.wakeDoor(),
      isProtected: () => this.#services.guard.isProtected,
    });
    const main = new MainCalls(() => door, mailbox, acceptor);
    const calls = this.#calls = new TaskCalls((letter) => mailbox.post(letter), (name, args) => this.#perform(name, args));
    const config = { values: task.values };
    const node = new ThreadNode({ config, clock, logger, stats, logControl, pool: { control, keyspaces }, calls, door: (): Door => door });
    const services = this.#services = new ThreadServices(node, {
      door: task.door, soon, main,
      report: (report) => this.#report(report),
      onName: ({ index, id }, label, isFirst) => {
        if (!isFirst || acceptor?.noteLabel(index, id, label) !== true) task.names.postMessage([index, id, label]);
      },
      onOverdue: () => mailbox.post({ kind: 'overdue' }),
    });
    const arrivals = acceptor && {
      arePending: () => acceptor.queue.hasPending(),
      async gather() {
        acceptor.acceptWaiting();
        // The main thread accepts before any task, and doors read its letters in order.
        if (acceptor.queue.hasPending()) await calls.call('confirm', []);
      },
    };
    const door = this.door = new Door({ links, control, stats, clock, services, soon, wire, arrivals, limits: services.requestLimits });
    door.sessions.defaultUser = services.guard.access.defaultUser;
    this.#sockets = new NewSockets<Newcomer>({
      logger, wire,
      unixPath: () => node.config.values.unixsocket,
      welcome: (connection, { client, id }) => door.welcome(connection, { index: client, id }),
      onLost: ({ client }) => main.noteLost(client),
    });
    this.#movers = new Movers({
      door, services,
      welcome: ({ index, id, socket, addresses, tls }) => {
        const idle = typeof socket === 'number' ? socket : idleSocketOver(socket);
        if (wire === undefined) return this.#sockets.take({ kind: 'socket', client: index, id, socket: idle, via: addresses.kind, refusal: undefined });
        const connection = tls === undefined ? wire.adopt(socket as number, addresses) : wire.adoptTls(socket as number, addresses, tls);
        return connection.start(door.welcome(connection, { index, id }));
      },
    });
    door.throttle.commandCount = services.figures.figures[Figure.throttledCount]!;
  }

  /** Whether the door has no client, and nothing under way. */
  get isIdle(): boolean {
    return this.#movers.isIdle();
  }

  /** Serves until the letter `stop`. */
  async run(): Promise<void> {
    const load = new DoorLoad(this.stats, this.#wire);
    const busyShare = new BusyShare(this.#clock.uptimeMs());
    const { links, sessions } = this.door;
    this.#ticker = new DoorTicker({
      control: links.control, door: links.door, wire: this.#wire, hasClients: () => sessions.count > 0,
      tick: (isSecond) => this.#tick(load, busyShare, isSecond),
    });
    this.#mailbox.post({ kind: 'ready', bell: this.#wire?.bell });
    await this.#stopped.promise;
    this.#ticker.stop();
    this.#mailbox.close();
    this.#services.figures.figures.fill(0, Figure.largestInputBytes, Figure.isRunning);
  }

  #read(letter: ToDoor): void {
    this.#ticker?.wake();
    const door = this.door;
    const services = this.#services;
    switch (letter.kind) {
      case 'socket':
        if (typeof letter.socket !== 'number' && isAccepted(letter.socket)) this.#acceptor!.queue.countInTransit(-1);
        return this.#sockets.take(letter);
      case 'positions':
        return this.#acceptor!.addPositions(letter.positions);
      case 'tls':
        return this.#sockets.useTls(letter.settings);
      case 'view':
        return services.follow(letter.view);
      case 'settled':
        door.judge.verdict.isNodeChanging = false;
        return door.waiting.over(Wait.door);
      case 'users':
        return services.guard.access.follow(letter.users);
      case 'stream':
        orderBatches(door.links, letter.stream);
        return this.#shards.prepareStream(letter.stream);
      case 'message':
        this.#message.to(Buffer.from(letter.channel, 'latin1')).of(Buffer.from(letter.content, 'latin1')).isSharded = letter.isSharded;
        return services.news.broker.deliverInOrder(this.#message);
      case 'task':
      case 'result':
        return void this.#calls.read(letter);
      case 'task-now':
        return this.#answer(this.#perform(letter.name, letter.args));
      case 'stop':
        this.#sockets.useTls(undefined);
        return this.#stopped.resolve();
      default:
        return this.#forClient(letter.client, (session) => services.main.read(session, letter));
    }
  }

  #report(report: CommandReport | DenialReport): void {
    const { sessions, links } = this.door;
    if (report.kind === 'slow' || report.kind === 'large') {
      const session = sessions.at(report.connection);
      if (session !== undefined && links.control.reports.add(printReport(report, labelOf(session)))) return;
    }
    this.#task.reports.postMessage(report);
  }

  /** Does what the main thread has sent for a client, unless that has gone. */
  #forClient(position: number, action: (session: Session) => void): void {
    const session = this.door.sessions.at(position);
    try {
      if (session !== undefined) action(session);
    } catch (error) {
      this.door.endAfterDefect(session!, error);
    }
  }

  #perform(name: string, args: readonly unknown[]): unknown {
    const performer = [this.#movers, this.#acceptor].find((each) => each !== undefined && name in each);
    const result = perform(performer ?? this.#services.tasks, name, args);
    this.#services.figures.noteCounts();
    return result;
  }

  #answer(result: unknown): void {
    this.door.links.enqueue();
    this.door.planTurn();
    if (result !== undefined) this.#task.answers.postMessage(result);
    Atomics.add(this.#answered, 0, 1);
    Atomics.notify(this.#answered, 0);
  }

  #tick(load: DoorLoad, busyShare: BusyShare, isSecond: boolean): void {
    noteAlive();
    const clock = this.#clock;
    const services = this.#services;
    lookAtAlarms();
    services.figures.figures[Figure.awakeShare] = load.measure();
    if (!services.hasView) return;
    services.tick();
    services.main.pump();
    collectYoungGarbage();
    if (!isSecond) return;
    services.figures.figures[Figure.busyPercent] = busyShare.measure(clock.uptimeMs());
    services.everySecond(clock.now());
  }
}
