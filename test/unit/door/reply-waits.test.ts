/** What replies wait for, and what they must not wait for: the AOF, replicas and busy shards. */
import { describe, expect, it, vi } from 'vitest';
import { doorAsStreamReader, StreamLog } from '../../../src/effects/stream-log.ts';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { InternalClient } from '../../../src/server/doors/internal-client.ts';
import { Shard } from '../../../src/shard/shard.ts';
import { DoorRig } from './door-rig.ts';

function open(options = {}) {
  const rig = new DoorRig(3, { doorsExecute: true, ...options });
  const listen = (...lines: string[]) => {
    const client = rig.connect();
    client.session.modes.isRedirectTarget = true;
    client.send(...lines);
    return client;
  };
  const sync = async () => {
    for (const log of rig.logs) {
      log.setConsumed(log.written);
      log.setDurable(log.written);
    }
    for (const door of rig.doors) door.planTurn();
    await rig.drain();
  };
  return { rig, listen, sync, a: rig.keyOf(0), b: rig.keyOf(1), c: rig.keyOf(2) };
}

it("a listener's read of committed data waits for no replica, and its write does", async () => {
  const { rig, listen, a } = open();
  const { rounds } = rig.control;
  rounds.turnOn();
  rounds.setLease(Infinity);
  rounds.commit(rounds.changeCounts());
  const client = listen(`GET ${a}`);
  await rig.drain();
  client.send(`INCR ${a}`);
  await rig.drain();
  expect(client.received).toBe('$-1\r\n');
});

it("a listener's pipeline over several shards waits for one sync", async () => {
  const { rig, listen, sync, a, b } = open({ logged: true });
  const client = listen(...Array<string>(50).fill(`MSET ${a} 1 ${b} 2`));
  await rig.drain();
  expect(client.received).toBe('');
  await sync();
  expect(client.received).toBe('+OK\r\n'.repeat(50));
});

it("listeners do not wait for a busy shard of another client's later pipeline", async () => {
  const { rig, listen, a, b, c } = open();
  rig.control.locks.tryLockOwn(2);
  const reader = listen(`GET ${a}`);
  rig.connect().send(`GET ${c}`, `GET ${b}`);
  await rig.settle();
  const other = listen('PING');
  await rig.settle();
  expect([reader.received, other.received]).toEqual(['$-1\r\n', '+PONG\r\n']);
});

it('a queued read over several shards waits for the logs of all, even between two of its parts', async () => {
  const { rig, sync, a, b } = open({ logged: true, doorCount: 2 });
  rig.connect('tcp', 1).send(`SET ${b} new`);
  await rig.settle();
  const { end } = Shard.prototype;
  using ends = vi.spyOn(Shard.prototype, 'end').mockImplementation(function (this: Shard) {
    end.call(this);
    rig.door.deliveries.deliverAll();
  });
  const reader = rig.connect();
  vi.spyOn(reader.session.replies, 'takesDirect', 'get').mockReturnValue(false);
  reader.send(`MGET ${a} ${b}`);
  await rig.drain();
  expect([ends.mock.calls.length, reader.received]).toEqual([2, '']);
  await sync();
  expect(reader.received).toBe('*2\r\n$-1\r\n$3\r\nnew\r\n');
});

it.each([false, true])('a read waits until replicas know of an expiry; stream polled: %s', async (isPolled) => {
  const { rig, a } = open();
  const { control, logControl } = rig;
  const logs = rig.logs.map(() => StreamLog.create(2 ** 23, logControl, doorAsStreamReader(control)).handle);
  rig.connect().send(`SET ${a} 1 PX 10`);
  rig.node.openStream({ number: 1, logs, doorLogs: [] });
  logControl.setStreamPolled(isPolled);
  control.rounds.turnOn();
  control.rounds.setLease(Infinity);
  control.rounds.commit(control.rounds.changeCounts());
  rig.nowMs += 20;
  const reader = rig.connect();
  reader.send(`GET ${a}`);
  await rig.drain();
  expect([rig.node.keyspaces[0]!.keyCount(0), reader.received]).toEqual([0, '']);
});

it("a primary's stream goes on after a client has redirected its invalidations there", async () => {
  const { rig, a } = open();
  const stream = rig.connect();
  Object.assign(stream.session.who, { isInternal: true, isPrimary: true, isReplaying: true });
  stream.session.modes.isRedirectTarget = true;
  stream.send(`INCR ${a}`);
  await rig.drain();
  expect(stream.received).toBe(':1\r\n');
});

it('a replay lets the event loop run', async () => {
  const { rig, a, b } = open();
  const turn = vi.fn<() => void>();
  setImmediate(turn);
  const reply = await new InternalClient(rig.door, { isReplaying: true }).execute(encodeRequest('DEL', a, b));
  expect([reply, turn.mock.calls.length]).toEqual([0, 1]);
});

/** Returns a primary with committed keys, of which `written` and `other` are in one shard. */
async function primary(options = {}) {
  const { rig, listen, sync, a: written, b } = open(options);
  const { control, logControl } = rig;
  const { rounds } = control;
  const other = rig.keyOf(0, 1);
  const logs = rig.logs.map(() => StreamLog.create(2 ** 23, logControl, doorAsStreamReader(control)).handle);
  rig.node.openStream({ number: 1, logs, doorLogs: [] });
  rounds.turnOn();
  rounds.setLease(Infinity);
  const send = async (...lines: string[]) => {
    const client = rig.connect();
    client.send(...lines);
    await rig.drain();
    return client;
  };
  const commit = async () => {
    const round = rounds.close();
    rounds.commit(rounds.changeCounts());
    if (round !== 0) rounds.release(round);
    rig.door.planTurn();
    await rig.drain();
  };
  await send(`MSET ${written} 1 ${other} 2 ${b} 3`);
  await sync();
  await commit();
  return { rig, listen, send, commit, sync, written, other, b };
}

describe('beside a write that is not committed', () => {
  it.each(['INCR KEY', 'MULTI\r\nINCR KEY\r\nEXEC', 'RENAME KEY {KEY}2'])(
    'a read waits only if it names the slot of %j',
    async (write) => {
      const { send, commit, written, other, b } = await primary();
      await send(write.replaceAll('KEY', written));
      const reads = [`GET ${other}`, `MGET ${b} ${other}`, `GET ${written}`, `MGET ${other} ${written}`, 'DBSIZE'];
      const clients = [];
      for (const read of reads) clients.push(await send(read));
      expect(clients.map(({ received }) => received !== '')).toEqual([true, true, false, false, false]);
      await commit();
      expect(clients.filter(({ received }) => received === '')).toEqual([]);
    },
  );

  it("a listener's pipeline waits only if it reads the key, whichever shard it begins with", async () => {
    const { rig, listen, commit, written, other, b } = await primary({ doorCount: 2 });
    // In the listener's own door, the write's reply would hold all later ones back.
    rig.connect('tcp', 1).send(`INCR ${written}`);
    await rig.drain();
    const unconcerned = listen(`GET ${b}`, `GET ${other}`);
    await rig.drain();
    const reader = listen(`GET ${b}`, `GET ${written}`);
    await rig.drain();
    expect([unconcerned.received, reader.received]).toEqual(['$1\r\n3\r\n$1\r\n2\r\n', '']);
    await commit();
    expect(reader.received).toBe('$1\r\n3\r\n$1\r\n2\r\n');
  });

  it.each([
    ['FLUSHDB', () => 'FLUSHDB'],
    [
      'a write of many slots',
      (key: string) => `MSET ${key} 1 ${Array.from({ length: 40 }, (_, i) => `k${i} 1`).join(' ')}`,
    ],
  ])('all reads of the shard wait behind %s', async (_, write) => {
    const { send, written, other } = await primary();
    await send(write(written));
    expect((await send(`GET ${other}`)).received).toBe('');
  });

  it('a read waits for the AOF of its slot, though replicas have the write', async () => {
    const { send, commit, sync, written, other } = await primary({ logged: true });
    await send(`INCR ${written}`);
    await commit();
    const clients = [await send(`GET ${other}`), await send(`GET ${written}`)];
    expect(clients.map(({ received }) => received)).toEqual(['$1\r\n2\r\n', '']);
    await sync();
    await commit();
    expect(clients[1]!.received).toBe('$1\r\n2\r\n');
  });

  it.each([
    ['has ended', [1]],
    ['is new, before its first round', [0, Infinity]],
  ])('no read leaves if the lease %s', async (_, leases) => {
    const { rig, send, other } = await primary();
    for (const untilMs of leases) rig.control.rounds.setLease(untilMs);
    expect((await send(`GET ${other}`)).received).toBe('');
  });
});
