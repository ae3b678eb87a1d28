/**
 * The form in which all rows of the command table are written. A family says once what its commands share; a row adds what is
 * its own, and leaves out what is usual.
 */
import type { AnyDoorCommand, CommandText, ContainerCommand, DoorCommand, KeySpec, ShardCommand } from './command.ts';
import { oneKey } from './key-specs.ts';
import type { DoorCall } from '../call/door-call.ts';

/** What the documentation says of a command. Most commands take constant time, which needs no mention. */
interface Facts extends Omit<CommandText, 'group' | 'complexity'> {
  readonly complexity?: string;
  /** The group and the ACL categories, where they are not those of the family. */
  readonly group?: string;
  readonly acl?: readonly string[];
  /** The flags of the one key, which is argument 1, or whole specifications. Without `keys` the command has none. */
  readonly keys?: string | readonly KeySpec[];
}

type Said = 'name' | 'acl' | 'keys' | 'text' | 'place';
type ShardFacts = Facts & Omit<ShardCommand, Said> & { readonly place?: 'every-shard' };
export type DoorFacts = Facts & Omit<DoorCommand, Said | 'needsOnlySession' | 'listening'>;
export type AnyDoorFacts = Facts & Omit<AnyDoorCommand, Said | 'inAnyDoor'>;
type ContainerFacts = Facts & Omit<ContainerCommand, Said | 'arity' | 'flags'> & Partial<Pick<ContainerCommand, 'arity' | 'flags'>>;

export interface Family {
  /** Makes the row of a command that shards execute: that of its keys, unless `place` says otherwise. */
  readonly shardRow: (name: string, facts: ShardFacts) => ShardCommand;
  /** Makes the row of a command that the main thread executes. */
  readonly doorRow: (name: string, facts: DoorFacts) => DoorCommand;
  /** Makes the row of a command that needs only what every door has. */
  readonly anyDoorRow: (name: string, facts: AnyDoorFacts) => AnyDoorCommand;
  /** Makes the row of a command that is known by its subcommands, to which all rights belong. */
  readonly containerRow: (name: string, facts: ContainerFacts) => ContainerCommand;
  /**
   * Makes the row of HELP. `container` is in upper case; `lines` are the subcommands with their texts, indented by four spaces. `ofHelp` is
   * what is said of HELP itself, which differs between versions of Redis.
   */
  readonly helpRow: (container: string, since: string, lines: readonly string[], acl?: readonly string[], ofHelp?: string) => DoorCommand;
}

/** Returns the functions that make the rows of a family. `acl` has the categories that do not follow from flags. */
export function familyOf(familyGroup: string, familyAcl: readonly string[]): Family {
  function common<Rest extends object>({
    group = familyGroup, acl = familyAcl, keys = [], since, summary, syntax, complexity = 'O(1)', ...rest
  }: Facts & Rest) {
    return { ...rest, acl, keys: typeof keys === 'string' ? oneKey(keys) : keys, text: { group, since, summary, complexity, syntax } };
  }
  const doorRow: Family['doorRow'] = (name, facts) => ({ name, ...common(facts), place: 'door' });
  return {
    shardRow: (name, { place, ...facts }) => ({ name, ...common(facts), place: place ?? 'shard' }),
    doorRow,
    anyDoorRow: (name, facts) => ({ name, ...common(facts), place: 'door', inAnyDoor: true }),
    containerRow: (name, { arity = -2, flags = [], ...facts }) => ({ name, arity, flags, ...common({ acl: [], ...facts }) }),
    helpRow: (container, since, lines, acl = familyAcl, ofHelp = 'Print this help.') => doorRow('help', {
      arity: 2, flags: ['loading', 'stale'], acl,
      since, summary: 'Lists the subcommands.', syntax: `${container} HELP`,
      execute: (call) => replyHelp(call, [...lines, 'HELP', `    ${ofHelp}`]),
    }),
  };
}

/** Answers in Redis's layout: a head line, and those about the subcommands, each as a simple string. */
function replyHelp(call: DoorCall, lines: readonly string[]): void {
  const all = [`${call.latin1(0).toUpperCase()} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`, ...lines];
  call.reply.array(all.length);
  for (const line of all) call.reply.simple(line);
}
