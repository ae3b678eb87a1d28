import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Random } from '../../../../src/base/random.ts';
import { History } from '../../../../src/replication/history.ts';
import type { Follower } from '../../../../src/server/replication/follower.ts';
import { Role } from '../../../../src/server/replication/role.ts';
import type { ShardStream } from '../../../../src/server/replication/shard-stream.ts';

/** A role whose streams and followers take as long as the test wants, and note what must not happen to them. */
class Played {
  readonly history = new History();
  readonly problems: string[] = [];
  readonly defects: unknown[] = [];
  readonly pending: (() => void)[] = [];
  /** The stream or the follower that advances the offset. */
  writer: object | undefined;
  /** The step that throws the next time. */
  failing = '';
  readonly role = new Role({
    feed: { history: this.history, begin() {}, end() {}, pump() {}, disconnectAll: () => this.#step('disconnect') },
    openStream: () => this.#open(),
    needsStream: () => false,
    isIdKnown: () => true,
    onLeave: () => this.#step('leave'),
    onReached: () => this.#step('reach'),
    noteDefect: (_, error) => void this.defects.push(error),
  });

  newFollower(): Follower {
    const follower = {
      primary: {},
      start: () => this.#write(follower),
      stop: () => this.#stopWriting(),
      atRest: async (action: () => unknown) => {
        if (this.writer !== undefined && this.writer !== follower) this.problems.push('a moment is taken while another writes');
        return action();
      },
    } as Follower;
    return follower;
  }

  async finish(): Promise<void> {
    for (await turn(); this.pending.length > 0; await turn()) this.pending.shift()!();
  }

  async #open(): Promise<ShardStream> {
    this.#step('open');
    let isClosed = false;
    const stream = {
      mark: async (hold) => (isClosed ? void this.problems.push('a closed stream is marked') : hold(0)),
      close: () => {
        isClosed = true;
        this.#step('close');
        return this.#stopWriting();
      },
    } as ShardStream;
    this.#write(stream);
    await new Promise<void>((resolve) => { this.pending.push(resolve); });
    return stream;
  }

  #write(writer: object): void {
    if (this.writer !== undefined && this.writer !== writer) this.problems.push('two write at once');
    this.writer = writer;
  }

  async #stopWriting(): Promise<void> {
    await new Promise<void>((resolve) => { this.pending.push(resolve); });
    this.writer = undefined;
  }

  #step(name: string): void {
    if (name !== this.failing) return;
    this.failing = '';
    throw new TypeError(name);
  }
}

test('whenever roles, moments and new histories are asked for, each call ends and the last role is reached', async () => {
  for (let seed = 1; seed <= 500; seed++) {
    const random = new Random(seed);
    const played = new Played();
    const { role } = played;
    const calls = [
      () => role.change(undefined),
      () => role.change(played.newFollower()),
      () => role.atMoment(() => {}, () => {}),
      () => role.settle(),
      () => (role.follower === undefined ? role.discardStream() : undefined),
    ];
    let openCount = 0;
    for (let i = 0; i < 12; i++) {
      openCount++;
      void Promise.resolve(calls[random.below(calls.length)]!()).then(() => openCount--);
      if (random.below(2) === 0) played.pending.shift()?.();
      for (let ticks = random.below(12); ticks > 0; ticks--) await Promise.resolve();
    }
    await played.finish();
    expect([played.problems, played.defects, openCount, role.isReached], `seed ${seed}`).toEqual([[], [], 0, true]);
    expect(played.writer, `seed ${seed}`).toBe(role.follower ?? role.stream);
    expect(role.follower !== undefined || played.history.isExact === (role.stream !== undefined), `seed ${seed}`).toBe(true);
  }
});

test.each(['leave', 'disconnect', 'close', 'reach'])('a change of role is completed after a defect in "%s", without the history', async (step) => {
  const played = new Played();
  await Promise.all([played.role.openStream(), played.finish()]);
  const follower = played.newFollower();
  played.failing = step;
  await Promise.all([played.role.change(follower), played.finish()]);
  expect([played.problems, played.defects.length, played.role.isReached, played.history.isExact]).toEqual([[], 1, true, false]);
  expect(played.writer).toBe(follower);
});

test('a stream that cannot be opened leaves no history that replicas could continue', async () => {
  const played = new Played();
  played.failing = 'open';
  await expect(played.role.atMoment(() => {}, () => {})).rejects.toThrow('open');
  expect(played.history.isExact).toBe(false);
});
