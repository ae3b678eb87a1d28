/** The main thread's side of one front door: its thread and its mailbox. */
import { MessageChannel, MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import type { Piscina } from 'piscina';
import { assert } from '../../base/assert.ts';
import { Sleep, sleep } from '../../base/sleep.ts';
import type { NewLabel } from '../../door/clients/label.ts';
import type { TaskLetter, ToDoor, ToMain } from '../../door/threads/letters.ts';
import { Mailbox, mailboxEnds, type MailboxParts } from '../../door/threads/mailbox.ts';
import { TaskCalls } from '../../door/threads/task-calls.ts';
import type { TapHandle } from '../../effects/tap.ts';
import type { CommandReport } from '../../shard/thread-shards.ts';
import type { DenialReport } from './guard.ts';
import type { DoorThreadTask } from './run-door.ts';

/** How long the main thread waits for an answer before it sees to what the door may be waiting for. */
const answerWaitMs = 1;

export interface DoorLinkParts {
  readonly task: Omit<DoorThreadTask, 'mail' | 'answers' | 'reports' | 'names' | 'taps' | 'answered'>;
  readonly mailbox: MailboxParts<Exclude<ToMain, TaskLetter | { kind: 'ready' }>>;
  /** Has all doors do a task that this one asks for. */
  readonly onTask: (name: string, args: readonly unknown[]) => unknown;
  readonly onReport: (report: CommandReport | DenialReport) => void;
  readonly onName: (named: readonly [position: number, id: number, label: NewLabel]) => void;
}

export class DoorLink {
  readonly mailbox: Mailbox<ToDoor, ToMain>;
  readonly calls: TaskCalls;
  /** Resolves with its bell when the door can take clients, and when its thread has ended. Both reject if that has failed. */
  readonly ready: Promise<number | undefined>;
  readonly ended: Promise<undefined>;
  readonly number: number;
  connectionCount = 0;
  /** The share of the last moment for which the door was busy. */
  busyShare = 0;
  /** The uptime at which the door's thread ends if it is parked. */
  restsUntilMs = 0;
  readonly #parts: DoorLinkParts;
  readonly #pool: Piscina;
  readonly #answers: MessagePort;
  readonly #reports: MessagePort;
  readonly #names: MessagePort;
  readonly #taps = new MessageChannel();
  readonly #answered = new Int32Array(new SharedArrayBuffer(4));
  readonly #isReady = Promise.withResolvers<number | undefined>();
  #asked = 0;
  constructor(thread: Piscina, parts: DoorLinkParts) {
    const [own, mail] = mailboxEnds(new MessageChannel());
    const [answers, reports, names] = [new MessageChannel(), new MessageChannel(), new MessageChannel()];
    this.#parts = parts;
    this.number = parts.task.door;
    this.#answers = answers.port1;
    this.#reports = reports.port1.on('message', parts.onReport);
    this.#names = names.port1.on('message', parts.onName);
    this.mailbox = new Mailbox(own, { ...parts.mailbox, read: (letter) => this.#read(letter) });
    this.calls = new TaskCalls((letter) => this.mailbox.post(letter), parts.onTask);
    const task: DoorThreadTask = {
      ...parts.task, mail, answers: answers.port2, reports: reports.port2, names: names.port2, answered: this.#answered.buffer,
      taps: this.#taps.port2,
    };
    this.#pool = thread;
    // Piscina's types take the transfer list for the web's, which it is not.
    const transferList: object = [mail.port, task.answers, task.reports, task.names, task.taps, task.loggerPort];
    this.ended = this.#pool.run(task, { transferList });
    this.ready = Promise.race([this.#isReady.promise, this.ended]);
    this.ready.catch(() => thread.destroy()).catch(() => undefined);
  }

  announceTaps(taps: readonly TapHandle[]): void {
    this.#taps.port1.postMessage(taps);
  }

  /** Has the door do a task at once. `awaitAnswer` has to follow. */
  ask(name: string, args: readonly unknown[]): void {
    this.#asked++;
    this.mailbox.postWith({ kind: 'task-now', name, args }, ...args.filter((arg) => arg instanceof MessagePort));
  }

  /** Has the door do a task, and blocks until it has. */
  now(name: string, args: readonly unknown[]): unknown {
    this.ask(name, args);
    return this.awaitAnswer();
  }

  /** Blocks until the door has answered, and returns what it has said. */
  awaitAnswer(): unknown {
    for (let answered = Atomics.load(this.#answered, 0); answered !== (this.#asked | 0); answered = Atomics.load(this.#answered, 0)) {
      assert(answered !== -1, 'a front door runs as long as the node');
      sleep(Sleep.door, this.#answered, 0, answered, answerWaitMs);
    }
    return receiveMessageOnPort(this.#answers)?.message;
  }

  /** Takes in what the door has reported of commands so far. */
  takeReports(): void {
    drain(this.#reports, this.#parts.onReport);
  }

  takeNames(): void {
    drain(this.#names, this.#parts.onName);
  }

  async stop(): Promise<void> {
    this.mailbox.post({ kind: 'stop' });
    await this.ended;
    await this.#pool.destroy();
    this.takeReports();
    for (const port of [this.#answers, this.#reports, this.#names, this.#taps.port1]) port.close();
    this.mailbox.close();
  }

  #read(letter: ToMain): void {
    if (letter.kind === 'ready') return this.#isReady.resolve(letter.bell);
    return letter.kind === 'task' || letter.kind === 'result' ? void this.calls.read(letter) : this.#parts.mailbox.read(letter);
  }
}

function drain<Item>(port: MessagePort, take: (item: Item) => void): void {
  for (let next = receiveMessageOnPort(port); next !== undefined; next = receiveMessageOnPort(port)) take(next.message as Item);
}
