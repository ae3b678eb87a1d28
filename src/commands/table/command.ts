/**
 * What a command is: one row that routing, ACL, COMMAND, MULTI checks, key extraction, statistics
 * and execution read. None of them matches on a command's name.
 */
import type { ScriptStore } from '../../channel/script-store.ts';
import type { Request } from '../../protocol/request.ts';
import type { Call } from '../call/call.ts';
import type { Client } from '../call/client.ts';
import type { DoorCall } from '../call/door-call.ts';
import type { Extent } from '../call/extent-kinds.ts';
import type { Node } from '../call/node.ts';

/** Command flags, as COMMAND INFO names them. */
export const CommandFlag = {
  write: 1 << 0,
  readonly: 1 << 1,
  denyoom: 1 << 2,
  admin: 1 << 3,
  pubsub: 1 << 4,
  noscript: 1 << 5,
  blocking: 1 << 6,
  loading: 1 << 7,
  stale: 1 << 8,
  skip_monitor: 1 << 9,
  skip_slowlog: 1 << 10,
  asking: 1 << 11,
  fast: 1 << 12,
  no_auth: 1 << 13,
  may_replicate: 1 << 14,
  no_mandatory_keys: 1 << 15,
  allow_busy: 1 << 16,
  no_async_loading: 1 << 17,
  no_multi: 1 << 18,
  movablekeys: 1 << 19,
} as const;

/** Stands beside the flags of commands that leave the values of their keys alone. */
export const leavesValues: number = 1 << 20;

/** The flags of commands that write, or may do so. */
export const mayWrite: number = CommandFlag.write | CommandFlag.may_replicate;

export type FlagName = keyof typeof CommandFlag;

/** How a key specification finds its first key and walks on from there (Redis 7 key specs). */
export interface KeySpec {
  readonly begin: { readonly index: number } | { readonly keyword: string; readonly startFrom: number } | UnknownKey;
  readonly find:
    | { readonly lastKey: number; readonly step: number; readonly limit: number }
    | { readonly keyNumIndex: number; readonly firstKey: number; readonly step: number }
    | { readonly unknown: true };
  /** The flags that COMMAND INFO shows: RO RW OW RM, access update insert delete, not_key incomplete variable_flags. */
  readonly flags: readonly string[];
}

/** Consecutive arguments that are keys; none if the call makes no sense. */
export interface KeyLocation {
  readonly first: number;
  readonly count: number;
  /** Number of the specification that describes them. */
  readonly spec: number;
}

/** A key that Redis's specifications have no words for. */
export interface UnknownKey {
  readonly unknown: true;
  /** The argument index of the key, or 0; absent where keys come from the data. */
  readonly locate?: (request: RequestArguments) => number;
}

/**
 * The place at which a command runs.
 * - `shard`: on the shard of its keys (under a lease when they live on several shards);
 * - `every-shard`: on one shard that holds a lease on all of them;
 * - `door`: on the front door, once the client's earlier commands have been answered.
 */
export type Place = 'shard' | 'every-shard' | 'door';

/**
 * What proxies and clients that speak to many nodes are told: how to spread a request over the nodes, how to put the replies
 * together, and whether a reply differs from call to call. This server does not act on it.
 */
export type CommandTip =
  | 'nondeterministic_output' | 'nondeterministic_output_order'
  | `request_policy:${'all_nodes' | 'all_shards' | 'multi_shard' | 'special'}`
  | `response_policy:${'all_succeeded' | 'one_succeeded' | 'agg_logical_and' | 'agg_min' | 'agg_sum' | 'special'}`;

export interface CommandText {
  readonly group: string;
  readonly since: string;
  readonly summary: string;
  readonly complexity: string;
  /** Redis's argument grammar, as in its documentation: `SET key value [NX | XX] [GET]`. */
  readonly syntax: string;
}

/** How a call uses keys whose specification says `variable_flags`. */
export interface KeyUse {
  /** The options of which one has to be among the arguments, in lower case. Without them every call uses its keys this way. */
  readonly options?: readonly string[];
  readonly flags: readonly string[];
}

interface RowBase {
  /** The name in lower case. A subcommand's row is in its container's `subcommands` and holds its own word only. */
  readonly name: string;
  /** The number of arguments with the name. A negative one stands for at least that many. */
  readonly arity: number;
  readonly flags: readonly FlagName[];
  /** ACL categories without the ones that follow from flags (write, read, admin, dangerous, fast, slow, ...). */
  readonly acl: readonly string[];
  readonly keys: readonly KeySpec[];
  /** Finds the keys where the specifications alone do not tell them. */
  readonly locateKeys?: (request: RequestArguments) => KeyLocation;
  /** How calls use keys whose specification says `variable_flags`: the first that fits counts. */
  readonly keyUses?: readonly KeyUse[];
  /** Options with patterns by which the command reads keys that it does not name, so that a user needs the right to read all. */
  readonly patternOptions?: readonly string[];
  /** The databases that the command names: in these arguments, or behind an option; or it concerns all of them. */
  readonly databases?: readonly number[] | { readonly option: string } | 'all';
  readonly text: CommandText;
  readonly tips?: readonly CommandTip[];
  /** The types of arguments that COMMAND DOCS cannot tell by their names. */
  readonly argumentTypes?: Readonly<Record<string, string>>;
  /** Which arguments name channels: the first, all, or all as patterns. */
  readonly channels?: 'one' | 'all' | 'patterns';
  /**
   * What happens to the command while its client's transaction is open: it runs, or is answered with an error that does no harm.
   * Others are queued.
   */
  readonly inTransaction?: 'runs' | { readonly answer: string };
}

/** The arguments of a request before it is routed; 0 is the command's name. */
export interface RequestArguments {
  readonly argc: number;
  text(i: number): string;
}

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
   * value. Without it `usualQuickArgc` counts for fast commands and those of constant time.
   */
  readonly quickArgc?: number;
  /** How much the command reads or removes of its one key's value, if its time goes with that. */
  readonly extent?: Extent;
  /** Whether the arguments are those of the client's queued commands (transactions/plan.ts). */
  readonly carriesCommands?: true;
  /** Whether this call may have its client wait for its keys (call/key-waits.ts). */
  readonly mayWait?: (request: RequestArguments) => boolean;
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
  /** Whether the client watches the keys from then on. */
  readonly leavesWatches?: true;
  /** Whether the command moves a large value now and then, although Redis counts its time as constant. */
  readonly movesValue?: true;
  /** Executes the command, synchronously and deterministically: time and randomness come from the call. */
  readonly execute: (call: Call) => void;
}

export interface DoorCommand extends RowBase {
  readonly place: 'door';
  /** Whether nodes say the command to each other, and clients are not told of it. */
  readonly isInternal?: true;
  /** Whether the command concerns nothing that shards answer, and so does not wait for the client's earlier commands. */
  readonly isImmediate?: true;
  /** Whether the command needs nothing of the node but its session, so that any front door executes it, and not only the main thread. */
  readonly needsOnlySession?: true;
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
  readonly executeInScript?: (call: Call, request: Request) => void;
  /** Whether a client of RESP2 may send the command while it is subscribed to something. */
  readonly inSubscription?: true;
  /**
   * Returns why the command is refused as things stand. It is asked before the command is executed, and before a transaction queues
   * it.
   */
  readonly refusal?: (client: Client, node: Node, request: RequestArguments) => string | undefined;
  /** Executes the command. A promise holds back the client's next command until it settles. */
  readonly execute: (call: DoorCall) => void | Promise<void>;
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
