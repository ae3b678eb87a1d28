/** The short commands of a read are executed as runs, with the results that they have one by one. */
import { describe, expect, it, vi } from 'vitest';
import { directRunCommandsMax } from '../../../src/base/capacities.ts';
import { Random } from '../../../src/base/random.ts';
import { Setting, SlotMetric } from '../../../src/channel/control.ts';
import { LockMode } from '../../../src/channel/shard-locks.ts';
import { Counter } from '../../../src/channel/shard-stats.ts';
import { fullNames } from '../../../src/commands/table/table.ts';
import { KeyEvent } from '../../../src/effects/key-events.ts';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { sized } from '../../support/long-run.ts';
import { seed } from '../base/seed.ts';
import { DoorRig, type DoorRigOptions } from './door-rig.ts';

function open(options: DoorRigOptions = {}) {
  const rig = new DoorRig(3, { doorsExecute: true, ...options });
  const send = (...lines: string[]) => {
    const client = rig.connect(undefined, 0);
    client.send(...lines);
    return client;
  };
  const sync = async () => {
    await rig.drain();
    for (const log of rig.logs) {
      log.setConsumed(log.written);
      log.setDurable(log.written);
    }
    for (const door of rig.doors) door.planTurn();
    await rig.drain();
  };
  const logOf = (shard: number) =>
    Buffer.from(rig.logs[shard]!.ring.subarray(0, rig.logs[shard]!.written))
      .toString()
      .replace(/[$*]\d+\r\n/g, '')
      .split('\r\n');
  /** The channels and keys of what shards have had others told. */
  const told: string[] = [];
  rig.onNews = (news) => {
    while (news.next()) told.push(Buffer.from(news.first()).toString());
  };
  return { rig, send, sync, logOf, told, a: rig.keyOf(0), b: rig.keyOf(1), c: rig.keyOf(2) };
}

const times = <Item>(count: number, make: (i: number) => Item): Item[] =>
  Array.from({ length: count }, (_, i) => make(i));

/** Keys of few slots make tables grow and shrink under keys that have been fetched ahead. */
function drawCommand(random: Random): string {
  const key = () => `{${random.below(4)}}${random.below(30)}`;
  const value = () => 'v'.repeat([1, 9, 40, 3000][random.below(4)]!);
  const kinds = [
    ...times(4, () => () => `SET ${key()} ${value()}`),
    ...times(4, () => () => `GET ${key()}`),
    () => `MSETEX 1 ${key()} 1 PXAT 1`,
    () => `INCR ${key()}`,
    () => `APPEND ${key()} ${value()}`,
    () => `EXPIRE ${key()} 100`,
    () => `DEL ${times(1 + random.below(9), key).join(' ')}`,
    () => `MGET ${times(1 + random.below(70), key).join(' ')}`,
    () => `MSET ${times(1 + random.below(9), () => `${key()} 1`).join(' ')}`,
    () => `RENAME ${key()} ${key()}`,
    () => `COPY ${key()} ${key()} DB ${random.below(2)} REPLACE`,
    () => `BITOP XOR ${times(2 + random.below(9), key).join(' ')}`,
    () => `LMOVE ${key()} ${key()} LEFT RIGHT`,
    () => `RPUSH ${key()} x`,
    () => `LRANGE ${key()} 0 -1`,
    () => `MOVE ${key()} ${random.below(2)}`,
    () => `${['PUBLISH', 'SPUBLISH'][random.below(2)]} ${key()} ${value()}`,
    () => `XADD ${key()} * field 1`,
    () => `XREAD COUNT 2 STREAMS ${key()} ${key()} 0 0`,
    () => [`SELECT ${random.below(2)}`, 'SWAPDB 0 1', 'DBSIZE', 'GET', 'NOSUCH', 'PING'][random.below(6)]!,
    () => ['MULTI', 'EXEC', 'EXEC', 'DISCARD'][random.below(4)]!,
  ];
  return kinds[random.below(kinds.length)]!();
}

it.each([
  { logged: false, events: 0 },
  { logged: false, events: KeyEvent.set.classes | KeyEvent.del.classes },
  { logged: true, events: 0 },
])('a pipeline has the replies and messages of its commands sent one by one: %o', async ({ logged, events }) => {
  const random = new Random(seed);
  const [together, apart] = [open({ logged }), open({ logged })];
  for (const { rig, send, sync } of [together, apart]) {
    rig.control.settings[Setting.eventClasses] = events;
    send('PSUBSCRIBE *');
    await sync();
  }
  const [one, other] = [together.send(), apart.send()];
  for (let round = 0; round < sized(6, 60); round++) {
    const lines = times(1 + random.below(150), () => drawCommand(random));
    one.send(...lines);
    // Inline commands join no run.
    other.sendBytes(Buffer.from(lines.map((line) => `${line}\r\n`).join('')));
    for (const { sync } of [together, apart]) for (let i = 0; i < 4; i++) await sync();
    expect([one.received, together.told]).toEqual([other.received, apart.told]);
  }
  expect([one.session.commandCount, together.rig.defects]).toEqual([other.session.commandCount, []]);
  expect(one.received.length).toBeGreaterThan(1000);
  expect(together.told.length).toBeGreaterThan(events === 0 ? 0 : 40);
});

it('a pipeline may be cut at any byte', async () => {
  const { rig, a, b } = open();
  const bytes = Buffer.concat([
    encodeRequest('SET', a, 'x'.repeat(12)),
    encodeRequest('MGET', a, b),
    encodeRequest('DEL', a),
  ]);
  const client = rig.connect();
  for (let cut = 1; cut < bytes.length; cut++) {
    client.sendBytes(bytes.subarray(0, cut));
    client.sendBytes(bytes.subarray(cut));
  }
  await rig.settle();
  expect(client.received).toBe(`+OK\r\n*2\r\n$12\r\n${'x'.repeat(12)}\r\n$-1\r\n:1\r\n`.repeat(bytes.length - 1));
});

describe('a run', () => {
  it('keeps a lock while its commands have the same shard, and holds one at a time', () => {
    const { rig, send, a, b } = open();
    using tryLock = vi.spyOn(rig.control.locks, 'tryLock');
    using unlock = vi.spyOn(rig.control.locks, 'unlock');
    send(`SET ${a} 1`, `INCR ${a}`, `GET ${a}`, `GET ${b}`, `GET ${b}`, `GET ${a}`);
    expect(tryLock.mock.calls.map(([shard]) => shard)).toEqual([0, 1, 0]);
    expect(unlock.mock.invocationCallOrder[0]).toBeLessThan(tryLock.mock.invocationCallOrder[1]!);
  });

  it('reads the clock as often as a lone command, and counts each of its commands', () => {
    const { rig, send, a, b } = open();
    rig.control.settings[Setting.slowerThanUs] = 10_000;
    const client = send(`SET ${a} 1`, `SET ${b} 1`);
    using now = vi.spyOn(rig.door.clock, 'now');
    client.send(`TTL ${a}`);
    const loneCount = now.mock.calls.length;
    client.send(...times(directRunCommandsMax, (i) => (i % 2 === 0 ? `GET ${a}` : `INCR ${b}`)));
    const calls = (name: string) =>
      rig.node.shardStats.reduce((sum, stats) => sum + stats.calls(fullNames.indexOf(name)).calls, 0);
    const half = directRunCommandsMax / 2;
    expect([now.mock.calls.length, calls('get'), calls('incr')]).toEqual([2 * loneCount, half, half]);
  });

  it('does not take the time of a key back, which another door has moved on', () => {
    const { rig, send, a, b } = open({ doorCount: 2 });
    const { locks } = rig.control;
    const other = rig.connect('tcp', 1);
    rig.control.settings[Setting.slowerThanUs] = 10_000;
    const { tryLock } = locks;
    locks.tryLock = (shard, mode) => {
      if (shard === 1) {
        locks.tryLock = tryLock;
        rig.nowMs += 50;
        // The rig's doors share a buffer, in which the run still lies.
        const bytes = encodeRequest('SET', b, '1', 'PX', '100');
        other.session.onBytes(bytes, 0, bytes.length);
      }
      return tryLock.call(locks, shard, mode);
    };
    expect(send(`GET ${a}`, `PTTL ${b}`).received).toBe('$-1\r\n:100\r\n');
  });

  it('does not read an entry that was fetched ahead, and that another door has removed since', () => {
    const { rig, send, a, b } = open({ doorCount: 2 });
    const { locks } = rig.control;
    const other = rig.connect('tcp', 1);
    send(`SET ${b} old`);
    const { tryLock } = locks;
    locks.tryLock = (shard, mode) => {
      locks.tryLock = tryLock;
      const bytes = encodeRequest('SET', b, 'a longer value, which needs another entry');
      other.session.onBytes(bytes, 0, bytes.length);
      return tryLock.call(locks, shard, mode);
    };
    expect(send(`GET ${a}`, `STRLEN ${b}`).received).toBe('$-1\r\n:41\r\n');
  });

  it.each(['in a run', 'alone'])('does not read an entry that an earlier attempt has found: %s', (way) => {
    const { rig, send, a } = open({ doorCount: 2 });
    const { locks, sequence } = rig.control;
    const other = rig.connect('tcp', 1);
    send(`RPUSH ${a} mine`);
    // The read has weighed its list when it finds a batch on its way.
    using _isIdle = vi.spyOn(sequence, 'isIdle').mockReturnValueOnce(false);
    using _sharePlace = vi.spyOn(sequence, 'sharePlaceIfIdle').mockImplementationOnce(() => {
      const { tryLock } = locks;
      locks.tryLock = (shard, mode) => {
        locks.tryLock = tryLock;
        const lines = ['FLUSHDB', 'SELECT 1', `RPUSH ${rig.keyOf(0, 1)} other`];
        const bytes = Buffer.from(lines.map((line) => `${line}\r\n`).join(''));
        other.session.onBytes(bytes, 0, bytes.length);
        return tryLock.call(locks, shard, mode);
      };
      return false;
    });
    // The quotes make it an inline command.
    expect(send(way === 'alone' ? `LRANGE "${a}" 0 -1` : `LRANGE ${a} 0 -1`).received).toBe('*0\r\n');
  });

  it('takes an exclusive lock for a read whose slot statistics have been switched on meanwhile', () => {
    const { rig, send, a } = open();
    const { locks, settings } = rig.control;
    const { tryLock } = locks;
    using spy = vi.spyOn(locks, 'tryLock').mockImplementation((shard, mode) => {
      settings[Setting.slotMetrics] = SlotMetric.cpu;
      return tryLock.call(locks, shard, mode);
    });
    expect([send(`GET ${a}`).received, spy.mock.lastCall]).toEqual(['$-1\r\n', [0, LockMode.exclusive]]);
  });

  it('stops at a shard with slow work, and goes on in order behind it', async () => {
    const { rig, send, a, b } = open();
    rig.node.workers[1]!.runner.acquire(1);
    const client = send(`INCR ${a}`, `INCR ${b}`, `INCR ${a}`, `MGET ${a} ${b}`, 'PING');
    await rig.settle();
    expect(client.received).toBe(':1\r\n');
    rig.node.workers[1]!.runner.release(1);
    for (let i = 0; i < 3; i++) await rig.drain();
    expect(client.received).toBe(':1\r\n:1\r\n:2\r\n*2\r\n$1\r\n2\r\n$1\r\n1\r\n+PONG\r\n');
  });

  it('serves a waiting client between two commands, and breaks a watch', async () => {
    const { rig, send, a, b, c } = open();
    const [waiter, watcher] = [send(`BLPOP ${b} 0`), send(`WATCH ${c}`)];
    await rig.settle();
    const writer = send(`SET ${a} 1`, `RPUSH ${b} x`, `LLEN ${b}`, `SET ${c} 1`);
    await rig.settle();
    watcher.send('MULTI', 'EXEC');
    await rig.settle();
    expect(writer.received).toBe('+OK\r\n:1\r\n:0\r\n+OK\r\n');
    expect([waiter.received.endsWith('x\r\n'), watcher.received]).toEqual([true, '+OK\r\n+OK\r\n*-1\r\n']);
  });

  it('publishes to any channels under one hold', async () => {
    const { rig, send, told } = open();
    const channels = times(20, (i) => `news${i}`);
    send('PSUBSCRIBE news*');
    await rig.settle();
    using takeTicket = vi.spyOn(rig.control.sequence, 'takeTicket');
    const publisher = send(...channels.map((channel) => `PUBLISH ${channel} x`));
    // The first message of a read is taken up by itself, since it looks for new connections.
    expect(takeTicket).toHaveBeenCalledTimes(2);
    await rig.settle();
    expect([publisher.received, told]).toEqual([':1\r\n'.repeat(20), channels]);
  });

  it("publishes under the lock of the channel's shard, so that replicas get its messages in the same order", () => {
    const { rig, send, b } = open();
    using tryLock = vi.spyOn(rig.control.locks, 'tryLock');
    for (let client = 0; client < 3; client++) send(...times(5, () => `PUBLISH ${b} x`));
    expect(new Set(tryLock.mock.calls.map(([shard]) => shard))).toEqual(new Set([1]));
  });

  it('sends the events of its writes together, whatever their shards', async () => {
    const { rig, send, told, a, b, c } = open();
    rig.control.settings[Setting.eventClasses] = KeyEvent.set.classes;
    send('PSUBSCRIBE *');
    await rig.settle();
    using takeTicket = vi.spyOn(rig.control.sequence, 'takeTicket');
    send(`SET ${c} 1`, `SET ${a} 1`, `SET ${b} 1`, `SET ${c} 2`);
    await rig.settle();
    expect([told, takeTicket.mock.calls.length]).toEqual([[c, a, b, c], 1]);
  });

  it('takes an XREAD, unless that may block', async () => {
    const { rig, send, a } = open();
    using tryLock = vi.spyOn(rig.control.locks, 'tryLock');
    const reader = send(`DEL ${a}`, ...times(5, () => `XREAD STREAMS ${a} 0`));
    expect(tryLock).toHaveBeenCalledOnce();
    reader.send(`DEL ${a}`, `XREAD BLOCK 0 STREAMS ${a} 0`, `XLEN ${a}`);
    await rig.settle();
    send(`XADD ${a} 7-1 field 1`);
    await rig.settle();
    expect(reader.received).toMatch(/^:0\r\n(\*-1\r\n){5}:0\r\n\*1\r\n.*7-1.*:1\r\n$/s);
  });

  it('counts as direct commands', () => {
    const { rig, send, a } = open();
    send(...times(100, () => `GET ${a}`));
    const [stats] = rig.doorStats;
    expect([stats!.get(Counter.directCommands), stats!.get(Counter.queuedCommands)]).toEqual([100, 0]);
  });
});

describe('with an AOF', () => {
  it('the writes of a run are one batch in the files', async () => {
    const { rig, send, sync, logOf, a, b, c } = open({ logged: true });
    const client = send(`SET ${a} 1`, `GET ${c}`, `SET ${b} 2`, `SET ${c} 3`, `SET ${a} 4`);
    await rig.settle();
    const batchesOf = (shard: number) => logOf(shard).filter((line) => /^(#B|#E|SET$)/.test(line));
    expect([0, 1, 2].map(batchesOf)).toEqual([
      ['#B:1:7', 'SET', 'SET', '#E'],
      ['#B:1:7', 'SET', '#E'],
      ['#B:1:7', 'SET', '#E'],
    ]);
    expect(client.received).toBe('');
    await sync();
    expect(client.received).toBe('+OK\r\n$-1\r\n+OK\r\n+OK\r\n+OK\r\n');
  });

  it('the reads before them do not wait for the files', async () => {
    const { rig, send, a, b } = open({ logged: true });
    const client = send(`GET ${a}`, `GET ${b}`, `SET ${a} 1`, `GET ${b}`);
    await rig.settle();
    expect(client.received).toBe('$-1\r\n$-1\r\n');
  });

  it('a write to a later shard of such a batch serves its waiting client, and breaks its watch', async () => {
    const { send, sync, a, b, c } = open({ logged: true });
    const [waiter, watcher] = [send(`BLPOP ${b} 0`), send(`WATCH ${c}`)];
    await sync();
    send(`SET ${a} 1`, `RPUSH ${b} x`, `SET ${c} 1`);
    await sync();
    watcher.send('MULTI', 'EXEC');
    await sync();
    expect([waiter.received.endsWith('x\r\n'), watcher.received]).toEqual([true, '+OK\r\n+OK\r\n*-1\r\n']);
  });
});
