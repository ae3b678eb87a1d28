/** Replicas are gone for the feed as soon as it closes them, although their sockets tell of that later. */
import { expect, test } from 'vitest';
import { defaultValues } from '../../../src/config/options.ts';
import type { Session } from '../../../src/door/clients/session.ts';
import type { History } from '../../../src/replication/history.ts';
import { Feed } from '../../../src/server/replication/feed.ts';
import { Replica, type SendingHost } from '../../../src/server/replication/replica.ts';
import { findSlowReplicas } from '../../../src/server/replication/slow-replicas.ts';

/** Returns a feed whose only replica is online, and what is done to the replica's connection. */
function feedWithReplica(pauses: string[] = []) {
  const done: string[] = [];
  const pause = { has: (reason: string) => pauses.includes(reason) };
  const door = { pause, closeNow: () => done.push('closed'), push: (_: Session, bytes: Uint8Array) => done.push(Buffer.from(bytes).toString()) };
  const host = { config: { values: defaultValues() }, clock: { now: () => 0 }, stats: { add: () => undefined }, door };
  Object.assign(host, {
    logger: { warning: () => undefined }, pool: { control: { memory: { process: { pressure: 0 } } } },
  });
  const feed = new Feed(host as unknown as SendingHost, { offset: 0 } as History);
  const session = { who: {}, connection: { peerAddress: '127.0.0.1:1', receivedBytes: 0, output: { pendingBytes: 0 } } };
  const replica = new Replica(session as unknown as Session, 0);
  replica.state = 'online';
  replica.position = 0;
  feed.begin();
  feed.add(replica);
  return { feed, done, replica, values: host.config.values };
}

test('a second may end right after the stream has', () => {
  const { feed, done } = feedWithReplica();
  feed.end();
  expect(feed.everySecond(1000, true)).toBe(false);
  expect([done, feed.count]).toEqual([['closed'], 0]);
});

test('a replica of the old stream is sent nothing of a new one', () => {
  const { feed, done } = feedWithReplica();
  feed.end();
  feed.begin();
  feed.append(Buffer.from('new'), 0, 3);
  feed.pump();
  expect(done).toEqual(['closed']);
});

test('nothing is added to the stream during a manual failover, since a redis-server waits for exactly the offset that it was told', () => {
  const pauses = ['clusterFailover'];
  const { feed, done } = feedWithReplica(pauses);
  feed.askForAcknowledgements();
  feed.everySecond(20_000, true);
  feed.pump();
  expect(done).toEqual([]);
  pauses.pop();
  feed.everySecond(21_000, true);
  feed.pump();
  expect(done.join('')).toMatch(/ping/i);
});

/** Returns whether a replica is closed that has lacked 65 MB for over a minute, beyond the default soft limit. */
function isClosedForLag(facts: Partial<Replica>, directives: object = {}): boolean {
  const { feed, done, replica, values } = feedWithReplica();
  Object.assign(replica, { usesPsync: true, acknowledgedMs: Infinity }, facts);
  Object.assign(replica.session.connection.output, { pendingBytes: 65 * 2 ** 20 });
  Object.assign(values, directives);
  for (const nowMs of [1000, 62_000]) feed.everySecond(nowMs, true);
  return done.includes('closed');
}

test('the default output limits end no sync, and no limit ends a lag that the backlog covers', () => {
  const limits = { replica: { hardBytes: 2 ** 25, softBytes: 0, softSeconds: 0 } };
  for (const state of ['send_bulk', 'loading', 'online'] as const) expect(isClosedForLag({ state })).toBe(false);
  expect(isClosedForLag({ state: 'send_bulk' }, { 'client-output-buffer-limit': limits })).toBe(true);
  expect(isClosedForLag({ acknowledged: 1 })).toBe(true);
  expect(isClosedForLag({ acknowledged: 1 }, { 'repl-backlog-size': 2 ** 27 })).toBe(false);
});

test('both sides of a sync from a file stay connected while it is written and loaded', () => {
  const { feed, done, replica } = feedWithReplica();
  Object.assign(replica, { usesPsync: true, state: 'wait_bgsave' });
  feed.everySecond(1000, false);
  replica.state = 'online';
  Object.assign(replica.session.connection, { receivedBytes: 1 });
  feed.everySecond(100_000, false);
  expect(done).toEqual(['\n']);
  feed.everySecond(200_000, false);
  expect(done).toEqual(['\n', 'closed']);
});

const distances: [number, number | undefined][] = [[0, undefined], [900, undefined], [3000, 2500]];

test.each(distances)('a replica %i ms away is called slow: %s', (delayMs, shownMs) => {
  const { feed, replica } = feedWithReplica();
  replica.usesPsync = true;
  // The stream grows by a byte a millisecond, and the replica acknowledges once a second.
  for (let nowMs = 10_000; nowMs < 30_000; nowMs += 500) {
    feed.history.offset = nowMs;
    if (nowMs % 1000 === 0) findSlowReplicas(feed, undefined, nowMs);
    else replica.answerTime.noteAcknowledged(nowMs, (replica.acknowledged = nowMs - delayMs));
  }
  expect(replica.figures().slowness?.delayMs).toBe(shownMs);
});
