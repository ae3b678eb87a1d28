/** Keys that are written once at the start, so that snapshots, syncs and slot migrations take several steps. They have every family's types. */
import { commandsOf, samples } from '../../families/samples.ts';
import { ReplyError } from '../../support/resp-reply.ts';
import { fail } from '../violation.ts';
import type { Words } from './connection.ts';
import { ownerOf, type Pair, settle } from './operator.ts';
import { padded } from './requests.ts';
import type { Task, World } from './world.ts';

export interface Ballast {
  /** The time at which all keys were written. */
  readonly loadedMs: number;
  /** The digest of the value of each type. */
  readonly digests: readonly string[];
}

/** Also returns the roles. If the scheduler disturbs a node meanwhile, these may change, and the load starts over. */
export function* loadBallast(world: World, pairs: Pair[], isRepeated = false): Task<[Ballast, Pair[]]> {
  const write = (group: string, command: Words): Task => world.until('answered', function* () {
    const { primary } = ownerOf(pairs, group);
    const reply = yield* primary.ask(command);
    if (world.isDisturbed || (reply !== undefined && !(reply instanceof ReplyError))) return undefined;
    return `${primary.name} answers ${command[0]} with ${reply?.text}`;
  });
  for (const [group, entries] of ballastOf(world)) yield* write(group, ['MSET', ...entries.flat()]);
  const group = world.plan.groups[0]!;
  if (isRepeated) for (const type of typesOf(world)) yield* write(group, ['DEL', group + type]);
  for (const command of commandsOf(typesOf(world), 'make', group)) yield* write(group, command);
  if (world.isDisturbed) return yield* loadBallast(world, yield* settle(world), true);
  const digests = yield* digestsOf(world, pairs);
  return [{ loadedMs: world.nowMs, digests }, pairs];
}

export function* checkBallast(world: World, pairs: readonly Pair[], { loadedMs, digests }: Ballast): Task {
  const mayBeLost = world.losses.some(({ kind, fromMs }) => kind !== 'unsaved' && fromMs <= loadedMs);
  for (const [group, entries] of ballastOf(world)) {
    const values = (yield* ownerOf(pairs, group).primary.insist(['MGET', ...entries.map(([key]) => key)])) as (string | null)[];
    // A fault appends an empty string to some, which makes a lost one anew.
    const wrong = entries.findIndex(([, value], i) => values[i] !== value && !(mayBeLost && !values[i]));
    if (wrong >= 0) fail('acknowledged', `${entries[wrong]![0]} is ${values[wrong]?.slice(0, 40) ?? 'lost'}`);
  }
  if (mayBeLost) return;
  // MIGRATE merges the newest observations of a t-digest, as in Redis.
  const mayDiffer = (i: number): boolean => typesOf(world)[i] === 'TDIS-TYPE' && world.scheduler.faults.has('slot moved key by key');
  const changed = (yield* digestsOf(world, pairs)).findIndex((digest, i) => (digest !== digests[i] && !mayDiffer(i)) || /^0+$/.test(digest));
  if (changed >= 0) fail('acknowledged', `the value of type ${typesOf(world)[changed]} is changed or lost`);
}

/** Only seeds with much ballast have them, since each simulated thread has to load their code. */
function typesOf({ plan }: World): string[] {
  return plan.ballastCount >= 200 ? Object.keys(samples) : [];
}

function* digestsOf(world: World, pairs: readonly Pair[]): Task<string[]> {
  const group = world.plan.groups[0]!;
  const keys = typesOf(world).map((type) => group + type);
  return keys.length === 0 ? [] : (yield* ownerOf(pairs, group).primary.insist(['DEBUG', 'DIGEST-VALUE', ...keys])) as string[];
}

function ballastOf({ plan: { groups, ballastCount } }: World): [group: string, entries: [key: string, value: string][]][] {
  const length = ballastCount / groups.length;
  return length === 0 ? [] : groups.map((group) => [group, Array.from({ length }, (_, i) => [`${group}ballast${i}`, padded(`b${i}`, (i * 137) % 400)])]);
}
