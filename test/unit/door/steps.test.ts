/** Transactions, watches and blocking commands are steps of a run, with the results that they have one by one. */
import { expect, it, vi } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { Counter } from '../../../src/channel/shard-stats.ts';
import { fullNames } from '../../../src/commands/table/table.ts';
import { Wait } from '../../../src/door/clients/wait.ts';
import { sized } from '../../support/long-run.ts';
import { seed } from '../base/seed.ts';
import { DoorRig, type RigClient } from './door-rig.ts';

function open(doorsExecute = true) {
  const rig = new DoorRig(3, { doorsExecute });
  const send = (...lines: string[]) => {
    const client = rig.connect();
    client.send(...lines);
    return client;
  };
  return { rig, send, a: rig.keyOf(0), b: rig.keyOf(1), c: rig.keyOf(2) };
}

async function answer(rig: DoorRig, { session }: RigClient) {
  do await rig.drain();
  while (!session.replies.isSettled || session.wait.reason !== Wait.nothing || session.wait.isAlone);
}

/** No blocking command among these has to wait. */
function drawLines(random: Random): string[] {
  const key = () => `key${random.below(6)}`;
  const plain = [
    () => `INCR ${key()}`,
    () => `GET ${key()}`,
    () => `DEL ${key()} ${key()}`,
    () => `MSET ${key()} 1 ${key()} x`,
    () => `SADD ${key()} x`,
  ];
  const command = () => plain[random.below(plain.length)]!();
  const commands = () => Array.from({ length: random.below(4) }, command);
  const list = `list${random.below(3)}`;
  const kinds = [
    () => [command()],
    () => [`WATCH ${key()}`],
    () => [`WATCH ${key()} ${key()}`],
    () => ['MULTI', ...commands(), 'EXEC'],
    () => ['MULTI', ...commands(), 'EXEC'],
    () => ['MULTI', ...commands(), ['GET', 'MULTI', 'BLPOP none 0', 'PING', 'WATCH key0'][random.below(5)]!, 'EXEC'],
    () => [`RPUSH ${list} x`, `BLPOP none ${list} 0`],
    () => [['UNWATCH', 'EXEC', 'DISCARD'][random.below(3)]!],
    () => ['MULTI', ...commands(), 'DISCARD'],
  ];
  return Array.from({ length: 1 + random.below(6) }, () => kinds[random.below(kinds.length)]!()).flat();
}

it('two clients get the replies that workers give command by command', async () => {
  const random = new Random(seed);
  const [direct, queued] = [open(), open(false)];
  const [whole, single] = [direct, queued].map(({ rig }) => [rig.connect(), rig.connect()]);
  for (let round = 0; round < sized(150, 3000); round++) {
    const client = random.below(2);
    const lines = drawLines(random);
    whole![client]!.send(...lines);
    await answer(direct.rig, whole![client]!);
    for (const line of lines) {
      single![client]!.send(line);
      await answer(queued.rig, single![client]!);
    }
    expect([lines, whole![client]!.received]).toEqual([lines, single![client]!.received]);
    expect(whole![client]!.session.watchedKeys).toEqual(single![client]!.session.watchedKeys);
  }
  expect(whole![0]!.received).toContain('*-1\r\n');
});

it('WATCH, a read and a transaction take one lock, and are answered at once', () => {
  const { rig, send, a } = open();
  using tryLock = vi.spyOn(rig.control.locks, 'tryLock');
  const client = send(`WATCH ${a}`, `GET ${a}`, 'MULTI', `DECR ${a}`, 'EXEC');
  expect([client.received, tryLock.mock.calls.length]).toEqual(['+OK\r\n$-1\r\n+OK\r\n+QUEUED\r\n*1\r\n:-1\r\n', 1]);
});

it("the client's own write between WATCH and EXEC aborts the transaction", () => {
  const { send, a, b } = open();
  const client = send(`WATCH ${a}`, `SET ${a} 1`, 'MULTI', `INCR ${b}`, 'EXEC', 'MULTI', `INCR ${b}`, 'EXEC');
  expect(client.received).toBe('+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n*-1\r\n+OK\r\n+QUEUED\r\n*1\r\n:1\r\n');
});

it('each command of a transaction counts as a call, and the whole as one direct command', () => {
  const { rig, send, a, b } = open();
  send('MULTI', `INCR ${a}`, `INCR ${b}`, 'EXEC');
  const callsOf = (name: string) =>
    rig.node.shardStats.reduce((sum, stats) => sum + stats.calls(fullNames.indexOf(name)).calls, 0);
  expect(['multi', 'incr', 'exec'].map(callsOf)).toEqual([1, 2, 1]);
  expect(rig.doorStats[0]!.get(Counter.directCommands)).toBe(1);
});

it('a blocking command that finds nothing ends its run, and the rest follows its reply', async () => {
  const { rig, send, a, b, c } = open();
  const waiter = send(`INCR ${c}`, `BLPOP ${a} ${b} 0`, `INCR ${c}`);
  await rig.settle();
  const pusher = send(`GET ${c}`, 'MULTI', `RPUSH ${b} x`, `LLEN ${b}`, 'EXEC', `LLEN ${b}`);
  await rig.drain();
  expect(pusher.received).toBe('$1\r\n1\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n:1\r\n:0\r\n');
  expect(waiter.received).toBe(`:1\r\n*2\r\n$${b.length}\r\n${b}\r\n$1\r\nx\r\n:2\r\n`);
});

it.each(['INCR KEY', 'MULTI,INCR KEY,EXEC'])('after CLIENT REPLY OFF, %s before a wait is silent', async (lines) => {
  const { rig, send, a } = open();
  const client = send('CLIENT REPLY OFF');
  await rig.drain();
  client.send(...lines.replace('KEY', a).split(','), `BLPOP {${a}}list 0`, 'CLIENT REPLY ON', `GET ${a}`);
  await rig.drain();
  expect([client.session.wait.reason, client.received]).toEqual([Wait.keys, '']);
  send(`RPUSH {${a}}list x`);
  await answer(rig, client);
  expect(client.received).toBe('+OK\r\n$1\r\n1\r\n');
});

it("a blocked client's last command is the one that waits, whatever it has sent behind", () => {
  const { send, a, b } = open();
  expect(send(`BLPOP ${a} 0`, `GET ${b}`).session.lastCommandName).toBe('blpop');
});
