/** Which route a command takes, and for which reason. */
import { expect, it } from 'vitest';
import { Reason, retriesMax } from '../../../src/channel/reasons.ts';
import { queuedCounterOf, waitedCounterOf } from '../../../src/channel/shard-stats.ts';
import { DoorRig } from './door-rig.ts';
import { takeSortAsLong } from '../shard/spy-on-handler.ts';

takeSortAsLong();

function open(logged = false) {
  const rig = new DoorRig(3, { doorsExecute: true, logged });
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

it('with an AOF a turn queues pipelines that write, once they fill a part for each shard', async () => {
  const { rig, routes, a, b } = open(true);
  const clients = Array.from({ length: 5 }, () => rig.connect());
  for (const client of clients) client.send(...Array.from({ length: 10 }, (_, i) => `INCR ${i % 2 === 0 ? a : b}`));
  await rig.settle();
  expect(routes()).toEqual({ queued: { pipeline: 1, earlierCommands: 29 }, waited: {} });
});

it('a deep pipeline is queued from its first command, and short ones are direct again after a turn', async () => {
  const { send, routes, a, b } = open(true);
  await send(...Array<string>(60).fill(`INCR ${a}`));
  expect(routes().queued).toEqual({ pipeline: 1, earlierCommands: 59 });
  for (let turn = 0; turn < 3; turn++) await send(...Array<string>(10).fill(`INCR ${b}`));
  expect(routes().queued).toEqual({ pipeline: 2, earlierCommands: 68 });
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
