/** Writes gather only behind rounds that wait, and a turn always ends that. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { GroupCommit } from '../../../../src/server/replication/group-commit.ts';
import { RoundKeeper } from '../../../../src/server/replication/round-keeper.ts';

/** Returns a primary whose `turn` closes a round unless it gathers. */
function open() {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const rounds = { count: 0, newestAtMs: -Infinity, newestBytes: 100 };
  const state = { isPolled: false };
  const turn = (): void => {
    commit.endIfDue();
    if (!commit.isGathering) Object.assign(rounds, { count: rounds.count + 1, newestAtMs: Date.now() });
    commit.beginIfBusy();
  };
  const host = {
    clock: { uptimeMs: () => Date.now() },
    door: { planTurn: turn },
    logControl: { setStreamPolled: (isPolled: boolean) => (state.isPolled = isPolled) },
  };
  const commit = new GroupCommit(host as unknown as ConstructorParameters<typeof GroupCommit>[0], rounds);
  return { commit, rounds, state, turn };
}

test('two rounds leave at once, and further writes share the one behind the next answer', () => {
  const { rounds, state, turn } = open();
  turn();
  expect([rounds.count, state.isPolled]).toEqual([1, false]);
  for (let i = 0; i < 20; i++) turn();
  expect([rounds.count, state.isPolled]).toEqual([2, true]);
  rounds.count = 0;
  turn();
  expect([rounds.count, state.isPolled]).toEqual([1, false]);
});

test('behind a round of many writes, all further ones gather', () => {
  const { rounds, state, turn } = open();
  rounds.newestBytes = 10_000;
  for (let i = 0; i < 20; i++) turn();
  expect([rounds.count, state.isPolled]).toEqual([1, true]);
});

test('a turn that releases a round while writes gather is followed by another at once', () => {
  const { commit, rounds, turn } = open();
  turn();
  turn();
  rounds.count = 0;
  commit.beginIfBusy();
  vi.advanceTimersByTime(0);
  expect(rounds.count).toBe(1);
});

test('without answers a round leaves every 10 ms', () => {
  const { rounds, turn } = open();
  turn();
  turn();
  vi.advanceTimersByTime(9);
  expect(rounds.count).toBe(2);
  vi.advanceTimersByTime(31);
  expect(rounds.count).toBe(6);
});

test('a timer that was set for an earlier round is set again', () => {
  const { rounds, turn } = open();
  turn();
  turn();
  vi.advanceTimersByTime(6);
  rounds.count = 1;
  turn();
  vi.advanceTimersByTime(9);
  expect(rounds.count).toBe(2);
  vi.advanceTimersByTime(1);
  expect(rounds.count).toBe(3);
});

test('writes never gather behind a round whose end is not in the stream, since no answer would end that', () => {
  const control = { rounds: { close: () => 1, hasLease: false } };
  const clock = { uptimeMs: () => 0 };
  const keeper = new RoundKeeper({ pool: { control }, clock } as never);
  const commit = new GroupCommit(
    { clock, logControl: { setStreamPolled() {} }, door: { planTurn() {} } } as never,
    keeper,
  );
  const ends: ((offset: number) => void)[] = [];
  for (let i = 0; i < 3; i++) keeper.close((found) => ends.push(found));
  commit.beginIfBusy();
  expect(commit.isGathering).toBe(false);
  ends[0]!(10_000);
  commit.beginIfBusy();
  expect(commit.isGathering).toBe(true);
});
