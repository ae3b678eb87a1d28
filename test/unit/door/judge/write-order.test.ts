/**
 * Waiting moves and the writes of disconnected clients, with two doors whose shards work only when they are told to.
 */
import { beforeEach, expect, test } from 'vitest';
import { DoorRig } from '../door-rig.ts';

let rig: DoorRig;
let [a, b, c] = ['', '', ''];

beforeEach(() => {
  rig = new DoorRig(3, { doorCount: 2 });
  [a, b, c] = [rig.keyOf(0), rig.keyOf(1), rig.keyOf(2)];
});

async function finish(): Promise<void> {
  for (let round = 0; round < 6; round++) await rig.drain();
}

test('a move that is still queued is served before the commands that another door queues behind it', async () => {
  const [worker, producer] = [rig.connect(), rig.connect('tcp', 1)];
  worker.send(`BRPOPLPUSH ${a} ${b} 0`);
  await rig.settle();
  producer.send(`LPUSH ${a} job`, `DEL ${a}`, `LLEN ${b}`);
  await finish();
  expect([worker.received, producer.received]).toEqual(['$3\r\njob\r\n', ':1\r\n:0\r\n:1\r\n']);
  expect(rig.control.waitingMoves.someCrossShards).toBe(false);
});

test('a move whose client has gone no longer ties its shards together', async () => {
  const [worker, producer] = [rig.connect(), rig.connect('tcp', 1)];
  worker.send(`BRPOPLPUSH ${a} ${b} 0`);
  await finish();
  worker.disconnect();
  await finish();
  producer.send(`LPUSH ${a} job`);
  await rig.drain(0);
  expect(producer.received).toBe(':1\r\n');
});

test.each(['end', 'disconnect'] as const)(
  'after an %s, the old writes come before later ones to their keys',
  async (how) => {
    const [old, next, other] = [rig.connect(), rig.connect('tcp', 1), rig.connect('tcp', 1)];
    old.send(`SORT ${a}`, `RPUSH ${b} old`);
    await rig.settle();
    old[how]();
    await rig.settle();
    next.send(`RPUSH ${b} new`);
    other.send(`RPUSH ${c} other`);
    await rig.drain(1);
    await rig.drain(2);
    expect([next.received, other.received]).toEqual(['', ':1\r\n']);
    await finish();
    expect(next.received).toBe(':2\r\n');
    expect(rig.control.leftoverWrites.areSome).toBe(false);
  },
);

test('a flush does not wait for itself when its connection closes behind older writes', async () => {
  const [first, second, last] = [rig.connect(), rig.connect('tcp', 1), rig.connect()];
  first.send(`SORT ${a}`, `RPUSH ${b} first`);
  await rig.settle();
  first.disconnect();
  await rig.settle();
  second.send('FLUSHDB ASYNC');
  await rig.settle();
  second.disconnect();
  await rig.settle();
  last.send(`RPUSH ${b} last`);
  await finish();
  await finish();
  expect([last.received, rig.control.leftoverWrites.areSome]).toEqual([':1\r\n', false]);
});

test('a write also comes behind that of a connection which was closed while it waited for an older one', async () => {
  const [first, second, last] = [rig.connect(), rig.connect('tcp', 1), rig.connect()];
  first.send(`SORT ${a}`, `RPUSH ${b} first`);
  await rig.settle();
  first.disconnect();
  await rig.settle();
  second.send(`RPUSH ${b} second`);
  await rig.settle();
  second.disconnect();
  await rig.settle();
  last.send(`RPUSH ${b} last`, `LRANGE ${b} 0 -1`);
  await finish();
  await finish();
  expect(last.received.match(/[a-z]+/g)).toEqual(['first', 'second', 'last']);
  expect(rig.control.leftoverWrites.areSome).toBe(false);
});
