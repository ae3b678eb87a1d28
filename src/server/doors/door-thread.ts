/**
 * What a front door's thread does from start to end: takes sockets from the main thread, and serves their clients on the shared shards. It has a
 * Door of its own, which judges by the view of the node that the main thread sends.
 */
import type { MessagePort } from 'node:worker_threads';
import { BusyShare } from '../../base/busy-share.ts';
import { Clock, lookAtAlarms } from '../../base/clock.ts';
import { threadLogger } from '../../base/logger.ts';
import { freeStartGarbage } from '../../base/thread-start.ts';
import { watchGarbageCollection } from '../../channel/gc-watch.ts';
import { Ring } from '../../channel/ring.ts';
import { ShardStats } from '../../channel/shard-stats.ts';
import { rows } from '../../commands/table/table.ts';
import { isAnswering } from '../../door/closing.ts';
import { Door } from '../../door/door.ts';
import { DoorShards } from '../../door/shards/door-shards.ts';
import { ShardLinks } from '../../door/shards/shard-links.ts';
import type { Question, ToDoor, ToMain } from '../../door/threads/letters.ts';
import { Mailbox } from '../../door/threads/mailbox.ts';
import { attachShards, type ShardMemory } from '../../shard/shard-memory.ts';
import type { SocketDriver } from '../../socket/wire/socket-driver.ts';
import { Wire } from '../../socket/wire/wire.ts';
import { ClientLimits } from '../client-limits.ts';
import { ClientMemory } from '../client-memory.ts';
import { DoorForwarding } from '../forwarding.ts';
import { DoorSockets } from './door-sockets.ts';
import { ThreadServices } from './thread-services.ts';

/** Everything a front door's thread needs; plain data and shared memory. */
export interface DoorTask {
  /** The door's number, from 1 on. */
  readonly door: number;
  readonly shards: ShardMemory;
  /** For each shard, the port to its worker for large commands. */
  readonly bigPorts: readonly MessagePort[];
  /** The mailbox, the port for answers to questions, and that for reports of commands. */
  readonly mail: MessagePort;
  readonly answers: MessagePort;
  readonly reports: MessagePort;
  readonly loggerPort: MessagePort;
  /** One word, which counts the answers; -1 once the thread has ended. */
  readonly answered: SharedArrayBuffer;
  readonly progress: SharedArrayBuffer;
  readonly stats: SharedArrayBuffer;
  /** What serves plain sockets; undefined for Node's own. */
  readonly driver: SocketDriver['name'] | undefined;
}

const readBufferBytes = 64 * 1024;
const tickMs = 100;

export class DoorThread {
  readonly #task: DoorTask;
  readonly #clock = new Clock();
  readonly #door: Door;
  readonly #shards: DoorShards;
  readonly #services: ThreadServices;
  readonly #sockets: DoorSockets;
  readonly #mailbox: Mailbox<ToMain, ToDoor>;
  readonly #forwarding: DoorForwarding;
  readonly #limits: ClientLimits;
  readonly #memory: ClientMemory;
  readonly #answered: Int32Array;
  readonly #busyShare = new BusyShare(this.#clock.uptimeMs());
  readonly #stopped = Promise.withResolvers<void>();
  #busyPercent = 0;
  #toldFigures = '';

  constructor(task: DoorTask) {
    const clock = this.#clock;
    const { control, keyspaces, effectLogs } = attachShards(task.shards, clock);
    const { lanes, databaseCount } = task.shards;
    const logger = threadLogger(task.loggerPort);
    const stats = new ShardStats(task.stats, rows.length, 0);
    const opened = task.driver === undefined ? undefined : Wire.open(task.driver);
    const wire = opened instanceof Wire ? opened : undefined;
    const soon = wire?.soon ?? setImmediate;
    const readBuffer = Buffer.alloc(readBufferBytes);
    this.#task = task;
    this.#answered = new Int32Array(task.answered);
    this.#shards = new DoorShards(
      { control, keyspaces, effectLogs, lanes, stats: task.shards.stats.map((buffer) => new ShardStats(buffer, rows.length, databaseCount)) },
      clock, (report) => task.reports.postMessage(report),
    );
    const links = new ShardLinks({
      door: task.door, control, clock, logControl: effectLogs[0]!.control, makeShard: this.#shards.make,
      links: lanes.map((ofShard, shard) => ({
        requests: new Ring(ofShard[task.door]!.requests, 'producer'), replies: new Ring(ofShard[task.door]!.replies, 'consumer'),
        port: task.bigPorts[shard]!, effects: effectLogs[shard], cold: keyspaces[shard]!.cold,
      })),
    });
    const services = new ThreadServices({
      control, keyspaces, clock, stats, logger, door: () => door, isOverLimit: (session) => this.#limits.isOver(session), lend: (session) => this.#sockets.lend(session),
    });
    const door = new Door({
      links, control, stats, clock, readBuffer, services, soon, limits: services.requestLimits,
      thread: { rules: services.rules, onFree: (position) => this.#sockets.release(position) },
    });
    this.#door = door;
    this.#services = services;
    this.#limits = new ClientLimits({ config: services.config, clock, door, stats, logger, replication: { isReplicaOf: () => false } });
    this.#forwarding = new DoorForwarding(door, soon, logger);
    this.#memory = new ClientMemory(door);
    this.#mailbox = new Mailbox(task.mail, soon, {
      read: (letter) => this.#read(letter),
      readBytes: (client, bytes, start, end) => this.#sockets.append(client, bytes, start, end),
      end: () => this.#sockets.flush(),
    });
    this.#sockets = new DoorSockets(wire, logger, {
      door, readBuffer, mailbox: this.#mailbox, progress: new Float64Array(task.progress), userOf: (position, name) => services.userOf(position, name),
    });
    if (wire !== undefined) {
      wire.onBell = () => door.planTurn();
      control.setDoorBell(task.door, wire.bell);
    }
    freeStartGarbage();
    watchGarbageCollection(stats);
    // The main thread may be waiting for an answer, where it hears of nothing else.
    process.on('exit', () => {
      Atomics.store(this.#answered, 0, -1);
      Atomics.notify(this.#answered, 0);
    });
  }

  /** Serves until the letter `stop`. */
  async run(): Promise<void> {
    let ticks = 0;
    const timer = setInterval(() => this.#tick(++ticks % (1000 / tickMs) === 0), tickMs);
    this.#mailbox.post({ kind: 'ready' });
    await this.#stopped.promise;
    clearInterval(timer);
    this.#mailbox.close();
  }

  #read(letter: ToDoor): void {
    switch (letter.kind) {
      case 'socket':
        return this.#sockets.take(letter.client, letter.socket, letter.via);
      case 'turn-away':
        return this.#sockets.turnAway(letter.client, letter.reason);
      case 'tls':
        return this.#sockets.useTls(letter.settings);
      case 'view':
        return this.#services.follow(letter.view);
      case 'forwarding':
        return this.#forwarding.follow(letter.view);
      case 'stream':
        return this.#shards.prepareStream(letter.stream);
      case 'stop-waits':
        return this.#door.keyWaits.stopAll(letter.error);
      case 'ask':
        return this.#answer(letter.question);
      case 'stop':
        this.#sockets.closeAll();
        this.#forwarding.stop();
        return this.#stopped.resolve();
      default:
        return this.#sockets.read(letter);
    }
  }

  #answer(question: Question): void {
    const door = this.#door;
    door.links.enqueue();
    door.planTurn();
    if (question === 'clients') this.#task.answers.postMessage(this.#sockets.reports(Math.floor(this.#clock.now())));
    else if (question === 'figures') this.#task.answers.postMessage(this.#sockets.figures(this.#busyPercent));
    else if (question === 'is-answering') this.#task.answers.postMessage(isAnswering(door));
    Atomics.add(this.#answered, 0, 1);
    Atomics.notify(this.#answered, 0);
  }

  #tick(isSecond: boolean): void {
    const clock = this.#clock;
    if (isSecond) {
      clock.synchronise();
      this.#busyPercent = this.#busyShare.measure(clock.uptimeMs());
      if (this.#services.hasView) this.#limits.everySecond(clock.now());
      this.#memory.everySecond();
      this.#forwarding.everySecond();
    }
    lookAtAlarms();
    this.#sockets.noteProgress();
    // The main thread samples these ten times a second, and is not woken while they stay the same.
    const figures = { ...this.#sockets.figures(this.#busyPercent), watchedKeys: [] };
    const text = JSON.stringify(figures);
    if (text !== this.#toldFigures) this.#mailbox.post({ kind: 'figures', figures });
    this.#toldFigures = text;
  }
}
