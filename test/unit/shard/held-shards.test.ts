/** Tests what the coordinator of a lease does with other shards, and with those who wait for a long script in their rings. */
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { Control } from '../../../src/channel/control.ts';
import { RequestKind, requestWord } from '../../../src/channel/records.ts';
import { Ring } from '../../../src/channel/ring.ts';
import { writePark } from '../../../src/door/shards/run-builder.ts';
import { refuseRuns, takeUpRun } from '../../../src/shard/held-runs.ts';
import { HeldShards, type ShardRings } from '../../../src/shard/held-shards.ts';
import { RunsAside } from '../../../src/shard/runs-aside.ts';

const [own, other] = [0, 1];
const lease = 7;
const [caller, client] = [4, 5];
const sender = { connection: caller, context: 0 };

let control: Control;
/** The door's side of the other shard's ring. */
let ring: Ring;
let held: HeldShards;
let rings: ShardRings[];

beforeEach(() => {
  control = Control.create(2);
  ring = Ring.create(4096);
  rings = [Ring.create(4096), ring].map(({ buffer }) => ({
    requests: new Ring(buffer, 'consumer'), replies: Ring.create(4096), aside: new RunsAside(RunsAside.memory(), control),
  }));
  held = new HeldShards(control, own, rings, { publish: () => 0 });
  // The other shard's thread does this when it goes to sleep.
  control.giveBack(other);
});

function park(number: number, narrow = 0): void {
  writePark(ring, { lease: number, narrow }, sender);
  ring.complete();
}

function release(holder: HeldShards): void {
  holder.stepOver([own, other]);
  holder.giveBackAll([own, other], true);
}

function writeRun(from = client): void {
  const index = ring.reserve(64);
  ring.i32[index + requestWord.kind] = RequestKind.run;
  ring.i32[index + requestWord.connection] = from;
  ring.i32[index + requestWord.context] = 0;
  ring.commit(index, 64);
}

test('a shard that sleeps before the record of a lease is held as it is, and finds the record gone', () => {
  park(lease);
  ring.publish();
  held.holdAll([own, other], lease, () => expect.unreachable());
  expect(control.tryBorrow(other)).toBe(false);
  release(held);
  expect(control.tryBorrow(other)).toBe(true);
  expect(ring.isDrained).toBe(true);
});

test('a shard that has something to do behind a lease is left to its thread', () => {
  park(lease);
  writeRun();
  ring.publish();
  held.holdAll([own, other], lease, () => expect.unreachable());
  release(held);
  expect(control.tryBorrow(other)).toBe(false);
});

test('a shard is held once the client\'s runs before the lease have been executed, and others\' set aside keep nobody waiting', () => {
  for (const [who, waits] of [[caller, true], [client, false]] as const) {
    writeRun(who);
    ring.publish();
    const { requests, aside } = rings[other]!;
    const index = requests.next();
    const number = aside.add(requests, index, 1, false);
    requests.advance(index);
    requests.release();
    park(lease);
    ring.publish();
    const executed: number[] = [];
    const finish = (): void => {
      aside.endOne(number);
      aside.executeReady((records, at) => executed.push(records.i32[at + requestWord.connection]!) > 0);
    };
    held.holdAll([own, other], lease, finish);
    expect(executed).toEqual(waits ? [who] : []);
    release(held);
  }
});

test('who does not wait gets all shards or none', () => {
  park(lease);
  ring.publish();
  expect(held.tryHoldAll([own, other], lease)).toBe(true);
  expect(held.tryHoldAll([own, other], lease)).toBe(false);
  release(held);
  writeRun();
  park(lease + 1);
  ring.publish();
  expect(held.tryHoldAll([own, other], lease + 1)).toBe(false);
});

test('another thread goes on with a lease, and gives the shards back behind it', () => {
  park(lease);
  ring.publish();
  expect(held.tryHoldAll([own, other], lease)).toBe(true);
  const next = new HeldShards(control, own, rings.map(({ requests, ...rest }) => ({ requests: new Ring(requests.buffer, 'consumer'), ...rest })), { publish: () => 0 });
  next.takeOver([own, other]);
  release(next);
  expect(control.tryBorrow(other)).toBe(true);
  expect(ring.isDrained).toBe(true);
});

test('a shard that comes to two leases in a row stays asleep between them', () => {
  park(lease);
  park(lease + 1);
  ring.publish();
  for (const each of [lease, lease + 1]) {
    held.holdAll([own, other], each, () => expect.unreachable());
    release(held);
  }
  expect(control.tryBorrow(other)).toBe(true);
  expect(ring.isDrained).toBe(true);
});

test('runs behind a long script are refused by the door or taken up by the shard, never both', () => {
  park(lease);
  writeRun();
  writeRun();
  ring.publish();
  held.holdAll([own, other], lease, () => expect.unreachable());
  expect([...refuseRuns(ring)]).toEqual([]);
  held.holdRuns([own, other], client, false);
  expect([...refuseRuns(ring)]).toEqual([]);
  held.holdRuns([own, other], caller, false);
  const [, first, second] = [...ring.records(ring.released)] as [number, number, number];
  expect(takeUpRun(ring.i32, first)).toBe(true);
  expect([...refuseRuns(ring)]).toEqual([second]);
  expect(takeUpRun(ring.i32, second)).toBe(false);
});

test('records of narrow leases are passed as far as these have ended, also where their numbers wrap', () => {
  control.endNarrow(2 ** 31 - 2);
  park(lease, 2 ** 31 - 1);
  park(lease + 1, -(2 ** 31));
  park(lease + 2);
  ring.publish();
  const isHeld = [2 ** 31 - 2, 2 ** 31 - 1, -(2 ** 31)].map((narrow) => {
    control.endNarrow(narrow);
    return held.tryHoldAll([own, other], lease + 2);
  });
  expect(isHeld).toEqual([false, false, true]);
});

test('a thread does not go to sleep before a narrow lease that has ended since it looked', () => {
  const wait = vi.spyOn(Atomics, 'wait');
  onTestFinished(() => wait.mockRestore());
  control.shardSleepBeforeLease(own, 0, false, 1);
  expect(wait).toHaveBeenCalledTimes(1);
  control.endNarrow(1);
  control.shardSleepBeforeLease(own, 0, false, 1);
  expect(wait).toHaveBeenCalledTimes(1);
});
