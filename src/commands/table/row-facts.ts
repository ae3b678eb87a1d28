/** The part of a command's row that is data (command.ts has the whole). It imports nothing, so families can declare rows without their code. */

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

export interface RowBase {
  /** The name in lower case. A subcommand's row is in its container's `subcommands` and holds its own word only. */
  readonly name: string;
  /** The number of arguments with the name. A negative one stands for at least that many. */
  readonly arity: number;
  /** A word in lower case that may follow beyond the arity: an option of Valkey in a command that Redis has without. */
  readonly extraWord?: string;
  readonly flags: readonly FlagName[];
  /** ACL categories without the ones that follow from flags (write, read, admin, dangerous, fast, slow, ...). */
  readonly acl: readonly string[];
  readonly keys: readonly KeySpec[];
  /** Finds the keys where the specifications alone do not tell them. */
  readonly locateKeys?: (request: RequestArguments) => KeyLocation;
  /** How calls use keys whose specification says `variable_flags`: the first that fits counts. */
  readonly keyUses?: readonly KeyUse[];
  /** Returns the first option with a pattern of keys, for which a user needs the right to read all keys. */
  readonly patternOptionOf?: (request: RequestArguments) => string | undefined;
  /** Whether the command finds the keys that it reads by their values, so that a user needs the right to read all. */
  readonly readsAnyKey?: true;
  /** The databases that the command names: in these arguments, or behind an option; or it concerns all of them. */
  readonly databases?: readonly number[] | { readonly option: string } | 'all';
  /**
   * How the command deals with values that name other keys, as the rules of time series do. It follows such links, makes one between its
   * keys, or has to update them if its key has any. Once a link crosses slots (`Setting.linksCrossSlots`), the command locks all shards.
   */
  readonly linkedKeys?: 'uses' | 'creates' | 'renames';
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
  readonly beginsTransaction?: true;
}

/** The arguments of a request before it is routed; 0 is the command's name. */
export interface RequestArguments {
  readonly argc: number;
  text(i: number): string;
  /** Whether an argument is the word, in any letter case. */
  is(i: number, lowerCaseWord: Uint8Array): boolean;
}
