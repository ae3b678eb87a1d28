/**
 * A command of a script that the front door executes. The script's thread sleeps until the reply lies in shared memory. That comes
 * for sure, since the door waits for nobody, and executes nothing here that needs a shard: the script may hold it.
 *
 *   int32 words: [0] 1 once the reply is there   [1] its bytes
 *   then the reply, for which the door makes the memory grow
 */
import { answerFirstBytes, answerKeptBytes } from '../base/capacities.ts';
import { Sleep, sleep } from '../base/sleep.ts';

export interface Question {
  readonly kind: 'question';
  /** The command's place in the table, and its arguments. */
  readonly id: number;
  readonly words: readonly Uint8Array[];
  /** The position of the client that has called the script. */
  readonly connection: number;
  /** The protocol of the reply. */
  readonly resp: 2 | 3;
  readonly answer: SharedArrayBuffer;
}

const headBytes = 8;
/** The most bytes of a reply. It is address space that is reserved, not memory. */
export const answerBytesMax = 256 * 1024 * 1024;

export class Questioner {
  readonly #send: (question: Question) => void;
  #answer: SharedArrayBuffer | undefined;

  constructor(send: (question: Question) => void) {
    this.#send = send;
  }

  /** Returns the reply to a command. */
  ask(command: Omit<Question, 'kind' | 'answer'>): Uint8Array {
    const maxByteLength = headBytes + answerBytesMax;
    const answer = this.#answer ??= new SharedArrayBuffer(answerFirstBytes, { maxByteLength });
    const head = new Int32Array(answer, 0, 2);
    Atomics.store(head, 0, 0);
    this.#send({ kind: 'question', ...command, answer });
    // The wake-up for the previous question may come only now.
    while (Atomics.load(head, 0) === 0) sleep(Sleep.message, head, 0, 0);
    const reply = new Uint8Array(head[1]!);
    reply.set(new Uint8Array(answer, headBytes, reply.length));
    if (answer.byteLength > answerKeptBytes) this.#answer = undefined;
    return reply;
  }
}

/** Gives a script's thread the reply, of `answerBytesMax` at most, and wakes it. */
export function answerQuestion({ answer }: Question, reply: Uint8Array): void {
  if (headBytes + reply.length > answer.byteLength) answer.grow(headBytes + reply.length);
  new Uint8Array(answer, headBytes, reply.length).set(reply);
  const head = new Int32Array(answer, 0, 2);
  head[1] = reply.length;
  Atomics.store(head, 0, 1);
  Atomics.notify(head, 0);
}
