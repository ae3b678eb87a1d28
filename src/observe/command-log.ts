/**
 * A command log keeps the newest commands of which some figure has reached its threshold: their time, or the size of their request or
 * reply. Arguments are shortened as in Redis.
 */
import type { ConfigValues } from '../config/options.ts';

/**
 * A command with the first of its `argc` arguments. An argument may be cut anywhere beyond the limit for the log, and has its full
 * length in `lengths`.
 */
export interface LoggedCall {
  /** The command's row. */
  readonly id: number;
  readonly args: readonly Uint8Array[];
  readonly lengths: readonly number[];
  readonly argc: number;
  /** Its place among the reports of all threads, which wraps around at 32 bits. */
  readonly rank: number;
}

export interface CommandLogEntry {
  readonly id: number;
  readonly atSeconds: number;
  /** Microseconds in the log of slow commands, bytes in the others. */
  readonly figure: number;
  readonly args: readonly Uint8Array[];
  readonly clientAddress: string;
  readonly clientName: string;
  readonly user: string;
  readonly commandId: number;
  readonly rank: number;
}

/** The options that say from which figure on a command is kept (-1: none is), and how many are. */
const optionsOf = {
  slow: { threshold: 'slowlog-log-slower-than', length: 'slowlog-max-len' },
  'large-request': { threshold: 'commandlog-request-larger-than', length: 'commandlog-large-request-max-len' },
  'large-reply': { threshold: 'commandlog-reply-larger-than', length: 'commandlog-large-reply-max-len' },
} as const;

export type CommandLogName = keyof typeof optionsOf;

export class CommandLog {
  readonly #options: (typeof optionsOf)[CommandLogName];
  readonly #values: ConfigValues;
  readonly #entries: CommandLogEntry[] = [];
  #nextId = 0;
  /** Entries with lower ids may have been read, so they keep their ids. */
  #firstUnreadId = 0;
  #threshold = Infinity;

  constructor(name: CommandLogName, values: ConfigValues) {
    this.#options = optionsOf[name];
    this.#values = values;
    this.heedOptions();
  }

  /** The figure from which on commands belong in the log; Infinity if none does. */
  get threshold(): number {
    return this.#threshold;
  }

  get length(): number {
    return this.#entries.length;
  }

  add(atMs: number, figure: number, call: LoggedCall, client: Readonly<Record<'address' | 'name' | 'user', string>>): void {
    this.#entries.unshift({
      id: this.#nextId++, atSeconds: Math.floor(atMs / 1000), figure: Math.floor(figure), args: this.#trim(call),
      clientAddress: client.address, clientName: client.name, user: client.user, commandId: call.id, rank: call.rank,
    });
    this.#sortNewest();
    this.#shorten();
  }

  /** Takes over options that have changed. */
  heedOptions(): void {
    const threshold = this.#values[this.#options.threshold];
    this.#threshold = threshold < 0 ? Infinity : threshold;
    this.#shorten();
  }

  /** Returns the newest `count` entries, newest first; all of them for -1. */
  newest(count: number): readonly CommandLogEntry[] {
    this.#firstUnreadId = this.#nextId;
    return count < 0 ? this.#entries : this.#entries.slice(0, count);
  }

  reset(): void {
    this.#entries.length = 0;
  }

  /** Moves the entry that came last to its rank, since threads' reports can overtake each other. Ids stay in order. */
  #sortNewest(): void {
    const entries = this.#entries;
    for (let i = 1; i < entries.length; i++) {
      const [late, other] = [entries[i - 1]!, entries[i]!];
      if (other.id < this.#firstUnreadId || ((late.rank - other.rank) | 0) >= 0) return;
      [entries[i - 1], entries[i]] = [{ ...other, id: late.id }, { ...late, id: other.id }];
    }
  }

  /** Removes the oldest entries beyond the wanted number. */
  #shorten(): void {
    this.#entries.splice(this.#values[this.#options.length]);
  }

  #trim({ args, lengths, argc }: LoggedCall): Uint8Array[] {
    const { 'slowlog-entry-max-argc': argumentsMax, 'slowlog-entry-max-string-len': argumentBytesMax } = this.#values;
    const shown = argc > argumentsMax ? argumentsMax - 1 : argc;
    const trimmed = args.slice(0, shown).map((arg, i) => {
      const more = lengths[i]! - argumentBytesMax;
      return more > 0 ? Buffer.concat([arg.subarray(0, argumentBytesMax), Buffer.from(`... (${more} more bytes)`)]) : arg;
    });
    if (argc > shown) trimmed.push(Buffer.from(`... (${argc - shown} more arguments)`));
    return trimmed;
  }
}

/** Makes a log of each kind. */
export function makeCommandLogs(values: ConfigValues): Record<CommandLogName, CommandLog> {
  return {
    slow: new CommandLog('slow', values),
    'large-request': new CommandLog('large-request', values),
    'large-reply': new CommandLog('large-reply', values),
  };
}
