/**
 * Several doors, all workers and the log thread, which take steps in an order that is drawn from a seed. Wherever a thread touches what others
 * read, it may lose the processor, and another takes a whole step. A thread that sleeps takes steps only once it has been woken, so a lost
 * wake-up leaves work undone.
 */
import type { Random } from '../../../src/base/random.ts';
import { orderBatches } from '../../../src/server/replication/order-batches.ts';
import { ShardStream } from '../../../src/server/replication/shard-stream.ts';
import type { StreamHandle } from '../../../src/shard/stream-output.ts';
import { DoorRig } from '../door/door-rig.ts';
import { takePublished } from '../effects/effect-bytes.ts';
import type { RigNode, RigWorker } from '../shard/rig-node.ts';

export interface ScheduleOptions {
  readonly shardCount: number;
  readonly doorCount: number;
  readonly logged: boolean;
}

interface Thread {
  readonly isDoor: boolean;
  /** Threads are slow to different degrees: this is how many lots it has in each draw. */
  readonly lots: number;
  readonly isReady: () => boolean;
  readonly step: () => void;
}

export class Schedule {
  readonly rig: DoorRig;
  /** What is saved of each shard's log, and what replicas have been sent. */
  readonly files: string[];
  stream = '';
  /** The number of parts that doors have executed, and workers. */
  readonly executed = { byDoors: 0, byWorkers: 0 };
  /** Called after each step. */
  onStep = (): void => undefined;

  readonly #random: Random;
  readonly #threads: Thread[] = [];
  /** The threads that are in the middle of a step. The last one runs. */
  readonly #running: Thread[] = [];
  readonly #turns: (() => void)[][];
  readonly #isWoken: boolean[];

  constructor(random: Random, { shardCount, doorCount, logged }: ScheduleOptions) {
    this.#random = random;
    this.files = Array.from({ length: shardCount }, () => '');
    this.#turns = Array.from({ length: doorCount }, () => []);
    this.#isWoken = this.#turns.map(() => false);
    this.rig = new DoorRig(shardCount, { doorCount, logged, doorsExecute: true, schedule: (node) => this.#takeOver(node) });
    for (const [number, door] of this.rig.doors.entries()) {
      const turns = this.#turns[number]!;
      this.#add(true, () => turns.length > 0 || this.#isWoken[number]!, () => {
        if (this.#isWoken[number]!) door.planTurn();
        this.#isWoken[number] = false;
        turns.shift()!();
      });
    }
    for (const worker of this.rig.node.workers) this.#addWorker(worker);
    for (const [shard, log] of this.rig.logs.entries()) {
      this.#add(false, () => log.consumed !== log.written, () => {
        this.files[shard] += takePublished(log).toString('latin1');
        log.setDurable(log.consumed);
        this.rig.control.wakeDoors();
      });
    }
    this.#interruptAnywhere();
  }

  /** Has the first door merge the stream for replicas in each turn, as the server's does. */
  async openStream(): Promise<void> {
    const { node, control, logControl, door } = this.rig;
    const prepareStream = (handle: StreamHandle): void => {
      node.openStream(handle);
      for (const { links } of this.rig.doors) orderBatches(links, handle);
    };
    const pool = { control, links: node.logs, prepareStream };
    const config = { values: { 'client-output-buffer-limit': { replica: { hardBytes: 0 } } } };
    const threads = { doors: { prepareStream() {} }, workers: { prepareStream() {} } };
    const host = { config, logControl, door, order: () => Promise.resolve(), ...threads, pool };
    const append = (bytes: Uint8Array, offset: number, length: number): void => { this.stream += Buffer.from(bytes.subarray(offset, offset + length)).toString('latin1'); };
    const stream = await ShardStream.open(host as unknown as Parameters<typeof ShardStream.open>[0], { append, position: 0 });
    door.services.afterReplies = () => stream.pump();
  }

  /** Has a door do something between its turns, such as to read a client. */
  inDoor(door: number, step: () => void): void {
    this.#run(this.#threads[door]!, step);
  }

  /** Lets a thread take a step. Returns false if all sleep. */
  step(): boolean {
    const lots = this.#threads.flatMap((thread) => (!this.#running.includes(thread) && thread.isReady() ? Array<Thread>(thread.lots).fill(thread) : []));
    if (lots.length === 0) return false;
    const thread = lots[this.#random.below(lots.length)]!;
    this.#run(thread, thread.step);
    return true;
  }

  #run(thread: Thread, step: () => void): void {
    this.#running.push(thread);
    step();
    this.#running.pop();
    this.onStep();
  }

  #add(isDoor: boolean, isReady: () => boolean, step: () => void): void {
    this.#threads.push({ isDoor, isReady, step, lots: 3 ** this.#random.below(3) });
  }

  /** A worker takes its lock in one step, and gives it up in the next. */
  #addWorker(worker: RigWorker): void {
    const { runner, shard } = worker;
    let [isAwake, hasLock] = [false, false];
    before(this.rig.control.locks.owners, 'call', (index) => { isAwake ||= index === shard.index; });
    this.#add(false, () => isAwake, () => {
      if (hasLock) {
        shard.serveWaiters();
        runner.release(shard.index);
      }
      hasLock = !hasLock && runner.acquire(shard.index);
      if (!hasLock) worker.deferred.flush();
      isAwake = hasLock || worker.isItsTurn;
    });
  }

  /** Takes the place of the doors' event loops. */
  #takeOver({ control }: RigNode): (door: number, turn: () => void) => void {
    control.nextWakeUp = () => Promise.withResolvers().promise;
    // A door counts as woken only where the real one would have been signalled.
    const wake = control.wakeDoor.bind(control);
    control.wakeDoor = (door = 0) => {
      const signal = Atomics.notify;
      Atomics.notify = () => Number(this.#isWoken[door] = true);
      wake(door);
      Atomics.notify = signal;
    };
    return (door, turn) => { this.#turns[door]!.push(turn); };
  }

  #interruptAnywhere(): void {
    const { control, node } = this.rig;
    const interrupt = (): void => {
      if (this.#running.length > 0 && this.#random.below(12) === 0) for (let steps = 1 + this.#random.below(4); steps > 0; steps--) this.step();
    };
    for (const name of ['tryLock', 'unlock', 'leaveToWorker', 'handOver', 'setBusySince', 'park', 'resumeParked'] as const) before(control.locks, name, interrupt);
    for (const name of ['begin', 'pop', 'setHorizon', 'horizon', 'beginMessages', 'takeTicket', 'endMessages'] as const) {
      // Nobody can take a place while a door has the sequence's lock.
      before(control.sequence, name, () => {
        if (!isLocked) interrupt();
        isLocked ||= name === 'begin';
      });
    }
    let isLocked = false;
    before(control.sequence, 'end', () => { isLocked = false; });
    const takePlace = control.sequence.takePlaceIfIdle.bind(control.sequence);
    control.sequence.takePlaceIfIdle = (...args) => {
      interrupt();
      isLocked = true;
      const hasPlace = takePlace(...args);
      isLocked = false;
      return hasPlace;
    };
    for (const name of ['wakeDoor', 'doorSleeps', 'noteReplies'] as const) before(control, name, interrupt);
    for (const links of node.links) {
      before(links.gate, 'moveHorizons', interrupt);
      before(links.replies, 'take', interrupt);
      for (let shard = 0; shard < links.count; shard++) before(links.linkOf(shard).replies, 'next', interrupt);
    }
    before(control.sequence, 'notePlace', () => { this.executed[this.#running.at(-1)!.isDoor ? 'byDoors' : 'byWorkers']++; });
  }
}

/** Has `action` called before each call of a method, with its first argument. */
function before<Name extends string>(object: Record<Name, unknown>, name: Name, action: (first: unknown) => void): void {
  const method = object[name] as (...args: unknown[]) => unknown;
  object[name] = (...args: unknown[]) => {
    action(args[0]);
    return method.apply(object, args);
  };
}
