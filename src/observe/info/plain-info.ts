/**
 * Answers INFO without the name of a section, which libraries send on each new connection, and monitoring all the time.
 * The sections that add up all shards are kept for a moment, until a command reads or changes data or settings.
 */
import { Counter } from '../../channel/shard-stats.ts';
import { ageMsMax } from '../process-figures.ts';
import { counted, usedBytesOf } from './info-source.ts';
import { infoText } from './info.ts';
import type { InfoContext, Section } from './section.ts';

const dataCounters = [Counter.directCommands, Counter.queuedCommands, Counter.changes, Counter.replicatedCommands];

export class PlainInfo {
  #room = Buffer.alloc(0);
  #kept = { texts: new Map<Section, string>(), marks: '', fromMs: 0 };
  #callCount = 0;

  /** The bytes are valid until the next call. */
  bytesFor(wanted: readonly string[], context: InfoContext): Uint8Array {
    this.#callCount++;
    const marks = this.#marks(context);
    if (marks !== this.#kept.marks || Math.abs(context.nowMs - this.#kept.fromMs) > ageMsMax) {
      this.#kept = { texts: new Map(), marks, fromMs: context.nowMs };
    }
    const text = infoText(wanted, context, this.#kept.texts);
    if (this.#room.length < text.length * 3) this.#room = Buffer.allocUnsafeSlow(text.length * 4);
    return this.#room.subarray(0, this.#room.write(text));
  }

  /** Returns a text that changes with each command of a shard, and with each other command of this thread. */
  #marks({ source, db }: InfoContext): string {
    const ofShards = source.pool.stats.reduce((sum, stats) => sum + stats.get(Counter.commandsProcessed), 0);
    const ofData = dataCounters.reduce((sum, counter) => sum + counted(source, counter), ofShards);
    const ofThread = source.stats.get(Counter.commandsProcessed) - this.#callCount;
    return `${db} ${ofData} ${ofThread} ${usedBytesOf(source)}`;
  }
}
