/** Keys that are written once at the start, so that snapshots, syncs and slot migrations take several steps. */
import { fail } from '../violation.ts';
import { ownerOf, type Pair } from './operator.ts';
import { padded } from './requests.ts';
import type { Task, World } from './world.ts';

/** Returns the time at which all are written. */
export function* loadBallast(world: World, pairs: readonly Pair[]): Task<number> {
  for (const [group, entries] of ballastOf(world)) yield* ownerOf(pairs, group).primary.insist(['MSET', ...entries.flat()]);
  return world.nowMs;
}

export function* checkBallast(world: World, pairs: readonly Pair[], loadedMs: number): Task {
  const mayBeLost = world.losses.some(({ kind, fromMs }) => kind !== 'unsaved' && fromMs <= loadedMs);
  for (const [group, entries] of ballastOf(world)) {
    const values = (yield* ownerOf(pairs, group).primary.insist(['MGET', ...entries.map(([key]) => key)])) as (string | null)[];
    const wrong = entries.findIndex(([, value], i) => values[i] !== value && !(mayBeLost && values[i] === null));
    if (wrong >= 0) fail('acknowledged', `${entries[wrong]![0]} is ${values[wrong]?.slice(0, 40) ?? 'lost'}`);
  }
}

function ballastOf({ plan: { groups, ballastCount } }: World): [group: string, entries: [key: string, value: string][]][] {
  const length = ballastCount / groups.length;
  return length === 0 ? [] : groups.map((group) => [group, Array.from({ length }, (_, i) => [`${group}ballast${i}`, padded(`b${i}`, (i * 37) % 400)])]);
}
