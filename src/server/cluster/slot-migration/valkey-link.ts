/**
 * The way to a destination that is a Valkey. Both sides send commands over one connection, and only the first one is answered:
 *
 *   source                                                   destination
 *   ESTABLISH SOURCE id NAME task SLOTSRANGE start end …     +OK
 *   ACK                                                      ACK                 each second
 *   commands that make the keys, and SNAPSHOT-EOF            REQUEST-PAUSE
 *   later changes, and PAUSED once writes are held back      REQUEST-FAILOVER
 *   FAILOVER-GRANTED                                         takes the slots and closes the connection
 *
 * What has become of a grant is read from the destination's list of migrations and from its own line in CLUSTER NODES.
 */
import type { Answer, SourceMessage } from '../../../cluster/migration/message.ts';
import { parseRanges, type Range, slotsOfRanges } from '../../../cluster/migration/ranges.ts';
import { valueOf } from '../../../forward/replies.ts';
import { encodeRequest } from '../../../protocol/encode-request.ts';
import { ReceivedStream } from '../../../replication/received-stream.ts';
import { bounds, TaskLink } from './task-link.ts';
import { findLackOfKeys } from './valkey-keys.ts';

const nothing = Buffer.alloc(0);
/** Marks keys here. Valkey has no such command, and would end the migration with the first one. */
const unknownThere = 'bless';

export class ValkeyLink extends TaskLink {
  /** What has come of each shard's tap, whose pieces may end within a command. */
  readonly #streams = new Map<number, ReceivedStream>();
  #isEstablished = false;
  #granted: readonly Range[] | undefined;
  /** The destination's answer to RESTORE, if the node's user may not run that there. */
  #restoreRefusal: string | undefined;

  /** The destination learns of an abort by the end of the connection. It keeps nothing that it would have to forget when the task is done. */
  send(message: SourceMessage, myId: string, ranges: readonly Range[]): void {
    const { kind } = message;
    if (kind === 'take') this.#granted = ranges;
    if (kind === 'establish') this.#establish(myId, ranges);
    else if (kind === 'alive' && this.#isEstablished) this.#say('ACK');
    else if (kind === 'sync') this.#say('SNAPSHOT-EOF');
    else if (kind === 'take') this.#say('PAUSED');
    else if (kind === 'outcome') this.#askOutcome(ranges);
    else if (kind === 'done') queueMicrotask(this.step(() => this.hooks.onAnswer(kind, { kind: 'ok' })));
  }

  sendData(shard: number, bytes: Uint8Array, release?: () => void): void {
    let stream = this.#streams.get(shard);
    if (stream === undefined) this.#streams.set(shard, stream = new ReceivedStream({ question: unknownThere }));
    stream.push(bytes);
    release?.();
    for (let piece = stream.next(); piece !== undefined; piece = stream.next()) if (!piece.isQuestion) this.socket.send(Buffer.from(piece.bytes));
    this.socket.send(nothing, this.step(() => this.hooks.onApplied(bytes.length)));
  }

  /** Valkey ends the connection at a command that it refuses, and does not say why. */
  protected override explain(reason: string): string {
    if (this.#restoreRefusal === undefined) return reason;
    return `${reason}; all values but strings need RESTORE, to which the destination answers: ${this.#restoreRefusal}`;
  }

  #establish(myId: string, ranges: readonly Range[]): void {
    // Permissions are checked before the payload, which is not valid.
    if (this.hasOwnUser) {
      this.ask(['RESTORE', '', '0', ''], (_, error) => {
        if (error?.startsWith('NOPERM') === true) this.#restoreRefusal = error;
      });
    }
    this.ask(['CLUSTER', 'SYNCSLOTS', 'ESTABLISH', 'SOURCE', myId, 'NAME', this.taskId, 'SLOTSRANGE', ...bounds(ranges)], (_, error) => {
      if (error !== undefined) return this.hooks.onAnswer('establish', { kind: 'aborted', reason: error });
      this.#isEstablished = true;
      this.#listen(true);
      this.#say('ACK');
      return this.hooks.onAnswer('establish', { kind: 'ok' });
    });
  }

  /** While `isWanted`, arrays are what the destination asks for, and no replies. */
  #listen(isWanted: boolean): void {
    const onMessage = this.step((message: Buffer) => {
      const word = String((valueOf(message) as readonly unknown[])[2]).toUpperCase();
      this.hooks.onApplied(0);
      if (word === 'REQUEST-PAUSE') this.hooks.onAnswer('sync', { kind: 'ok' });
      else if (word === 'REQUEST-FAILOVER') this.#grantIfWhole();
    });
    Object.assign(this.link.owner!, { takesArraysForMessages: isWanted, onMessage });
  }

  /** The destination has applied everything by now. Without the last word it never takes the slots. */
  #grantIfWhole(): void {
    if (this.#granted === undefined) return;
    const decide = this.step((reason: string | undefined) => {
      if (reason === undefined) this.#say('FAILOVER-GRANTED');
      else this.hooks.onAnswer('take', { kind: 'aborted', reason });
    });
    findLackOfKeys(this.host, this.peer, this.#granted).then(decide, this.hooks.onDefect);
  }

  #say(word: string): void {
    this.socket.send(encodeRequest('CLUSTER', 'SYNCSLOTS', word));
  }

  #askOutcome(ranges: readonly Range[]): void {
    let jobs: readonly (readonly unknown[])[] = [];
    this.#listen(false);
    this.ask(['CLUSTER', 'GETSLOTMIGRATIONS'], (reply, error) => (error === undefined ? void (jobs = valueOf(reply) as typeof jobs) : this.link.close(error)));
    this.ask(['CLUSTER', 'NODES'], (reply, error) => {
      const answer = takenOf(String(valueOf(reply)), ranges);
      if (error !== undefined || (answer === undefined && isUnderWay(jobs, this.taskId))) this.link.close(error ?? 'the other node has not decided yet');
      else this.hooks.onAnswer('outcome', answer ?? { kind: 'aborted', reason: 'the other node has not taken the slots' });
    });
  }
}

/** Returns the answer if the destination's own line in CLUSTER NODES has all these slots. */
function takenOf(nodes: string, ranges: readonly Range[]): Answer | undefined {
  const words = nodes.split('\n').find((line) => line.includes('myself'))?.split(' ') ?? [];
  const owned = words.slice(8).filter((word) => !word.startsWith('[')).map((word) => (word.includes('-') ? word : `${word}-${word}`));
  const slots = new Set(slotsOfRanges(parseRanges(owned.join(' '), ' ') ?? []));
  return [...slotsOfRanges(ranges)].every((slot) => slots.has(slot)) ? { kind: 'taken', epoch: BigInt(words[6] ?? 0) } : undefined;
}

/** Whether the reply to CLUSTER GETSLOTMIGRATIONS has a task that is not over. */
function isUnderWay(jobs: readonly (readonly unknown[])[], taskId: string): boolean {
  const job = jobs.map((fields) => fields.map(String)).find((fields) => fields[fields.indexOf('name') + 1] === taskId);
  return job !== undefined && !['success', 'failed', 'cancelled'].includes(job[job.indexOf('state') + 1]!);
}
