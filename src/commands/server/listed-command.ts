/** Commands as COMMAND lists them. */
import type { CommandRow } from '../table/command.ts';

export interface ListedCommand {
  readonly id: number;
  /** The full name: `get`, `config|get`. */
  readonly name: string;
  readonly row: CommandRow;
  readonly subcommands: readonly ListedCommand[];
}

export interface FoundKey {
  /** The index of the key among the words of the call. */
  readonly at: number;
  /** What the call does with the key, in the words of key specifications. */
  readonly flags: readonly string[];
}

export interface ListedCommands {
  readonly topLevel: readonly ListedCommand[];
  /** Top-level commands, each followed by its subcommands. */
  readonly all: readonly ListedCommand[];
  /** Finds a command by the full name that clients use, in any case. */
  find(name: string): ListedCommand | undefined;
  /** Finds the command that these words would execute. */
  resolve(words: readonly Uint8Array[]): ListedCommand | undefined;
  /** Whether a call has as many words as its command takes. */
  hasArity(command: ListedCommand, words: readonly Uint8Array[]): boolean;
  /** Finds the keys among the words of a call. Returns undefined where the words make no sense of the command's specifications. */
  keysOf(command: ListedCommand, words: readonly Uint8Array[]): FoundKey[] | undefined;
}
