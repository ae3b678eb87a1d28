import { expect, it } from 'vitest';
import { Control } from '../../../src/channel/control.ts';
import { Tracking, type TrackedClient, type TrackingMode } from '../../../src/messages/tracking.ts';
import { sized } from '../../support/long-run.ts';
import { stepsOf } from '../../support/steps.ts';
import { inOrder } from './at-once.ts';

const plain: TrackingMode<TrackedClient> = {
  door: 0, redirect: undefined, redirectId: 0, isBroadcast: false, prefixes: [], option: 'none', isNoLoop: false, isBroken: false,
};

function rig() {
  const told: string[] = [];
  const { audience, trackedKeys } = Control.create(1);
  const tracking = new Tracking<TrackedClient>({
    door: 0, audience, trackedKeys, inOrder, onLeft() {},
    onBroken: (id) => told.push(`${id} is broken`),
    deliver: (client, bytes) => told.push(`${client.id} ${Buffer.from(bytes).toString().split('\r\n').filter((word) => /^[a-z_]/.test(word)).join(' ')}`),
  });
  const track = (id: number, mode: Partial<typeof plain> = {}): TrackedClient => {
    const client: TrackedClient = { id, index: id, subscriptions: undefined, connection: { isClosed: false }, modes: { resp: 3, tracking: undefined, isCachingSwitched: false } };
    tracking.begin(client, { ...plain, ...mode });
    return client;
  };
  const read = ({ index }: { readonly index: number }, ...names: string[]): void => {
    for (const name of names) {
      trackedKeys.add(0, Buffer.from(name), 0, name.length);
      tracking.noteRead(index, name);
    }
  };
  return { tracking, told, track, read, isTracked: (name: string) => trackedKeys.doorsOf(Buffer.from(name), 0, name.length) === 1 };
}

it('has clients forget keys as soon as fewer may be tracked, each with one message', () => {
  const { tracking, told, track, read } = rig();
  const [one, two] = [track(1), track(2)];
  read(one, 'a', 'b', 'c', 'd');
  read(two, 'b', 'd');
  tracking.limit(1);
  expect(told).toEqual(['1 invalidate a b c', '2 invalidate b']);
  expect([tracking.keyCount, tracking.itemCount]).toEqual([1, 2]);
});

it('ends CLIENT CACHING with the tracking', () => {
  const { tracking, track } = rig();
  const client = track(1, { option: 'optin' });
  client.modes.isCachingSwitched = true;
  tracking.end(client);
  expect(client.modes.isCachingSwitched).toBe(false);
});

it('tells clients with NOLOOP by broadcasts what their commands have not done themselves', () => {
  const { tracking, told, track } = rig();
  const client = track(1, { isBroadcast: true, prefixes: [''], isNoLoop: true });
  tracking.noteChange('own', client.index, true);
  tracking.noteChange('expired', client.index, false);
  tracking.broadcast();
  expect(told).toEqual(['1 invalidate expired']);
});

it('tells nobody who has gone, nor a client that has switched to broadcasts', () => {
  const { tracking, told, track, read } = rig();
  const [gone, switched, other] = [track(1), track(2), track(3)];
  for (const client of [gone, switched, other]) read(client, 'a');
  tracking.end(gone);
  tracking.end(switched);
  tracking.begin(switched, { ...plain, isBroadcast: true, prefixes: ['b'] });
  tracking.noteChange('a', -1, true);
  expect(told).toEqual(['3 invalidate a']);
});

it('remembers what was read for clients that may want to be told again, until the last of them has gone', () => {
  const { tracking, told, track, read } = rig();
  const [one, two] = [track(1), track(2)];
  read(one, 'a', 'b');
  read(two, 'a');
  tracking.end(one);
  tracking.leave(two);
  tracking.noteChange('b', -1, true);
  expect([tracking.clientCount, tracking.keyCount, tracking.isInUse]).toEqual([0, 1, true]);
  tracking.begin(one, plain);
  for (const key of ['a', 'b']) tracking.noteChange(key, -1, true);
  expect(told).toEqual(['1 invalidate a']);
  read(one, 'c');
  tracking.end(one);
  tracking.leave(one);
  expect([tracking.keyCount, tracking.isInUse]).toEqual([0, false]);
});

it('lets shards know exactly the keys that it may have to hear of', () => {
  const { tracking, track, read, isTracked } = rig();
  const [one, two, gone] = [track(1), track(2), track(3)];
  tracking.leave(gone);
  read(one, 'a', 'a', 'b', 'c');
  read(two, 'a');
  read(gone, 'd');
  tracking.noteChange('a', -1, true);
  expect(['a', 'b', 'c', 'd'].map(isTracked)).toEqual([false, true, true, false]);
  tracking.limit(1);
  expect(['b', 'c'].map(isTracked)).toEqual([false, true]);
  tracking.noteFlush();
  expect(isTracked('c')).toBe(false);
});

it('keeps the keys of another door\'s client that redirects to one of this door', () => {
  const { tracking, told, read } = rig();
  const target = { id: 1, index: 1, subscriptions: {}, connection: { isClosed: false }, modes: { resp: 2 as const, tracking: undefined, isCachingSwitched: false } };
  tracking.takeGuest({ id: 7, index: 7, mode: { ...plain, redirect: undefined, redirectId: 1 } }, target, false);
  read({ index: 7 }, 'a', 'b');
  tracking.noteChange('a', -1, true);
  target.connection.isClosed = true;
  tracking.noteChange('b', -1, true);
  expect([told, tracking.clientCount]).toEqual([['1 message __redis__:invalidate a', '7 is broken'], 0]);
  tracking.dropGuest(7);
  expect(tracking.isInUse).toBe(false);
});

it('takes no longer for a hot key among many, or at the limit, than for a new key', () => {
  const { tracking, track, read } = rig();
  const client = track(1);
  const keyCount = sized(7000, 70_000);
  for (let i = 0; i < keyCount; i++) read(client, `old:${i}`);
  const cost = (nameOf: (i: number) => string, changes: boolean): number => stepsOf(() => {
    for (let i = 0; i < sized(2000, 20_000); i++) {
      read(client, nameOf(i));
      if (changes) tracking.noteChange(nameOf(i), 0, true);
    }
  });
  const stepsMax = 2 * cost((i) => `new:${i}`, true) + 10;
  expect(cost(() => 'hot', true)).toBeLessThan(stepsMax);
  tracking.limit(keyCount);
  expect(cost((i) => `more:${i}`, false)).toBeLessThan(stepsMax);
  expect(tracking.keyCount).toBe(keyCount);
});
