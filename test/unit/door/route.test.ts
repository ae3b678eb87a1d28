/** Which route a command takes, and for which reason. */
import { expect, it } from 'vitest';
import { Figure } from '../../../src/channel/door-figures.ts';
import { Reason, retriesMax } from '../../../src/channel/reasons.ts';
import { queuedCounterOf, waitedCounterOf } from '../../../src/channel/shard-stats.ts';
import { DoorRig } from './door-rig.ts';
import { takeSortAsLong } from '../shard/spy-on-handler.ts';

takeSortAsLong();

function open(logged = false, doorCount = 1) {
  const rig = new DoorRig(3, { doorsExecute: true, logged, doorCount });
  const send = async (...lines: string[]) => {
    const client = rig.connect();
    client.send(...lines);
    await rig.settle();
    return client;
  };
  const counts = (counterOf: (reason: Reason) => number) =>
    Object.fromEntries(
      Object.entries(Reason)
        .map(([name, reason]) => [name, rig.doorStats[0]!.get(counterOf(reason))])
        .filter(([, count]) => count !== 0),
    );
  const routes = () => ({ queued: counts(queuedCounterOf), waited: counts(waitedCounterOf) });
  return { rig, send, routes, a: rig.keyOf(0), b: rig.keyOf(1) };
}

it('short commands of idle shards have no reason not to be direct', async () => {
  const { send, routes, a, b } = open();
  await send(`SET ${a} 1`, `MGET ${a} ${b}`, 'MULTI', `INCR ${b}`, 'EXEC');
  expect(routes()).toEqual({ queued: {}, waited: {} });
});

it('the commands of a deep pipeline have none either', async () => {
  const { send, routes, a } = open();
  await send(...Array<string>(400).fill(`GET ${a}`));
  expect(routes()).toEqual({ queued: {}, waited: {} });
});

it.each([
  [1, 10, {}],
  [1, 64, { pipeline: 1, earlierCommands: 63 }],
  [2, 3, {}],
  [2, 10, { pipeline: 1, earlierCommands: 9 }],
])('with an AOF and %d I/O threads, a pipeline of %d writes has these queued: %o', async (threads, count, queued) => {
  const { rig, send, routes, a, b } = open(true, 3);
  rig.control.figures.ofDoors[2]![Figure.isRunning] = threads - 1;
  await send(...Array.from({ length: count }, (_, i) => `INCR ${i % 2 === 0 ? a : b}`));
  expect(routes()).toEqual({ queued, waited: {} });
});

it.each(['reads', 'MSET', 'MULTI'])('with an AOF a pipeline stays direct if it has %s', async (kind) => {
  const { send, routes, a, b } = open(true);
  const incrs = Array<string>(40).fill(`INCR ${a}`);
  if (kind === 'reads') await send(...Array<string>(200).fill(`GET ${a}`));
  else await send(...incrs, ...(kind === 'MSET' ? [`MSET ${a} 1 ${b} 1`] : ['MULTI', `INCR ${b}`, 'EXEC']));
  expect(routes()).toEqual({ queued: {}, waited: {} });
});

it('behind long work a command of one shard is queued, and one of several waits and is direct then', async () => {
  const { rig, send, routes, a, b } = open();
  const clients = [await send(`SORT ${a}`), await send(`GET ${a}`), await send(`MGET ${a} ${b}`)];
  await rig.drain();
  expect(clients.map(({ received }) => received)).toEqual(['*0\r\n', '$-1\r\n', '*2\r\n$-1\r\n$-1\r\n']);
  expect(routes()).toEqual({ queued: { longWork: 1, slowShard: 1 }, waited: { slowShard: 1 } });
});

it('attempts at locks and waits at shards share one budget', async () => {
  const { rig, send, routes, a, b } = open();
  let attemptCount = 0;
  rig.control.sequence.sharePlaceIfIdle = () => ++attemptCount < 0;
  rig.control.locks.mayBeSlow = (shard) => shard === 1;
  const client = await send(`MGET ${a} ${b}`);
  await rig.drain();
  expect([client.received, attemptCount]).toEqual(['*2\r\n$-1\r\n$-1\r\n', retriesMax]);
  expect(routes()).toEqual({ queued: { contention: 1 }, waited: {} });
});
