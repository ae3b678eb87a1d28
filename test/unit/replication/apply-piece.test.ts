/** A replica's main thread executes a small piece of the stream under one hold. */
import { expect, it, vi } from 'vitest';
import { Counter } from '../../../src/channel/shard-stats.ts';
import { fullNames } from '../../../src/commands/table/table.ts';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { ReceivedStream } from '../../../src/replication/received-stream.ts';
import { ReplayClient } from '../../../src/server/cluster/slot-migration/replay-client.ts';
import { applyPiece } from '../../../src/server/replication/apply-piece.ts';
import { StreamRouter } from '../../../src/server/replication/stream-router.ts';
import { DoorRig } from '../door/door-rig.ts';

function open(logged = false) {
  const rig = new DoorRig(3, { doorsExecute: true, logged });
  const stats = rig.doorStats[0]!;
  Object.assign(rig.door.services.node, { stats });
  const errors: string[] = [];
  const address = { remoteAddress: '127.0.0.1', remotePort: 1, localAddress: '127.0.0.1', localPort: 2 };
  const client = new ReplayClient(rig.door, ({ message }) => errors.push(message), address);
  const stream = new ReceivedStream({ router: new StreamRouter(3, 0) });
  const apply = (...lines: string[]) => {
    stream.push(Buffer.concat(lines.map((line) => encodeRequest(...line.split(' ')))));
    return applyPiece({ pool: { control: rig.control }, stats } as never, client, stream.next()!);
  };
  const ask = async (...lines: string[]) => {
    const reader = rig.connect();
    reader.send(...lines);
    await rig.drain();
    return reader;
  };
  const logOf = (shard: number) => {
    const { ring, written } = rig.logs[shard]!;
    return Buffer.from(ring.subarray(0, written))
      .toString()
      .replaceAll(/[$*]\d+\r\n/g, '')
      .trim()
      .split('\r\n');
  };
  return { rig, client, errors, apply, ask, logOf, a: rig.keyOf(0), b: rig.keyOf(1) };
}

it('executes commands, transactions and SELECT within the call, without the dispatcher', async () => {
  const { rig, client, apply, ask, a, b } = open();
  using judged = vi.spyOn(rig.door.judge, 'forRun');
  expect(apply(`SET ${a} 1`, 'MULTI', `INCR ${a}`, 'SELECT 2', `RPUSH ${b} x y`, 'EXEC')).toBeUndefined();
  expect(apply(`LPOP ${b}`)).toBeUndefined();
  expect(apply('SELECT 0', `INCR ${a}`)).toBeUndefined();
  expect([client.db, judged.mock.calls.length]).toEqual([0, 0]);
  const { received } = await ask(`GET ${a}`, 'SELECT 2', `LINDEX ${b} 0`, `EXISTS ${a}`);
  expect(received).toBe('$1\r\n3\r\n+OK\r\n$1\r\ny\r\n:0\r\n');
  const all = [...rig.doorStats, ...rig.node.shardStats];
  expect(all.reduce((sum, stats) => sum + stats.get(Counter.replicatedCommands), 0)).toBe(9);
});

it('logs a piece as one batch, and is done only when all its files have it', async () => {
  const { rig, apply, logOf, a, b } = open(true);
  const onSaved = vi.fn<() => void>();
  void apply(`SET ${a} 1`, 'MULTI', `SET ${b} 2`, `DEL ${a}`, 'EXEC')!.then(onSaved);
  expect(logOf(0)).toEqual(['#B:1:3', 'SELECT', '0', 'SET', a, '1', 'DEL', a, '#E']);
  expect(logOf(1)).toEqual(['#B:1:3', 'SELECT', '0', 'SET', b, '2', '#E']);
  for (const log of rig.logs.slice(0, 2)) {
    expect(onSaved).not.toHaveBeenCalled();
    log.setConsumed(log.written);
    log.setDurable(log.written);
    rig.door.planTurn();
    await rig.settle();
  }
  expect(onSaved).toHaveBeenCalledOnce();
});

it('logs a lone command as it is', () => {
  const { apply, logOf, a } = open(true);
  void apply(`SET ${a} 1`);
  expect(logOf(0)).toEqual(['SELECT', '0', 'SET', a, '1']);
});

it("shows a piece's last command as that of the primary's client", () => {
  const { rig, apply, a, b } = open();
  void apply(`SET ${a} 1`, `INCR ${b}`);
  expect(fullNames[rig.door.sessions.at(0)!.lastCommand]).toBe('incr');
});

it('reports a command that fails', () => {
  const { apply, errors, a, b } = open();
  void apply(`SET ${a} x`, `INCR ${a}`, `SET ${b} 1`);
  expect(errors).toEqual(['ERR value is not an integer or out of range']);
});

it('executes a piece once, in its databases, if one of its shards is busy', async () => {
  const { rig, client, apply, ask, a, b } = open();
  const { runner } = rig.node.workers[1]!;
  runner.acquire(1);
  const applied = apply(`INCR ${a}`, 'SELECT 1', `INCR ${b}`);
  runner.release(1);
  await rig.drain();
  await applied;
  const { received } = await ask(`GET ${a}`, 'SELECT 1', `GET ${b}`);
  expect([received, client.db]).toEqual(['$1\r\n1\r\n+OK\r\n$1\r\n1\r\n', 1]);
});

it('shows a blocked reader an entry that the same piece deletes', async () => {
  const { rig, apply, ask, a } = open();
  const reader = await ask(`XREAD BLOCK 0 STREAMS ${a} 0`);
  await apply(`XADD ${a} 1-1 field value`, `DEL ${a}`);
  await rig.drain();
  expect(reader.received).toContain('1-1');
});
