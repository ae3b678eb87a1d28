/**
 * The way to another Tessera. The messages of cluster/migration/message.ts are sent as `CLUSTER SYNCSLOTS …`, and each gets one reply, in order.
 *
 *   ESTABLISH task source start end …      +OK
 *   DATA task shard bytes                  +OK         a piece of the shard's tap
 *   SYNC task LIBRARIES                    +OK         the word says that DATA has the function libraries too
 *   ALIVE, DONE task                       +OK
 *   TAKE task epoch count digest           +TAKEN epoch    of the keys (keyspace/key-digests.ts)
 *   OUTCOME task                           +TAKEN epoch
 *   ABORT task reason                      +OK
 *   REQUEST task destination start end …   +OK         to the source: begin this task
 *
 * Any of them may be answered with -ABORTED, which says that the task is not under way, or no longer.
 */
import type { Answer, SourceMessage } from '../../../cluster/migration/message.ts';
import type { Range } from '../../../cluster/migration/ranges.ts';
import { valueOf } from '../../../forward/replies.ts';
import { bounds, TaskLink } from './task-link.ts';

/** The answer of a Valkey to messages that only this program knows. */
const syntaxError = 'ERR syntax error';
const lineEnd = Buffer.from('\r\n');

export class MigrationLink extends TaskLink {
  send(message: SourceMessage, myId: string, ranges: readonly Range[]): void {
    const { kind } = message;
    this.#tell(kind, kind === 'establish' ? [myId, ...bounds(ranges)] : wordsOf(message), (answer, text) => {
      if ((kind === 'establish' || kind === 'outcome') && this.hooks.onForeign !== undefined && text === syntaxError) {
        this.close();
        return this.hooks.onForeign(kind);
      }
      // The outcome of these has to be known, so the link fails and the node is asked again, for example one that is still loading its data.
      if (answer === undefined && (kind === 'take' || kind === 'outcome' || kind === 'done')) return this.link.close(text);
      return this.hooks.onAnswer(kind, answer ?? { kind: 'aborted', reason: text });
    });
  }

  /** A source that does not know REQUEST is asked in the way of Valkey's operators. */
  request(myId: string, ranges: readonly Range[]): void {
    const end = (answer: Answer | undefined, text: string): void => this.hooks.onAnswer('request', answer ?? { kind: 'aborted', reason: text });
    this.#tell('request', [myId, ...bounds(ranges)], (answer, text) =>
      (text === syntaxError ? this.#call(['MIGRATESLOTS', 'SLOTSRANGE', ...bounds(ranges), 'NODE', myId], end) : end(answer, text)));
  }

  /** The bytes are not copied into a command, but sent between its beginning and its end. */
  sendData(shard: number, bytes: Uint8Array, release?: () => void): void {
    const { length } = bytes;
    const words = ['CLUSTER', 'SYNCSLOTS', 'DATA', this.taskId, String(shard)].map((word) => `$${word.length}\r\n${word}\r\n`);
    this.socket.inOneWrite(() => {
      this.socket.send(Buffer.from(`*${words.length + 1}\r\n${words.join('')}$${length}\r\n`, 'latin1'));
      this.socket.send(bytes, release);
      this.askWith(lineEnd, (_, error) =>
        (error === undefined ? this.hooks.onApplied(length) : this.link.close(error.replace(/^ABORTED /, ''))));
    });
  }

  #tell(kind: string, words: readonly (string | Uint8Array)[], then: (answer: Answer | undefined, text: string) => void): void {
    this.#call(['SYNCSLOTS', kind.toUpperCase(), this.taskId, ...words], then);
  }

  #call(words: readonly (string | Uint8Array)[], then: (answer: Answer | undefined, text: string) => void): void {
    this.ask(['CLUSTER', ...words], (reply, error) => {
      const text = error ?? String(valueOf(reply));
      then(parseAnswer(text, error !== undefined), text);
    });
  }
}

function wordsOf(message: SourceMessage): string[] {
  if (message.kind === 'sync') return ['LIBRARIES'];
  if (message.kind === 'abort') return [message.reason];
  if (message.kind !== 'take') return [];
  return [message.epoch, ...(message.keys === undefined ? [] : [message.keys.count, message.keys.digest])].map(String);
}

/** Returns undefined for a reply that says nothing about the task. */
function parseAnswer(text: string, isError: boolean): Answer | undefined {
  if (isError) return text.startsWith('ABORTED ') ? { kind: 'aborted', reason: text.slice('ABORTED '.length) } : undefined;
  if (text === 'OK') return { kind: 'ok' };
  const taken = /^TAKEN (\d{1,20})$/.exec(text);
  return taken === null ? undefined : { kind: 'taken', epoch: BigInt(taken[1]!) };
}
