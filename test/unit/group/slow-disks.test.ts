/** Elections and changes of the roster where a save takes many ticks. */
import { expect, it } from 'vitest';
import { Member } from '../../../src/group/member.ts';
import { timeoutTicks } from '../../../src/replication/in-sync.ts';

class SlowGroup {
  readonly members: Member[];
  /** The ticks that a save takes at each member, and whether it says that its disk has failed. */
  saveTicks: readonly number[] = [];
  hasFailed: readonly boolean[] = [];
  #saves: { readonly dueTick: number; readonly end: () => void }[] = [];
  #tick = 0;

  constructor(count: number) {
    const list = Array.from({ length: count }, (_, i) => `m${i}:1`);
    this.members = list.map((name, i) => {
      const holdings = {
        copyId: `copy@${name}`,
        isEligible: true,
        offset: 0,
        hasKeys: false,
        isFromLog: false,
        lags: {},
      };
      return new Member({
        name,
        run: 'run',
        list,
        kept: undefined,
        logger: { notice() {}, warning() {} },
        holdings: () => ({ ...holdings, cannotVote: this.hasFailed[i] === true }),
        isPromised: () => false,
        isStopping: () => false,
        isLoading: () => false,
        newId: () => 'a',
        save: () =>
          new Promise((resolve) => {
            this.#saves.push({ dueTick: this.#tick + (this.saveTicks[i] ?? 0), end: () => resolve(true) });
          }),
        onStep() {},
      });
    });
  }

  get primary(): Member | undefined {
    return this.members.find((member) => member.role === 'elected' && member.isRosterStored);
  }

  /** Returns a group whose first member has led with all in sync, and is gone. */
  static async withoutPrimary(count: number): Promise<SlowGroup> {
    const group = new SlowGroup(count);
    await group.ticksUntil(() => group.primary !== undefined);
    void group.primary!.write(({ members }) => ({ inSync: members.map((name) => `copy@${name}`) }));
    await group.ticksUntil(() => false, 3 * timeoutTicks);
    group.members.shift();
    return group;
  }

  async ticksUntil(isMet: () => boolean, tickCount = 1000): Promise<number> {
    for (let count = 0; count < tickCount; count++, this.#tick++) {
      if (isMet()) return count;
      for (const member of this.members) member.tick();
      for (const { dueTick, end } of this.#saves) if (dueTick <= this.#tick) end();
      this.#saves = this.#saves.filter(({ dueTick }) => dueTick > this.#tick);
      await Promise.resolve();
      for (const from of this.members) for (const to of this.members) to.hear(from.status());
    }
    return Infinity;
  }
}

it.each([
  [[0, 0, 12]],
  [[0, 12, 0]],
  [[0, 12, 12]],
  [[0, 45, 45]],
  [[0, 0, 45]],
  [[0, 12, 12, 12, 12]],
  [[0, 0, 0, 45, 45]],
  [[0, 45, 0, 0, 45]],
])('with saves of %j ticks, a successor is elected within a few of them', async (saveTicks) => {
  const group = await SlowGroup.withoutPrimary(saveTicks.length);
  group.saveTicks = saveTicks;
  const ticks = await group.ticksUntil(() => group.primary !== undefined);
  expect(ticks).toBeLessThan(2 * timeoutTicks + 5 * Math.max(...saveTicks));

  const primary = group.primary!;
  let isStored: boolean | undefined;
  void primary.write(() => ({})).then((outcome) => (isStored = outcome));
  await group.ticksUntil(() => isStored !== undefined);
  expect(isStored).toBe(true);
});

it('a slow candidate does not hold up a majority of quick members', async () => {
  const group = await SlowGroup.withoutPrimary(5);
  group.saveTicks = [0, 500];
  expect(await group.ticksUntil(() => group.primary !== undefined)).toBeLessThan(3 * timeoutTicks);
});

it('a candidate gives up once the voter that it waits for tells that its disk has failed', async () => {
  const group = await SlowGroup.withoutPrimary(3);
  const [candidate] = group.members as [Member];
  group.saveTicks = [0, 0, 5000];
  await group.ticksUntil(() => candidate.role === 'candidate');
  expect(await group.ticksUntil(() => candidate.role !== 'candidate', 100)).toBe(Infinity);
  group.hasFailed = [false, false, true];
  expect(await group.ticksUntil(() => candidate.role !== 'candidate')).toBeLessThanOrEqual(timeoutTicks + 1);
});
