/** Slots that move whole while roles change: they always end with one owner that has their keys; and broken nodes are found. */
import { describe, expect, test } from 'vitest';
import type { ImportTask } from '../../src/cluster/migration/import-task.ts';
import { maxEpoch } from '../../src/cluster/state.ts';
import { isLong, sized } from '../support/long-run.ts';
import { MovingNode } from './moving-node.ts';
import { playMoves } from './moving-slots.ts';
import type { NodeClass } from './world.ts';

const seedCount = 25;

/** Takes slots whatever has become of it meanwhile. */
class TakesAsReplica extends MovingNode {
  override watchImport(): void {}

  override finishSync(task: ImportTask): void {
    task.synced(this.now(), maxEpoch(this.state));
  }
}

/** Takes slots without waiting for replicas that are not connected. */
class IgnoresAbsentReplicas extends MovingNode {
  override awaitedReplicas(linkedIds: readonly string[]) {
    return super.awaitedReplicas(linkedIds).filter(({ id }) => linkedIds.includes(id));
  }
}

describe('slots that move while replicas take places, nodes crash and networks break', () => {
  const playedCount = sized(2, seedCount);

  test(`have one owner with their keys afterwards, for ${playedCount} seeds`, () => {
    let movedCount = 0;
    for (let seed = 1; seed <= playedCount; seed++) movedCount += played(seed, MovingNode);
    expect(movedCount).toBeGreaterThan(playedCount);
  }, 300_000);

  test.runIf(isLong)('would be seen to have none if a node took them as a replica', () => {
    expect(() => {
      for (let seed = 1; seed <= seedCount; seed++) played(seed, TakesAsReplica);
    }).toThrow('one owner');
  }, 300_000);

  test.runIf(isLong)('would be seen to lose their keys if a node did not wait for a replica that is cut off', () => {
    expect(() => {
      for (let seed = 1; seed <= seedCount; seed++) played(seed, IgnoresAbsentReplicas);
    }).toThrow('does not have their keys');
  }, 300_000);
});

function played(seed: number, nodeClass: NodeClass): number {
  try {
    return playMoves({ seed, nodeClass });
  } catch (error) {
    throw new Error(`npm run sim:core -- --moves --seed ${seed} --runs 1 --trace: ${(error as Error).message}`, { cause: error });
  }
}
