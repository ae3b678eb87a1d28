/**
 * What a command is: one row that routing, ACL, COMMAND, MULTI checks, key extraction, statistics
 * and execution read. None of them matches on a command's name.
 */
import type { ScriptStore } from '../../channel/script-store.ts';
import type { Request } from '../../protocol/request.ts';
import type { Arguments } from '../call/asked-elements.ts';
import type { Call } from '../call/call.ts';
import type { Client } from '../call/client.ts';
import type { AnyDoorCall, DoorCall } from '../call/door-call.ts';
import type { Extent } from '../call/extent-kinds.ts';
import type { AnyDoorNode } from '../call/node.ts';
import { CommandFlag, type RequestArguments, type RowBase } from './row-facts.ts';

export { CommandFlag };
export type { CommandText, FlagName, KeyLocation, KeySpec, KeyUse, RequestArguments } from './row-facts.ts';

/** Stands beside the flags of commands that leave the values of their keys alone. */
export const leavesValues: number = 1 << 20;

/** Stands beside the flags of reads that only return the length of a value. */
export const asksLength: number = 1 << 23;

/** Stands beside the flags of commands whose rows have `linkedKeys`. */
export const followsLinks: number = 1 << 21;

/** Stands beside the flags of reads that change nothing in a shard but access clocks, and so may share its lock. */
export const sharesLock: number = 1 << 22;

/** The flags of commands that write, or may do so. */
export const mayWrite: number = CommandFlag.write | CommandFlag.may_replicate;

/** The number of arguments up to which a quick command takes little longer than with a few. */
export const usualQuickArgc = 32;

export interface ShardCommand extends RowBase {
  readonly place: 'shard' | 'every-shard';
  /** Returns the slot whose shard runs the command, or -1 for every shard. Commands have it whose keys do not tell the shard. */
  readonly route?: (request: RequestArguments, shardCount: number) => number;
  /**
   * Whether this call also uses keys that are no arguments, so that it needs every shard. Without `scripts` nothing is known of
   * any script.
   */
  readonly readsOtherKeys?: (request: RequestArguments, scripts?: ScriptStore) => boolean;
  /** Whether each of those other keys begins with one of the call's own, and so is in the slot of that if it has a hash tag. */
  readonly extendsKeys?: (request: RequestArguments, scripts: ScriptStore) => boolean;
  /** Returns the CommandFlag bits of a call that depend on its script; `flags` are those of the command. */
  readonly flagsOfCall?: (request: RequestArguments, flags: number, scripts: ScriptStore) => number;
  /** Whether keys that are no arguments may be in other slots in a cluster. Else they have to be in the command's own. */
  readonly crossesSlots?: true;
  /**
   * Returns what the command has to know of its client's state. The door adds it as a last argument, which the handler takes away.
   */
  readonly sessionArgument?: (client: Client, request: RequestArguments) => Uint8Array;
  /**
   * The number of arguments, with the name, up to which the command is quick: it takes some few steps whatever the size of the
   * value, unless `weigh` says otherwise. Without it that is `usualQuickArgc` for commands with the flag `fast`, and 0 for others.
   */
  readonly quickArgc?: number;
  /**
   * Returns a bound on the work of a call in elements (shard/work-bound.ts), where options or the value can make a quick command long, or
   * `extent` does not tell all. It changes nothing, and the arguments may be wrong. It adds to `Extent.all`, and
   * replaces any other extent.
   */
  readonly weigh?: (call: Call) => number;
  /** How much the command reads or removes of its keys' values, if its time goes with that. */
  readonly extent?: Extent;
  /** Whether the arguments are those of the client's queued commands (transactions/plan.ts). */
  readonly carriesCommands?: true;
  /** Whether this call may have its client wait for its keys (call/key-waits.ts). */
  readonly mayWait?: (request: RequestArguments & Arguments) => boolean;
  /** Whether a client that waits for key argument 1 then writes to key argument 2. */
  readonly waitsToMove?: true;
  /** Returns the command that answers a client whose wait is over. Without it the answer is nil. */
  readonly afterTimeout?: (words: readonly string[]) => string[];
  /** Whether the command may take so long that others have to be served in between (shard/long-runs.ts, call/long-tasks.ts). */
  readonly mayTakeLong?: true;
  /** Whether the reply to this call waits until the memory of what it has removed is free. Nobody else waits for that. */
  readonly awaitsFreeing?: (request: RequestArguments, isLazyByDefault: boolean) => boolean;
  /** Whether the command may change its keys in another database than the client's. */
  readonly changesOtherDatabases?: true;
  /** Does what is still to be done when the command is redirected because its keys are not here. */
  readonly whenRedirected?: (call: Call) => void;
  /** Whether the command does without the values of its keys, so that those on disk stay there. */
  readonly leavesValues?: true;
  /** Whether the size of the values does not matter to this call, with the keys as they are. Nothing changes. */
  readonly isQuickNow?: (call: Call) => boolean;
  /** Returns the memory that this call is known to add beyond its arguments. Nothing changes. */
  readonly addedBytes?: (call: Call) => number;
  /** Whether the client watches the keys from then on. */
  readonly leavesWatches?: true;
  /** Whether the command moves a large value now and then, although Redis counts its time as constant. */
  readonly movesValue?: true;
  /** What the main thread executes in place of a client's command, outside transactions, if other nodes have slots. */
  readonly acrossNodes?: (call: DoorCall) => Promise<void>;
  /** Executes the command, synchronously and deterministically: time and randomness come from the call. */
  readonly execute: (call: Call) => void;
}

export interface DoorCommand extends RowBase {
  readonly place: 'door';
  /** Whether nodes say the command to each other, and clients are not told of it. */
  readonly isInternal?: true;
  /**
   * Whether the command concerns nothing that shards answer, and so does not wait for the client's earlier commands.
   * With `unlessListening` a listener's does, since its reply tells that all messages so far have come.
   */
  readonly isImmediate?: true | 'unlessListening';
  /** Whether the command needs nothing of the node but its session, so that any node may execute it for the client. */
  readonly needsOnlySession?: true;
  /** Whether the command only answers, and at once, so that the door need not look at its own state again. */
  readonly changesNothing?: true;
  /** Says that the command changes what its client listens to. With `ends` it only takes away. */
  readonly listening?: 'begins' | 'ends';
  /** Whether the shard of a transaction or a script executes the command where it is one of theirs. */
  readonly isCarried?: true;
  /**
   * Whether the command is about clients alone, and done at once: in a transaction it may come before commands that the shards
   * execute.
   */
  readonly isAboutClients?: true;
  /**
   * Whether scripts may not call the command, even without the flag `noscript`: it needs shards, which the script may hold, waits for
   * others, or keeps something for its connection.
   */
  readonly isNotForScripts?: true;
  /**
   * Executes a script's call on the script's shard, without the door. `request` has the arguments; time, database and reply are those
   * of `call`.
   */
  readonly executeInScript?: (call: Call, request: Request, clock: { now(): number }) => void;
  /** Whether the reply shows what writes have changed, although the command lacks the flag `readonly`. */
  readonly showsData?: true;
  /** Whether a client of RESP2 may send the command while it is subscribed to something. */
  readonly inSubscription?: true;
  /**
   * Returns why the command is refused as things stand. It is asked before the command is executed, and before a transaction queues
   * it.
   */
  readonly refusal?: (client: Client, node: AnyDoorNode, request: RequestArguments) => string | undefined;
  /** Executes the command. A promise holds back the client's next command until it settles. */
  readonly execute: (call: DoorCall) => void | Promise<void>;
}

/** A command that the client's own door executes. The main thread executes all others, for which the client waits. */
export interface AnyDoorCommand extends DoorCommand {
  readonly inAnyDoor: true;
  readonly execute: (call: AnyDoorCall) => void | Promise<void>;
}

export function isForAnyDoor(row: CommandRow): row is AnyDoorCommand {
  return 'inAnyDoor' in row;
}

export interface ContainerCommand extends RowBase {
  readonly subcommands: readonly (ShardCommand | DoorCommand)[];
  /** Does what the name alone asks for. Without it that is an arity error. */
  readonly execute?: DoorCommand['execute'];
  /** Whether clients see one command: its subcommands are not listed and bear its name. */
  readonly opaque?: true;
  /** The directive (no, yes or local) that has to allow it. */
  readonly gate?: 'enable-debug-command';
}

export type CommandRow = ShardCommand | DoorCommand | ContainerCommand;
