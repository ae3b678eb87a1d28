/** Commands that a door executes at once, with the locks of their shards alone. */
import { describe, expect, it, vi } from 'vitest';
import { Interest } from '../../../src/channel/audience.ts';
import { Setting } from '../../../src/channel/control.ts';
import { LockMode } from '../../../src/channel/shard-locks.ts';
import { Counter } from '../../../src/channel/shard-stats.ts';
import { KeyEvent } from '../../../src/effects/key-events.ts';
import { DoorRig, type DoorRigOptions } from './door-rig.ts';
import { takeSortAsLong } from '../shard/spy-on-handler.ts';

takeSortAsLong();

function open(options: DoorRigOptions = {}) {
  const rig = new DoorRig(3, { doorsExecute: true, ...options });
  const send = (...lines: string[]) => {
    const client = rig.connect();
    client.send(...lines);
    return client;
  };
  const parts = () => rig.node.shardStats.map((stats) => stats.get(Counter.batches));
  const logOf = (shard: number) => Buffer.from(rig.logs[shard]!.ring.subarray(0, rig.logs[shard]!.written)).toString().replace(/[$*]\d+\r\n/g, '').split('\r\n');
  const sync = async (shard: number) => {
    rig.logs[shard]!.setConsumed(rig.logs[shard]!.written);
    rig.logs[shard]!.setDurable(rig.logs[shard]!.written);
    rig.door.planTurn();
    await rig.settle();
  };
  return { rig, send, parts, logOf, sync, a: rig.keyOf(0), b: rig.keyOf(1), c: rig.keyOf(2) };
}

describe('a command of idle shards', () => {
  it('takes no part and no place, and leaves the locks free', async () => {
    const { rig, send, parts, a, b, c } = open();
    const client = send(`MSET ${a} 1 ${b} 2`, 'MULTI', `INCR ${a}`, `RPUSH ${c} x`, 'EXEC', `MGET ${a} ${b}`);
    await rig.settle();
    expect(client.received).toBe('+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:2\r\n:1\r\n*2\r\n$1\r\n2\r\n$1\r\n2\r\n');
    expect([parts(), rig.control.sequence.lastPlace]).toEqual([[0, 0, 0], 0]);
    expect([0, 1, 2].map((shard) => rig.control.locks.tryLock(shard))).toEqual([true, true, true]);
  });

  it('takes no part to flush a small database', async () => {
    const { rig, send, parts, a } = open();
    const client = send('SELECT 1', `SET ${a} 1`, 'FLUSHDB', `GET ${a}`);
    await rig.settle();
    expect([client.received, parts()]).toEqual(['+OK\r\n+OK\r\n+OK\r\n$-1\r\n', [0, 0, 0]]);
  });

  it('leaves no wait behind when it times out, and takes no part for that', async () => {
    const { rig, send, parts, a, b } = open();
    const waits = () => rig.node.keyspaces.map((keyspace) => keyspace.waits.count);
    const client = send(`BRPOP ${a} ${b} 0`);
    await rig.settle();
    expect(waits()).toEqual([1, 1, 0]);
    rig.door.keyWaits.stop(client.session);
    await rig.settle();
    expect([client.received, waits(), parts()]).toEqual(['*-1\r\n', [0, 0, 0], [0, 0, 0]]);
  });

  it('leaves nothing in the output if its large reply is not wanted', async () => {
    const { rig, send, a } = open();
    send(`SETRANGE ${a} 3000000 x`);
    await rig.drain();
    const client = send('CLIENT REPLY SKIP', `GET ${a}`, 'PING');
    await rig.settle();
    expect([client.received, rig.defects]).toEqual(['+PONG\r\n', []]);
  });

  it('stays direct behind the command of a subscriber', async () => {
    const { rig, send, a } = open();
    const subscriber = send('SUBSCRIBE news');
    await rig.settle();
    subscriber.session.modes.resp = 3;
    subscriber.send(`GET ${a}`, `INCR ${a}`);
    const client = send(`INCR ${a}`);
    await rig.settle();
    const counts = [Counter.directCommands, Counter.queuedCommands].map((each) => rig.doorStats[0]!.get(each));
    expect([client.received, counts]).toEqual([':2\r\n', [3, 0]]);
  });

  it("takes no part as a listener's, whose reply comes between earlier and later messages", async () => {
    const { rig, send, parts, a, b } = open();
    const listener = rig.connect();
    listener.session.modes.isRedirectTarget = true;
    rig.control.settings[Setting.eventClasses] = KeyEvent.incrby.classes;
    rig.control.audience.setInterest(Interest.keyEvents, 0, true);
    rig.onNews = () => rig.door.push(listener.session, Buffer.from('+event\r\n'));
    send(`INCR ${b}`);
    listener.send(`MGET ${a} ${b}`);
    send(`INCR ${b}`);
    listener.send(`MGET ${b} ${a}`, `INCR ${a}`, `GET ${a}`);
    await rig.drain();
    expect(listener.received.replaceAll('\r\n', ' ')).toBe('+event *2 $-1 $1 1 +event *2 $1 2 $-1 :1 +event $1 1 ');
    expect(parts()).toEqual([0, 0, 0]);
  });

  it("takes no part in a primary's stream, and does not wait for replicas there", async () => {
    const { rig, parts, a, b } = open();
    const stream = rig.connect();
    Object.assign(stream.session.who, { isInternal: true, isPrimary: true, isReplaying: true });
    rig.control.rounds.turnOn();
    stream.send(`MSET ${a} 1 ${b} 2`, `RENAME ${b} ${a}`, `INCR ${a}`);
    await rig.settle();
    expect([stream.received, parts()]).toEqual(['+OK\r\n+OK\r\n:3\r\n', [0, 0, 0]]);
  });

  it('over several shards keeps its deep pipeline direct', async () => {
    const { rig, send, parts, a, b } = open();
    const client = send(...Array.from({ length: 30 }, () => [`MSET ${a} 1 ${b} 1`, `INCR ${b}`]).flat());
    await rig.settle();
    expect([client.received, parts()]).toEqual(['+OK\r\n:2\r\n'.repeat(30), [0, 0, 0]]);
  });

  it('is queued while another door puts a batch into the queues', async () => {
    const { rig, send, parts, a } = open({ doorCount: 2 });
    rig.control.sequence.begin(1, false, false);
    const client = send(`GET ${a}`);
    rig.control.sequence.end();
    await rig.settle();
    expect([client.received, parts()]).toEqual(['$-1\r\n', [1, 0, 0]]);
  });
});

describe('beside a reader in another door', () => {
  it('reads are executed at once, and a write only after that reader', async () => {
    const { rig, send, a, b } = open();
    send(`MSET ${a} 1 ${b} 2`);
    rig.control.locks.tryLock(0, LockMode.shared);
    const clients = [send(`MGET ${a} ${b}`), send(`INCR ${a}`)];
    await rig.settle();
    expect(clients.map(({ received }) => received)).toEqual(['*2\r\n$1\r\n1\r\n$1\r\n2\r\n', '']);
    rig.control.locks.unlock(0, LockMode.shared);
    await rig.drain();
    expect(clients[1]!.received).toBe(':2\r\n');
  });

  it.each([false, true])('an expired key goes only under an exclusive lock, and counts once: %s', async (isHeld) => {
    const { rig, send, a, b } = open();
    const large = 'v'.repeat(9000);
    const counters = [Counter.keyspaceHits, Counter.keyspaceMisses, Counter.expiredKeys];
    const counts = () => counters.map((each) => rig.node.shardStats[1]!.get(each));
    send(`SET ${a} 1 PX 10`);
    send(`SET ${b} ${large}`);
    rig.nowMs += 20;
    if (isHeld) rig.control.locks.tryLock(0, LockMode.shared);
    const client = send(`MGET ${b} ${a}`);
    await rig.settle();
    expect(rig.node.keyspaces[0]!.keyCount(0)).toBe(Number(isHeld));
    if (isHeld) rig.control.locks.unlock(0, LockMode.shared);
    await rig.drain();
    expect([client.received, counts()]).toEqual([`*2\r\n$9000\r\n${large}\r\n$-1\r\n`, [1, 1, 1]]);
  });
});

describe('with an AOF', () => {
  it.each([1, 60])('the file is written once for %d writes, while no lock is held', async (count) => {
    const { rig, send, a } = open({ logged: true });
    using save = vi.spyOn(rig.logs[0]!, 'save').mockImplementation(() => rig.control.locks.isHeld(0));
    send(...Array<string>(count).fill(`INCR ${a}`));
    await rig.settle();
    expect(save.mock.results.map(({ value }) => value)).toEqual([false]);
  });

  it("a worker's write reaches the file through the door if the worker goes on with slow work", async () => {
    const { rig, send, a } = open({ logged: true });
    const worker = rig.node.workers[0]!;
    using save = vi.spyOn(rig.logs[0]!, 'save').mockImplementation(() => undefined);
    rig.control.notifyIfAwake = () => true;
    worker.runner.acquire(0);
    send(`INCR ${a}`);
    rig.node.links[0]!.publish();
    worker.runner.release(0);
    worker.runner.acquire(0);
    expect([rig.logs[0]!.written > 0, save.mock.calls.length]).toEqual([true, 0]);
    rig.node.links[0]!.replies.take();
    rig.node.links[0]!.publish();
    expect(save).toHaveBeenCalledOnce();
  });

  it('a read takes no place, and does not wait for an unsaved transaction of other shards', async () => {
    const { rig, send, a, b, c } = open({ logged: true });
    const clients = [send(`MSET ${a} 1 ${b} 1`), send(`GET ${c}`)];
    await rig.settle();
    expect([...clients.map(({ received }) => received), rig.control.sequence.lastPlace]).toEqual(['', '$-1\r\n', 1]);
  });

  it('a write and its readers wait for the file, without a part, and readers of other shards do not', async () => {
    const { rig, send, parts, sync, a, b } = open({ logged: true });
    const clients = [send(`INCR ${a}`), send(`INCR ${a}`), send(`MGET ${b} ${a}`), send(`GET ${b}`)];
    await rig.settle();
    expect([clients.map(({ received }) => received), parts()]).toEqual([['', '', '', '$-1\r\n'], [0, 0, 0]]);
    await sync(0);
    expect(clients.map(({ received }) => received)).toEqual([':1\r\n', ':2\r\n', '*2\r\n$-1\r\n$1\r\n2\r\n', '$-1\r\n']);
  });

  it('the second write of a pipeline counts only together with the file of the first', async () => {
    const { rig, send, logOf, a, b, c } = open({ logged: true });
    const writer = send(`SET ${a} 1`);
    send(`GET ${c}`);
    writer.send(`SET ${b} 2`);
    await rig.settle();
    expect(logOf(0).slice(0, 7)).toEqual(['SELECT', '0', 'SET', a, '1', '#B:2:3', '#E']);
    expect(logOf(1).slice(0, 7)).toEqual(['#B:2:3', 'SELECT', '0', 'SET', b, '2', '#E']);
  });

  it('a third write is tied to the file of the second alone', async () => {
    const { rig, send, logOf, a, b, c } = open({ logged: true });
    const writer = send(`SET ${a} 1`);
    writer.send(`SET ${b} 2`);
    writer.send(`SET ${c} 3`);
    await rig.settle();
    const batchesOf = (shard: number) => logOf(shard).filter((line) => line.startsWith('#B'));
    expect([0, 1, 2].map(batchesOf)).toEqual([['#B:2:3'], ['#B:2:3', '#B:3:6'], ['#B:3:6']]);
  });

  it('nobody reads a transaction of which only one file is saved', async () => {
    const { rig, send, sync, a, b } = open({ logged: true });
    const writer = send(`MSET ${a} 1 ${b} 1`);
    await rig.settle();
    await sync(0);
    const reader = send(`GET ${a}`);
    await rig.settle();
    expect([writer.received, reader.received]).toEqual(['', '']);
    await sync(1);
    expect([writer.received, reader.received]).toEqual(['+OK\r\n', '$1\r\n1\r\n']);
  });
});

describe('a client that waits for keys of several shards', () => {
  it('is served and forgotten in all of them without a part', async () => {
    const { rig, send, parts, a, b, c } = open();
    const worker = send(`BRPOP ${a} ${b} ${c} ${a} 0`);
    expect(rig.node.keyspaces.map(({ waits }) => waits.count)).toEqual([1, 1, 1]);
    send(`LPUSH ${b} job`);
    await rig.settle();
    expect(worker.received).toBe(`*2\r\n$${b.length}\r\n${b}\r\n$3\r\njob\r\n`);
    expect([parts(), rig.node.keyspaces.map(({ waits }) => waits.lineCount)]).toEqual([[0, 0, 0], [0, 0, 0]]);
  });

  it.each([['alone', 1], ['in a deep pipeline', 40]])('keeps only writes to its keys waiting for a slow shard, %s', async (_, count) => {
    const { rig, send, a, b, c } = open();
    const other = rig.keyOf(1, 1);
    send(`BRPOP ${a} ${b} 0`);
    send(`SORT ${a}`);
    await rig.settle();
    for (const lines of [[`DEL ${other}`], ['MULTI', `INCR ${other}`, `INCR ${c}`, 'EXEC'], [`LPUSH ${b} job`]]) {
      const client = send(...Array.from({ length: count }, () => lines).flat());
      await rig.settle();
      expect([lines, client.session.replies.isSettled]).toEqual([lines, !lines[0]!.startsWith('LPUSH')]);
    }
  });
});

it('a new consumer of a group does not have the waiting ones look at their stream again', async () => {
  const { rig, send, a } = open();
  send(`XGROUP CREATE ${a} g $ MKSTREAM`);
  await rig.drain();
  using readied = vi.spyOn(rig.node.keyspaces[0]!.waits, 'markReady');
  for (const name of ['one', 'two', 'three']) send(`XREADGROUP GROUP g ${name} BLOCK 0 STREAMS ${a} >`);
  await rig.drain();
  expect([rig.node.keyspaces[0]!.waits.count, readied.mock.calls.length]).toEqual([3, 0]);
});
