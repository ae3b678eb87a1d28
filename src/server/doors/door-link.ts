/** The main thread's side of one front door: its thread, its mailbox and its clients. */
import type { Socket } from 'node:net';
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import { Request } from '../../protocol/request.ts';
import { Piscina } from 'piscina';
import { assert } from '../../base/assert.ts';
import { threadEntry } from '../../base/thread-entry.ts';
import { threadLimits } from '../../base/thread-limits.ts';
import { ShardStats } from '../../channel/shard-stats.ts';
import { rows } from '../../commands/table/table.ts';
import type { Session } from '../../door/clients/session.ts';
import type { DoorReport } from '../../door/shards/door-shards.ts';
import type { ClientReports, DoorFigures, Question, ToDoor, ToMain } from '../../door/threads/letters.ts';
import { Mailbox } from '../../door/threads/mailbox.ts';
import { RemoteConnection, type RemoteParts } from '../../door/threads/remote-connection.ts';
import type { ConnectionKind } from '../../socket/connection.ts';
import type { DoorTask } from './door-thread.ts';

/** How long the main thread waits for an answer before it sees to what the door may be waiting for. */
const answerWaitMs = 1;

const noFigures: DoorFigures = {
  busyPercent: 0, receivedBytes: 0, writtenBytes: 0, largestInputBytes: 0, largestOutputBytes: 0, bufferBytes: 0, clientBytes: 0, blockedCount: 0,
  timeoutCount: 0, watchedKeys: [],
};

export interface DoorLinkParts extends Omit<RemoteParts, 'mailbox'> {
  readonly task: Pick<DoorTask, 'door' | 'shards' | 'bigPorts' | 'loggerPort' | 'driver'>;
  readonly soon: (callback: () => void) => void;
  /** Called before letters are read. */
  readonly beforeLetters: () => void;
  readonly onSecured: (connection: RemoteConnection) => void;
  /** Called when the door has done with a session's position. */
  readonly onReleased: (session: Session) => void;
  readonly onReport: (report: DoorReport) => void;
}

export class DoorLink {
  readonly stats = ShardStats.create(rows.length);
  readonly mailbox: Mailbox<ToDoor, ToMain>;
  /** Resolves when the door can take clients, and when its thread has ended. Both reject if that has failed. */
  readonly ready: Promise<unknown>;
  readonly ended: Promise<unknown>;
  figures = noFigures;
  connectionCount = 0;
  /** The number of connections whose TLS handshake is not over. */
  handshakingCount = 0;

  readonly #parts: DoorLinkParts;
  readonly #remote: RemoteParts;
  readonly #pool: Piscina;
  readonly #connections = new Map<number, RemoteConnection>();
  readonly #handshaking = new Set<number>();
  readonly #answers: MessagePort;
  readonly #reports: MessagePort;
  readonly #answered = new Int32Array(new SharedArrayBuffer(4));
  readonly #isReady = Promise.withResolvers<void>();
  #asked = 0;
  #nextClient = 1;

  constructor(parts: DoorLinkParts) {
    const [mail, answers, reports] = [new MessageChannel(), new MessageChannel(), new MessageChannel()];
    this.#parts = parts;
    this.#answers = answers.port1;
    this.#reports = reports.port1.on('message', parts.onReport);
    this.mailbox = new Mailbox(mail.port1, parts.soon, {
      begin: parts.beforeLetters,
      read: (letter) => this.#read(letter),
      readBytes: (client, bytes, start, end) => this.#connections.get(client)!.receive(bytes, start, end),
    });
    this.#remote = { ...parts, mailbox: this.mailbox };
    const task: DoorTask = {
      ...parts.task, mail: mail.port2, answers: answers.port2, reports: reports.port2, answered: this.#answered.buffer, stats: this.stats.buffer,
      progress: parts.progress.buffer as SharedArrayBuffer,
    };
    this.#pool = new Piscina({
      filename: threadEntry('door'), minThreads: 1, maxThreads: 1, atomics: 'disabled', name: 'default', resourceLimits: threadLimits(),
      // Files of cold values are opened by one thread and closed by another.
      trackUnmanagedFds: false,
    });
    // Piscina's types take the transfer list for the web's, which it is not.
    const transferList: object = [task.mail, task.answers, task.reports, task.loggerPort, ...task.bigPorts];
    this.ended = this.#pool.run(task, { transferList });
    this.ready = Promise.race([this.#isReady.promise, this.ended]);
  }

  /** Hands the door a socket that nobody has read or written yet. Throws if the system cannot do that, since there are no file descriptors left. */
  take(socket: Socket, kind: ConnectionKind): RemoteConnection {
    const client = this.#nextClient++;
    const connection = new RemoteConnection(client, this.#remote, socket, kind);
    this.mailbox.postWith({ kind: 'socket', client, via: kind, socket }, socket);
    this.#connections.set(client, connection);
    this.connectionCount++;
    if (kind === 'tls') this.handshakingCount = this.#handshaking.add(client).size;
    return connection;
  }

  ask(question: Question): void {
    this.#asked++;
    this.mailbox.post({ kind: 'ask', question });
    this.mailbox.flush();
  }

  /** Blocks until the door has answered, and returns what it has said. Meanwhile `relieve` is called now and then. */
  awaitAnswer(relieve: () => void): unknown {
    for (let answered = Atomics.load(this.#answered, 0); answered !== (this.#asked | 0); answered = Atomics.load(this.#answered, 0)) {
      assert(answered !== -1, 'a front door runs as long as the node');
      if (Atomics.wait(this.#answered, 0, answered, answerWaitMs) === 'timed-out') relieve();
    }
    return receiveMessageOnPort(this.#answers)?.message;
  }

  /** Brings the clients that the door serves up to date. */
  putReports(reports: ClientReports): void {
    for (const [client, report, blockedBy] of reports) {
      const connection = this.#connections.get(client)!;
      if (!connection.isAway) continue;
      connection.report = report;
      connection.blockedBy = blockedBy && Object.assign(new Request(), blockedBy);
      connection.session!.modes.db = report.db;
      connection.session!.lastInteractionMs = report.lastInteractionMs;
    }
  }

  /** Takes in what the door has reported of commands so far. */
  takeReports(): void {
    for (let next = receiveMessageOnPort(this.#reports); next !== undefined; next = receiveMessageOnPort(this.#reports)) this.#parts.onReport(next.message as DoorReport);
  }

  async stop(): Promise<void> {
    this.mailbox.post({ kind: 'stop' });
    await this.ended;
    for (const port of [this.#answers, this.#reports]) port.close();
    this.mailbox.close();
    await this.#pool.destroy();
  }

  #read(letter: ToMain): void {
    if (letter.kind === 'ready') return this.#isReady.resolve();
    if (letter.kind === 'figures') return this.noteFigures(letter.figures);
    const connection = this.#connections.get(letter.client);
    if (connection === undefined) return undefined;
    if (this.#handshaking.delete(letter.client)) this.handshakingCount--;
    if (letter.kind === 'secured') {
      connection.certifiedNames = letter.names;
      return this.#parts.onSecured(connection);
    }
    if (letter.kind === 'closed') this.connectionCount--;
    if (letter.kind !== 'released') return connection.read(letter);
    this.#connections.delete(letter.client);
    return connection.session === undefined ? undefined : this.#parts.onReleased(connection.session);
  }

  /** Takes figures, unless newer ones have overtaken them as the answer to a question. */
  noteFigures(figures: DoorFigures): void {
    if (figures.receivedBytes >= this.figures.receivedBytes && figures.writtenBytes >= this.figures.writtenBytes) this.figures = figures;
  }
}
