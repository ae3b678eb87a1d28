/** Executes what scripts ask of the front door, such as INFO, at once and beside all clients (channel/question.ts). */
import type { Socket } from 'node:net';
import { assert } from '../base/assert.ts';
import { answerBytesMax, answerQuestion, type Question } from '../channel/question.ts';
import { DoorCall } from '../commands/call/door-call.ts';
import type { Node } from '../commands/call/node.ts';
import type { DoorCommand } from '../commands/table/command.ts';
import { fullNames, rows } from '../commands/table/table.ts';
import type { Session } from '../door/clients/session.ts';
import { BufferSink } from '../protocol/buffer-sink.ts';
import { defect } from '../protocol/defect-errors.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import { Request } from '../protocol/request.ts';
import { replyTooLarge } from '../protocol/script-errors.ts';
import type { Host } from './host.ts';
import { ReplySink } from './doors/reply-sink.ts';

/** What is needed of the node: all that commands may use, and the whole door. */
type Surroundings = Node & Pick<Host, 'door'>;

export class ScriptQuestions {
  readonly #host: Surroundings;
  readonly #count: (call: DoorCall, us: number) => void;
  /** The client in whose name scripts ask whose own client has gone, or is another door's. */
  #standIn: Session | undefined;

  constructor(host: Surroundings, count: (call: DoorCall, us: number) => void) {
    this.#host = host;
    this.#count = count;
  }

  /** Answers in any case, since the script's thread sleeps until then. */
  answer(question: Question): void {
    const reply = new ReplyWriter(new BufferSink());
    reply.resp = question.resp;
    try {
      this.#execute(question, reply);
    } catch (error) {
      this.#host.noteDefect(fullNames[question.id]!, error);
      this.#answerError(question, defect(fullNames[question.id]!));
      return;
    }
    if (reply.pos > answerBytesMax) this.#answerError(question, replyTooLarge);
    else answerQuestion(question, reply.bytes.subarray(0, reply.pos));
  }

  #execute({ id, words, connection }: Question, reply: ReplyWriter): void {
    const { door, clock } = this.#host;
    const session = door.sessions.at(connection) ?? this.#openStandIn();
    const call = new DoorCall(session, this.#host, reply, Request.of(id, words));
    const fromMs = clock.now();
    call.nowMs = Math.floor(fromMs);
    call.mayTakeTime = false;
    const outcome = (rows[id] as DoorCommand).execute(call);
    assert(outcome === undefined, 'what scripts may ask for is done at once');
    if (!session.who.isInternal || session === this.#standIn) this.#count(call, Math.max(0, clock.now() - fromMs) * 1000);
  }

  #answerError(question: Question, text: string): void {
    const reply = new ReplyWriter(new BufferSink());
    this.#host.stats.countError(text);
    reply.error(text);
    answerQuestion(question, reply.bytes.subarray(0, reply.pos));
  }

  #openStandIn(): Session {
    return this.#standIn ??= this.#host.door.acceptInternal(new ReplySink(() => {}) as unknown as Socket).session;
  }
}
