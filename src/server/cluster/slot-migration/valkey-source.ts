/**
 * Receives slots from a source that is a Valkey (valkey-link.ts has the words of both sides). It sends commands over the
 * connection with its request: those that make the keys, and in between what is said to this node. None of them is answered.
 */
import { guarded } from '../../../base/guarded.ts';
import type { Session } from '../../../door/clients/session.ts';
import { encodeRequest } from '../../../protocol/encode-request.ts';
import { ReceivedStream } from '../../../replication/received-stream.ts';
import type { ImportJob } from './import-job.ts';

const ackMs = 1000;
/**
 * The time after its grant within which the slots have to be this node's. The source has clients wait for 2 seconds at least,
 * and then goes on to serve the slots if nobody else does.
 */
const takeMs = 1500;
/** Reading stops while more bytes than this wait to be executed. */
const waitingBytesMax = 1024 * 1024;

export class ValkeySource {
  readonly #session: Session;
  readonly #job: ImportJob;
  readonly #stream = new ReceivedStream({ question: 'cluster' });
  #waitingBytes = 0;
  #isBusy = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(session: Session, job: ImportJob) {
    this.#session = session;
    this.#job = job;
  }

  /** Takes over the connection. */
  start(): void {
    this.#session.reader = guarded(this.#job.fail, (bytes) => {
      this.#job.heard();
      this.#stream.push(bytes);
      this.#waitingBytes += bytes.length;
      if (this.#isBusy && this.#waitingBytes > waitingBytesMax) this.#session.connection.reading = false;
      if (!this.#isBusy) this.#execute().catch(this.#job.fail);
    });
  }

  async #execute(): Promise<void> {
    this.#isBusy = true;
    try {
      for (let piece = this.#stream.next(); piece !== undefined; piece = this.#stream.next()) {
        const { length } = piece.bytes;
        if (piece.isQuestion) await this.#heed(Buffer.from(piece.bytes).toString('latin1').split('\r\n')[6]?.toUpperCase());
        else await this.#expectOk(this.#job.apply(this.#session, 0, piece.bytes));
        this.#waitingBytes -= length;
        if (this.#waitingBytes <= waitingBytesMax) this.#session.connection.reading = true;
      }
      this.#stream.rest();
      // What is left is the beginning of a command, however large.
      this.#session.connection.reading = true;
    } catch (error) {
      this.#job.giveUp((error as Error).message);
      this.#end();
    }
    this.#isBusy = false;
  }

  async #heed(word: string | undefined): Promise<void> {
    switch (word) {
      case 'ACK':
        this.#acknowledge();
        break;
      case 'SNAPSHOT-EOF':
        await this.#expectOk(this.#job.receive(this.#session, { kind: 'sync' }));
        this.#say('REQUEST-PAUSE');
        break;
      case 'PAUSED':
        await this.#expectOk(this.#job.executed());
        this.#say('REQUEST-FAILOVER');
        break;
      case 'FAILOVER-GRANTED':
        await this.#take();
        break;
      default:
    }
  }

  /** Notes that the source is there, and from the first time on has it know the same of this node. */
  #acknowledge(): void {
    void this.#job.receive(this.#session, { kind: 'alive' });
    this.#timer ??= setInterval(guarded(this.#job.fail, () => {
      if (this.#session.connection.isClosed || this.#job.task!.failure !== '') this.#end();
      else this.#say('ACK');
      // What the source says is not looked at before the commands that came earlier are executed.
      if (this.#isBusy) this.#job.heard();
    }), ackMs);
  }

  async #take(): Promise<void> {
    const late = setTimeout(guarded(this.#job.fail, () => {
      this.#job.giveUp('the slots could not be taken in time');
      this.#end();
    }), takeMs);
    try {
      const answer = await this.#job.receive(this.#session, { kind: 'take', epoch: 0n });
      if (answer.kind === 'taken') await this.#job.receive(this.#session, { kind: 'done' });
    } finally {
      clearTimeout(late);
    }
    this.#end();
  }

  /** Closes the connection, by which the source learns that the task is over here. */
  #end(): void {
    clearInterval(this.#timer);
    this.#session.connection.closeAfterFlush();
  }

  #say(word: string): void {
    const { output } = this.#session.connection;
    const bytes = encodeRequest('CLUSTER', 'SYNCSLOTS', word);
    output.append(bytes, 0, bytes.length);
    output.flush();
  }

  async #expectOk(answering: ReturnType<ImportJob['apply']>): Promise<void> {
    const answer = await answering;
    if (answer.kind === 'aborted') throw new Error(answer.reason);
  }
}
