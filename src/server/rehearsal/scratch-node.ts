/**
 * A node for a rehearsal, all in the calling thread: doors and workers of the real classes, on shards and a control block
 * of their own. It shares only the wire and the time with the real node, and has the default configuration.
 *
 * There are two doors and up to two workers. V8 would tie code to the closures of a single one, and throw it away at the
 * first call of the real thread's.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import { effectBytesMin } from '../../base/capacities.ts';
import { Clock, keepingTime } from '../../base/clock.ts';
import { SLOT_COUNT } from '../../base/crc16.ts';
import { type MemoryRange, shrinkRing } from '../../base/system-memory.ts';
import { type Control, Setting } from '../../channel/control.ts';
import { ShardStats } from '../../channel/shard-stats.ts';
import { rows } from '../../commands/table/table.ts';
import { type ConfigValues, defaultValues } from '../../config/options.ts';
import { ShardPool } from '../../door/shards/shard-pool.ts';
import type { ToDoor, ToMain } from '../../door/threads/letters.ts';
import { Mailbox, mailboxEnds } from '../../door/threads/mailbox.ts';
import { EffectLog } from '../../effects/effect-log.ts';
import { LogControl } from '../../effects/log-control.ts';
import type { TapHandle } from '../../effects/tap.ts';
import type { ShardOrder } from '../../shard/shard-orders.ts';
import { ShardThread } from '../../shard/shard-thread.ts';
import type { ToWorker } from '../../shard/worker-mail.ts';
import type { Wire } from '../../socket/wire/wire.ts';
import { DoorThread } from '../doors/door-thread.ts';
import { ScratchClient } from './scratch-client.ts';

/** What a rehearsal knows of the real node. */
export interface Model {
  readonly values: ConfigValues;
  readonly commandNames: ReadonlyMap<string, string>;
  readonly control: Pick<Control, 'settings' | 'shardCount'>;
  readonly wire: Wire | undefined;
}

export const databaseCount = 2;
/** A door writes only into logs that have `effectBytesMin` free. Few of their pages are used. */
export const logBytes = (): number => 2 * effectBytesMin;
const shardCountMax = 4;
const arenaBytesMax = 32 * 2 ** 20;
const headerBytesMax = 4096;
const doorNumbers = [1, 2];
/** The most steps that a worker takes in one turn. */
const stepsMax = 64;

/** The settings that choose the branches of common commands. */
const copiedSettings = [
  Setting.activeExpireEffort,
  Setting.slowerThanUs,
  Setting.maxBulkBytes,
  Setting.latencyTracking,
  Setting.clusterEnabled,
  Setting.latencyThresholdMs,
  Setting.largeRequestBytes,
  Setting.largeReplyBytes,
  Setting.evictionSamples,
  Setting.evictionTenacity,
  Setting.evictionPolicy,
  Setting.lfuLogFactor,
  Setting.lfuDecayMinutes,
  Setting.hllSparseMaxBytes,
  Setting.mayHaveCold,
  Setting.compressionIdleSeconds,
];

export class ScratchNode {
  readonly clock = new Clock();
  readonly logControl = LogControl.create();
  readonly pool: ShardPool;
  /** What doors and workers have reported that should not happen. */
  readonly defects: unknown[] = [];
  readonly #wire: Wire | undefined;
  readonly #values: ConfigValues;
  readonly #ports: MessagePort[] = [];
  readonly #mailRings: MemoryRange[] = [];
  readonly #doorStats: SharedArrayBuffer[] = [];
  readonly #tapPorts: MessagePort[] = [];
  readonly #doors: readonly { thread: DoorThread; mailbox: Mailbox<ToDoor, ToMain>; ended: Promise<void> }[];
  readonly #workers: readonly { thread: ShardThread; port: MessagePort }[];
  #clientCount = 0;
  #unansweredCount = 0;

  constructor({ control: real, values, wire }: Model) {
    const commandNames = new Map<string, string>();
    const shardCount = real.shardCount === 1 ? 1 : shardCountMax;
    const logs = Array.from({ length: shardCount }, () =>
      EffectLog.create(logBytes(), this.logControl).withChecksums(),
    );
    const options = { databaseCount, maxArenaBytes: arenaBytesMax, doorCount: 1 + doorNumbers.length, commandNames };
    this.#wire = wire;
    this.#values = { ...defaultValues(), databases: databaseCount, 'cluster-enabled': values['cluster-enabled'] };
    this.pool = keepingTime(() => new ShardPool(logs, () => false, options));
    const { settings, locks } = this.pool.control;
    for (const setting of copiedSettings) settings[setting] = real.settings[setting]!;
    settings.set(real.settings.subarray(Setting.valueLimits), Setting.valueLimits);
    settings[Setting.activeExpire] = 1;
    this.#workers = logs.slice(0, 2).map((_, index) => this.#openWorker(index));
    locks.owners.count = this.#workers.length;
    this.#doors = doorNumbers.map((door) => this.#openDoor(door));
    this.#showView();
  }

  get areOrdersDone(): boolean {
    return this.#unansweredCount === 0;
  }

  connect(): ScratchClient {
    const index = this.#clientCount++;
    const { door } = this.#doors[index % this.#doors.length]!.thread;
    return new ScratchClient(this.#wire, (connection) => door.welcome(connection, { index, id: index + 1 }));
  }

  tellDoors(letter: ToDoor): void {
    for (const { mailbox } of this.#doors) mailbox.post(letter);
  }

  tellAll(letter: ToDoor & ToWorker): void {
    this.tellDoors(letter);
    for (const { port } of this.#workers) port.postMessage(letter);
  }

  announce(tap: TapHandle): void {
    for (const port of this.#tapPorts) port.postMessage([tap]);
    for (const { port } of this.#workers) port.postMessage({ kind: 'taps', taps: [tap] } satisfies ToWorker);
  }

  /** Gives all shards an order. */
  order(order: ShardOrder): void {
    const { door } = this.#doors[0]!.thread;
    this.#unansweredCount += door.shardCount;
    door.links.sendOrders(this.pool.links.map(() => ({ ...order, number: 0 })));
    door.links.control.sequence.letGo();
    door.planTurn();
  }

  /** Lets the workers do what they are called for, and the doors have a turn. */
  async turn(): Promise<void> {
    for (const { thread, port } of this.#workers) {
      for (let steps = 0; steps < stepsMax && thread.step() === 0;) steps++;
      for (let next = receiveMessageOnPort(port); next !== undefined; next = receiveMessageOnPort(port)) {
        this.#takeReport(next.message as { kind: string });
      }
    }
    await this.turnOfDoors();
  }

  async turnOfDoors(): Promise<void> {
    const wire = this.#wire;
    await (wire === undefined ? nextTurn() : new Promise<void>(wire.soon));
  }

  async close(): Promise<void> {
    this.tellDoors({ kind: 'stop' });
    await Promise.all(this.#doors.map(({ ended }) => ended));
    for (const port of this.#ports) port.close();
  }

  /**
   * Gives back what the rings and counters of a closed node have used. A door may still have a turn, which finds the
   * rings empty by their headers, and the control block as it was.
   */
  shrink(): void {
    if (!this.#doors.every(({ thread }) => thread.isIdle)) return;
    const { stats, effectLogs, lanes } = this.pool.memory;
    const buffers = [...stats, ...this.#doorStats, ...effectLogs.map(({ ring }) => ring)];
    const rings = [...lanes.flat().flatMap(({ requests, replies }) => [requests, replies]), ...this.#mailRings];
    for (const range of [...buffers.map((buffer) => new Uint8Array(buffer)), ...rings])
      shrinkRing(range, headerBytesMax);
  }

  #showView(): void {
    const values = this.#values;
    const situations = new Uint8Array(SLOT_COUNT);
    const slots = values['cluster-enabled'] ? { situations, owners: [], importers: new Map() } : undefined;
    this.tellDoors({ kind: 'view', view: { ...this.#doors[0]!.thread.door.view(), values, slots, isChanging: false } });
  }

  #openWorker(index: number): { thread: ShardThread; port: MessagePort } {
    const { port1, port2 } = this.#channel();
    return { thread: keepingTime(() => new ShardThread({ ...this.pool.memory, index, port: port2 })), port: port1 };
  }

  #openDoor(door: number): { thread: DoorThread; mailbox: Mailbox<ToDoor, ToMain>; ended: Promise<void> } {
    const [own, mail] = mailboxEnds(this.#channel());
    const { port1: reports, port2: port } = this.#channel();
    reports.on('message', (report: { kind: string }) => this.#takeReport(report));
    this.#tapPorts.push(reports);
    const task = {
      door,
      shards: this.pool.memory,
      values: { ...this.#values },
      mail,
      answers: port,
      reports: port,
      names: port,
      taps: port,
      loggerPort: port,
      answered: new SharedArrayBuffer(4),
      stats: ShardStats.create(rows.length, databaseCount).buffer,
      acceptQueue: { descriptor: -1, inTransit: new Int32Array(1) },
    };
    this.#mailRings.push(mail.incoming, mail.outgoing);
    this.#doorStats.push(task.stats);
    const thread = keepingTime(() => new DoorThread(task, this.#wire, (worker) => this.#workers[worker]!.port));
    const mailbox = new Mailbox<ToDoor, ToMain>(own, {
      soon: (callback) => callback(),
      wake() {},
      read() {},
      readBytes() {},
    });
    return { thread, mailbox, ended: thread.run() };
  }

  #takeReport(report: { readonly kind?: string; readonly level?: string }): void {
    if (report.kind === 'order') this.#unansweredCount--;
    else if (report.kind === 'defect' || report.level === 'warning') this.defects.push(report);
  }

  #channel(): MessageChannel {
    const channel = new MessageChannel();
    this.#ports.push(channel.port1);
    return channel;
  }
}
