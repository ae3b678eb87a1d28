/** Who executes what: a door, a shard's worker, or the worker that coordinates a multi-shard batch. */
import { describe, expect, it, vi } from 'vitest';
import { Reason, retriesMax } from '../../../src/channel/reasons.ts';
import { noOwner } from '../../../src/channel/shard-owners.ts';
import { Counter } from '../../../src/channel/shard-stats.ts';
import { DoorRig, type RigClient } from '../door/door-rig.ts';
import { takeSortAsLong } from './spy-on-handler.ts';

takeSortAsLong();

function open(doorCount = 1) {
  const rig = new DoorRig(3, { doorsExecute: true, doorCount });
  /** Has a new client send a pipeline, in a turn of its own. */
  const send = async (line: string, door = 0): Promise<RigClient> => {
    const client = rig.connect('tcp', door);
    client.send(line);
    await rig.settle();
    return client;
  };
  const turns = (): boolean[] => rig.node.workers.map(({ isItsTurn }) => isItsTurn);
  return { rig, send, turns, a: rig.keyOf(0), b: rig.keyOf(1), c: rig.keyOf(2) };
}

const slowSet = (value: string, ...keys: string[]): string =>
  `EVAL "for _, key in pairs(KEYS) do redis.call('SET', key, ARGV[1]) end" ${keys.length} ${keys.join(' ')} ${value}`;

describe('a part', () => {
  it('that is short waits behind a slow one of its shard, and other shards go on', async () => {
    const { rig, send, turns, a, b } = open();
    await send(`SORT ${a} STORE ${a}`);
    const [behind, other] = [await send(`GET ${a}`), await send(`GET ${b}`)];
    expect([behind.received, other.received, turns()]).toEqual(['', '$-1\r\n', [true, false, false]]);
    await rig.drain(0);
    expect([behind.received, turns()]).toEqual(['$-1\r\n', [false, false, false]]);
  });

  it('is executed and counted in its own shard, whichever the door has executed on before', async () => {
    const { rig, send, a, b, c } = open();
    for (const line of [`SET ${c} 1`, `GET ${a}`, `SET ${b} 2`, `GET ${c}`, `GET ${a}`]) await send(line);
    expect(rig.node.keyspaces.map((keyspace) => keyspace.keyCount(0))).toEqual([0, 1, 1]);
    expect(rig.node.shardStats.map((stats) => stats.databaseCounts(0))).toEqual([[0, 2], [0, 0], [1, 0]].map(([hits, misses]) => ({ hits, misses, evictions: 0 })));
  });

  it('that finds its shard locked is executed for its door by the door that has the lock', async () => {
    const { rig, send, a } = open(2);
    const [first, second] = [rig.connect('tcp', 0), rig.connect('tcp', 1)];
    const { locks } = rig.control;
    // The second door comes between the first one's last look at the queue and its unlocking.
    locks.unlock = (shard) => {
      Reflect.deleteProperty(locks, 'unlock');
      second.send(`INCR ${a}`);
      rig.doors[1]!.links.publish();
      locks.unlock(shard);
    };
    first.send(`INCR ${a}`);
    await rig.settle();
    expect([first.received, second.received, (await send(`INCR ${a}`)).received]).toEqual([':1\r\n', ':2\r\n', ':3\r\n']);
  });

  it('is left to a worker that wants its shard, so that doors cannot keep it from its commands', async () => {
    const { rig, send, a } = open();
    const { locks } = rig.control;
    locks.tryLock(0);
    expect(rig.node.workers[0]!.runner.acquire(0)).toBe(false);
    locks.unlock(0);
    const client = await send(`GET ${a}`);
    expect(client.received).toBe('');
    await rig.drain(0);
    expect(client.received).toBe('$-1\r\n');
  });
});

it('a worker wakes a door with no lock held, and before its next slow command', async () => {
  const { rig, send, a } = open();
  const { control, node } = rig;
  for (let i = 0; i < 2; i++) await send(`SORT ${a}`);
  control.notifyIfAwake = () => false;
  using wake = vi.spyOn(control, 'wakeDoor');
  wake.mockImplementation(() => [control.locks.isHeld(0), node.shardStats[0]!.get(Counter.batches)]);
  node.work(0);
  expect(wake.mock.results.map(({ value }) => value)).toEqual([[false, 1], [false, 2]]);
});

it('a worker leaves the short parts behind a slow one to their door, whose next commands are direct', async () => {
  const { rig, send, a } = open();
  const { control, node } = rig;
  await send(`SORT ${a}`);
  const behind = [await send(`INCR ${a}`), await send(`INCR ${a}`)];
  node.workers[0]!.step();
  expect([node.shardStats[0]!.get(Counter.batches), control.locks.isSlow(0)]).toEqual([1, false]);
  await rig.settle();
  expect([...behind, await send(`INCR ${a}`)].map(({ received }) => received)).toEqual([':1\r\n', ':2\r\n', ':3\r\n']);
  expect(rig.doorStats[0]!.get(Counter.directCommands)).toBe(1);
});

describe('a command over several shards, of which one has a slow command', () => {
  it.each([['MSET A 1 B 1', '+OK'], ['DBSIZE', ':0'], ['SCAN 0', '*2'], ['KEYS *', '*0']])('holds no other meanwhile: %s', async (line, reply) => {
    const { rig, send, a, b } = open();
    await send(`SORT ${b} STORE ${b}`);
    const joint = await send(line.replace(' A ', ` ${a} `).replace(' B ', ` ${b} `));
    expect([joint.received, (await send(`GET ${a}`)).received]).toEqual(['', '$-1\r\n']);
    for (let i = 0; i < 2; i++) await rig.drain();
    expect(joint.received.split('\r')[0]).toBe(reply);
  });

  it('is executed directly once a worker has done its background work', async () => {
    const { rig, send, a, b } = open();
    const { runner } = rig.node.workers[1]!;
    runner.acquire(1);
    const client = await send(`MSET ${a} 1 ${b} 1`);
    expect([client.received, rig.control.locks.isHeld(0)]).toEqual(['', false]);
    runner.release(1);
    await rig.drain();
    expect([client.received, rig.node.shardStats[0]!.get(Counter.batches)]).toEqual(['+OK\r\n', 0]);
  });

  it('holds no other while that command is queued behind another', async () => {
    const { rig, send, a, b } = open();
    rig.control.locks.tryLock(1);
    await send(`SORT ${b} STORE ${b}`);
    const joint = await send('DBSIZE');
    expect([joint.received, (await send(`GET ${a}`)).received]).toEqual(['', '$-1\r\n']);
  });

  it('has its turn though that shard never runs out of them', async () => {
    const { rig, send, a, b } = open();
    rig.control.locks.mayBeSlow = (shard) => shard === 1;
    const direct = rig.doors[0]!.links.direct!;
    direct.tryExecute = () => Reason.contention;
    const joint = await send(`MSET ${a} 1 ${b} 1`);
    for (let i = 0; i <= retriesMax; i++) await rig.drain();
    expect([joint.received, rig.node.shardStats[1]!.get(Counter.batches)]).toEqual(['+OK\r\n', retriesMax + 1]);
  });
});

describe('a multi-shard batch', () => {
  it('keeps its writes from readers of all its shards until replicas have them', async () => {
    const { rig, send, a, b } = open();
    const { rounds } = rig.control;
    rounds.turnOn();
    rounds.setLease(Infinity);
    rounds.commit(rounds.changeCounts());
    await send(slowSet('1', a, b));
    await rig.drain();
    const readers = [await send(`GET ${b}`), await send(`GET ${a}`)];
    expect(readers.map(({ received }) => received)).toEqual(['', '']);
    rounds.release(rounds.close());
    rig.door.planTurn();
    await rig.drain();
    expect(readers.map(({ received }) => received)).toEqual(['$1\r\n1\r\n', '$1\r\n1\r\n']);
  });

  it('takes the slow commands of a pipeline that have the same first shard', async () => {
    const { rig, a, b, c } = open();
    const client = rig.connect();
    client.send(`SORT ${a} STORE ${b}`, `SORT ${a} STORE ${c}`, `SORT ${b} STORE ${c}`);
    for (let i = 0; i < 2; i++) await rig.drain();
    const parts = rig.node.shardStats.map((stats) => stats.get(Counter.batches));
    expect([client.received, parts]).toEqual([':0\r\n'.repeat(3), [1, 2, 2]]);
  });

  it('of a worker leaves the short parts behind it to their door, and wakes no other worker', async () => {
    const { rig, send, a, b } = open(2);
    await send(slowSet('1', a, b), 1);
    const behind = await send(`GET ${b}`, 1);
    await rig.drain(0);
    expect([behind.received, rig.control.locks.isWanted(1)]).toEqual(['$1\r\n1\r\n', false]);
  });

  it('keeps the shards that have come to it locked until the last one has, and is executed once', async () => {
    const { rig, send, turns, a, b, c } = open();
    await send(`SORT ${b} STORE ${b}`);
    // As if another door had queued that a moment after this one has looked.
    rig.control.locks.mayBeSlow = () => false;
    const joint = rig.connect();
    joint.session.replies.retryCount = retriesMax;
    joint.send(`MSET ${a} 1 ${b} 1`);
    await rig.settle();
    const [behind, other] = [await send(`GET ${a}`), await send(`GET ${c}`)];
    expect(rig.node.shardStats[0]!.get(Counter.lockWaits)).toBe(0);
    expect([joint.received, behind.received, other.received, turns()]).toEqual(['', '', '$-1\r\n', [false, true, false]]);
    await rig.drain(1);
    expect([joint.received, turns()]).toEqual(['', [true, false, false]]);
    await rig.drain(0);
    expect(joint.received).toBe('+OK\r\n');
    expect([behind.received, turns()]).toEqual(['$1\r\n1\r\n', [false, false, false]]);
    expect(rig.node.shardStats.map((stats) => stats.get(Counter.leases))).toEqual([1, 0, 0]);
  });

  it('with a slow command goes to the worker of its coordinator, whoever comes last', async () => {
    const { rig, send, turns, a, b } = open();
    await send(`SORT ${b} STORE ${b}`);
    rig.control.locks.mayBeSlow = () => false;
    const joint = await send(`SORT ${a} STORE ${b}`);
    await rig.drain(1);
    expect([joint.received, turns()]).toEqual(['', [true, false, false]]);
    await rig.drain(0);
    expect(joint.received).toBe(':0\r\n');
  });

  it('over all shards is kept for the first worker, which has compiled its scripts', async () => {
    const { rig, send, a, b, c } = open();
    const { owners } = rig.control.locks;
    const joint = await send(slowSet('1', c, b, a));
    expect([0, 1, 2].map((shard) => owners.ownerOf(shard)).toSorted()).toEqual([noOwner, noOwner, 0]);
    await rig.drain();
    expect([joint.received, ...[0, 1, 2].map((shard) => owners.ownerOf(shard))]).toEqual(['$-1\r\n', noOwner, noOwner, noOwner]);
  });

  it('of each door has the same place on all its shards, so that none waits for the other', async () => {
    const { rig, send, a, b, c } = open(2);
    await send(slowSet('1', a, b));
    await send(slowSet('2', c, b), 1);
    await send(slowSet('3', c, a));
    const reader = await send(`MGET ${c} ${b} ${a}`, 1);
    await rig.drain();
    expect(reader.received.replaceAll('\r\n', ' ')).toBe('*3 $1 3 $1 2 $1 3 ');
  });

  it('executes the commands of a pipeline in their order, whichever shards they are for', async () => {
    const { rig, a, b } = open();
    const client = rig.connect();
    client.send(`MSET ${a} 1 ${b} 1`, `INCR ${b}`, `COPY ${b} ${a} REPLACE`, `INCR ${a}`, `MGET ${a} ${b}`);
    for (let i = 0; i < 3; i++) await rig.drain();
    expect(client.received.replaceAll('\r\n', ' ')).toBe('+OK :2 :1 :3 *2 $1 3 $1 2 ');
  });
});

it("the node's own commands wait for a long command before them, and those of clients do not", async () => {
  const { rig, send, a } = open();
  const worker = rig.node.workers[0]!;
  await send(`VADD ${a} REDUCE 2 VALUES 2 1 0 element`);
  await rig.drain();
  const [other, own] = [await send(`EXISTS ${a}`), rig.connect()];
  own.session.who.isInternal = true;
  own.send(`EXISTS ${a}`);
  await rig.drain();
  expect([other.received, own.received]).toEqual([':0\r\n', '']);
  worker.step(() => worker.shard.long.goOn());
  await rig.drain();
  expect(own.received).toBe(':1\r\n');
});
