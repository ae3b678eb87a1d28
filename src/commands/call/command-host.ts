/** What a command that carries others, or runs a script, needs of its shard. */
import type { Request } from '../../protocol/request.ts';
import type { Call } from './call.ts';
import type { KeyWaits } from './key-waits.ts';
import type { LongTasks } from './long-tasks.ts';

/** How a script is called. */
export interface ScriptMode {
  /** Whether the script is named by its SHA-1 instead of given as text. */
  readonly isDigest: boolean;
  /** Whether the script must not write. */
  readonly isReadOnly: boolean;
}

/** What a shard does with functions (src/scripting/functions.ts). */
export interface FunctionRunner {
  /** Executes FCALL. With `isReadOnly` the function must not write. */
  call(call: Call, isReadOnly: boolean): void;
  load(call: Call): void;
  delete(call: Call): void;
  flush(call: Call): void;
  restore(call: Call): void;
}

/** What a shard does with scripts (src/scripting/scripts.ts). */
export interface ScriptRunner {
  /** Executes EVAL and its kind. */
  evaluate(call: Call, mode: ScriptMode): void;
  load(call: Call): void;
  exists(call: Call): void;
  flush(call: Call): void;
  show(call: Call): void;
  /** Compiles the scripts that doors run, for about so long at most. It needs no lock. */
  compileShort(forMs: number): void;
  readonly functions: FunctionRunner;
}

/** Moves a running script from a door to a worker (shard/script-handover.ts). */
export interface Handover {
  readonly isOnDoor: boolean;
  /** Whether a door may execute the script's next command, whose keys have these slots. */
  admits(made: Request, slots: readonly number[]): boolean;
  /** Ends the call without a reply. A worker gets the same call, and finds a copy of `script` in `resumed`. */
  suspend(script: unknown): void;
  readonly resumed: unknown;
}

/** What a command that carries others needs of its shard. */
export interface CommandHost {
  /** Returns why commands with these CommandFlag bits are refused now; '' if they are not. */
  refusalOfWrite(flags: number): string;
  /** Returns the database that the command in hand would add to though it has no room, or -1. */
  fullDatabase(): number;
  /** Executes the command that the call points at; what speaks against it has been judged before. */
  executePart(): void;
  /** Tells the shard that keys of the shards held have become watched, or are watched no more. */
  watchesChanged(): void;
  /** Tells the shard, at the end of a command that no client has called, that it does not count as a call. */
  noteUncalled(): void;
  /** Has the server's log tell who has sent the command in hand, which is one of audit/changes.ts. It is absent while files are loaded. */
  noteChange?(...details: readonly string[]): void;
  /** Keeps what commands change from replicas until it is called with false. */
  keepFromReplicas(isKept: boolean): void;
  scripts(): ScriptRunner;
  /** Absent while files are loaded. */
  readonly handover?: Handover;
  readonly waits: KeyWaits;
  readonly tasks: LongTasks;
}
