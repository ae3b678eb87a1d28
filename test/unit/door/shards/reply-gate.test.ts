/** Tests which replies leave, by what has become of their effects and of the batches before them. */
import { describe, expect, it, vi } from 'vitest';
import { Horizon } from '../../../../src/channel/sequence.ts';
import type { FsyncPolicyName } from '../../../../src/effects/log-control.ts';
import { respCommand, takePublished } from '../../effects/effect-bytes.ts';
import { DoorRig } from '../door-rig.ts';
import { takeSortAsLong } from '../../shard/spy-on-handler.ts';

takeSortAsLong();

const ENOSPC = 28;

function open(policy: FsyncPolicyName, doorCount = 1) {
  const rig = new DoorRig(3, { logged: true, doorCount });
  rig.logControl.setPolicy(policy);
  const tell = async (change: () => void): Promise<void> => {
    change();
    rig.control.wakeDoors();
    await rig.settle();
  };
  /** Has all of a shard's log in its file, or on the disk, but for the last `missing` bytes. */
  const write = (shard: number, missing = 0) => tell(() => rig.logs[shard]!.setConsumed(rig.logs[shard]!.written - missing));
  const sync = (shard: number, missing = 0) => tell(() => rig.logs[shard]!.setDurable(rig.logs[shard]!.written - missing));
  const fail = () => tell(() => rig.logControl.setError(ENOSPC));
  return { rig, client: rig.connect(), a: rig.keyOf(0), b: rig.keyOf(1), c: rig.keyOf(2), write, sync, fail };
}

describe('a reply', () => {
  it.each(['everysec', 'no'] as const)('leaves under %s when its effects are in the file, and not before', async (policy) => {
    const { rig, client, a, write } = open(policy);
    client.send(`SET ${a} 1`);
    await rig.drain();
    await write(0, 1);
    expect(client.received).toBe('');
    await write(0);
    expect(client.received).toBe('+OK\r\n');
  });

  it('leaves under always when they are synced', async () => {
    const { rig, client, a, write, sync } = open('always');
    client.send(`SET ${a} 1`);
    await rig.drain();
    await write(0);
    await sync(0, 1);
    expect(client.received).toBe('');
    await sync(0);
    expect(client.received).toBe('+OK\r\n');
  });

  it.each([[0, 1], [1, 0]])('to a command over several shards waits for file %i and for file %i', async (first, second) => {
    const { rig, client, a, b, write } = open('everysec');
    client.send(`MSET ${a} 1 ${b} 1`);
    await rig.drain();
    await write(first);
    await write(second, 1);
    expect(client.received).toBe('');
    await write(second);
    expect(client.received).toBe('+OK\r\n');
  });

  it.each(['MSET A 1 B 1', 'SET A 1,SET B 1', 'SET B 1,SET A 1', 'SET A 1,SET C 1,GET B'])('does not wait for a slow command behind which another client has sent %s', async (lines) => {
    const { rig, client, a, b, c, write } = open('everysec');
    rig.connect().send(`SORT ${b}`);
    await rig.settle();
    rig.control.locks.setMayBeSlow(1, true);
    rig.connect().send(...lines.replace(/\b[ABC]\b/g, (name) => ({ A: a, B: b, C: c })[name]!).split(','));
    await rig.settle();
    client.send(`SET ${c} 2`);
    for (const shard of [0, 2]) {
      await rig.drain(shard);
      await write(shard);
    }
    expect(client.received).toBe('+OK\r\n');
  });

  it('never leaves when the effects cannot be saved, unless it only tells what was read', async () => {
    const { rig, client, a, fail } = open('everysec');
    const reader = rig.connect();
    client.send(`SET ${a} 1`);
    reader.send(`GET ${a}`);
    await rig.drain();
    expect(reader.received).toBe('');
    await fail();
    expect([client.received, client.isClosed, reader.received, reader.isClosed]).toEqual(['', true, '$1\r\n1\r\n', false]);
  });

  it('does not show an unsaved write while a restart would count on the files', async () => {
    const { rig, client, a, fail } = open('always');
    const reader = rig.connect();
    rig.logControl.setFilesTrusted(true);
    client.send(`SET ${a} 1`);
    await rig.drain();
    reader.send(`GET ${a}`);
    await rig.drain();
    await fail();
    expect([client.isClosed, reader.received]).toEqual([true, '']);
    rig.logControl.setFilesTrusted(false);
    await fail();
    expect(reader.received).toBe('$1\r\n1\r\n');
  });
});

describe('behind a command over several shards', () => {
  it('that writes, a reply of another door waits until all its files have it, since recovery would drop both', async () => {
    const { rig, client, a, b, c, write } = open('everysec', 2);
    const later = rig.connect('tcp', 1);
    client.send(`MSET ${a} 1 ${b} 1`);
    await rig.drain();
    later.send(`SET ${c} 1`);
    await rig.drain();
    for (const shard of [1, 2]) await write(shard);
    expect(later.received).toBe('');
    await write(0);
    expect(later.received).toBe('+OK\r\n');
  });

  it('that reads, it does not wait, so what it finds expired is no transaction in the logs', async () => {
    const { rig, client, a, b, c, write } = open('everysec', 2);
    const later = rig.connect('tcp', 1);
    for (const line of [`SADDEX ${a} PX 10 MEMBERS 1 old`, `SADD ${a} new`, `SET ${b} 1 PX 10`]) {
      client.send(line);
      await rig.drain();
      for (const shard of [0, 1]) await write(shard);
    }
    rig.nowMs += 20;
    client.send(`SUNION ${a} ${b}`);
    await rig.drain();
    later.send(`SET ${c} 1`);
    await rig.drain();
    await write(2);
    expect(later.received).toBe('+OK\r\n');
    expect(rig.logs.slice(0, 2).map((log) => String(takePublished(log)))).toEqual([respCommand('SREM', a, 'old'), respCommand('DEL', b)].map(String));
  });
});

describe.each([['the same door', 0], ['another door', 1]])("behind a batch with one client's writes on several shards, a reply of %s", (_, door) => {
  it('waits until that batch is whole in the files, since recovery would drop both', async () => {
    const { rig, client, a, b, c, write } = open('everysec', 2);
    const later = rig.connect('tcp', door);
    client.send(`SET ${a} 1`, `SET ${b} 1`);
    await rig.settle();
    later.send(`SET ${c} 1`);
    for (const shard of [1, 2]) {
      await rig.drain(shard);
      await write(shard);
    }
    await rig.drain(0);
    expect([client.received, later.received]).toEqual(['', '']);
    await write(0);
    expect([client.received, later.received]).toEqual(['+OK\r\n+OK\r\n', '+OK\r\n']);
    expect([Horizon.executed, Horizon.saved].map((horizon) => rig.control.sequence.horizon(horizon))).toEqual([Infinity, Infinity]);
  });

  it('does not wait where nothing is logged', async () => {
    const rig = new DoorRig(3, { doorCount: 2 });
    const later = rig.connect('tcp', door);
    rig.connect().send(`SET ${rig.keyOf(0)} 1`, `SET ${rig.keyOf(1)} 1`);
    await rig.settle();
    later.send(`SET ${rig.keyOf(2)} 1`);
    await rig.drain(2);
    expect(later.received).toBe('+OK\r\n');
  });
});

it('a door that only waits for a shard is not woken when horizons move', async () => {
  const rig = new DoorRig(2, { doorCount: 2 });
  const client = rig.connect();
  client.send(`SET ${rig.keyOf(0)} 1`, `SET ${rig.keyOf(1)} 1`);
  await rig.drain(0);
  const wakeDoor = vi.spyOn(rig.control, 'wakeDoor');
  rig.control.wakeGatedDoors();
  expect(wakeDoor).not.toHaveBeenCalled();
  await rig.drain(1);
  expect(client.received).toBe('+OK\r\n+OK\r\n');
});
