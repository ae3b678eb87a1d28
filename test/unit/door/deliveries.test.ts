/** The way of replies from the parts of a batch to their clients: large ones, parts that are late, BUSY, and clients that leave. */
import { describe, expect, it } from 'vitest';
import { Interest } from '../../../src/channel/audience.ts';
import { Setting } from '../../../src/channel/control.ts';
import { ScriptKind } from '../../../src/channel/script-store.ts';
import { KeyEvent } from '../../../src/effects/key-events.ts';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { replyRingBytes } from '../shard/rig-node.ts';
import { DoorRig, type DoorRigOptions, type RigClient } from './door-rig.ts';

function open(options: DoorRigOptions = {}): { rig: DoorRig; a: string; b: string } {
  const rig = new DoorRig(2, options);
  return { rig, a: rig.keyOf(0), b: rig.keyOf(1) };
}

/** Has a new client send a pipeline. */
function send(rig: DoorRig, ...lines: string[]): RigClient {
  const client = rig.connect();
  client.send(...lines);
  return client;
}

async function finish(rig: DoorRig): Promise<void> {
  for (let i = 0; i < 4; i++) await rig.drain();
}

const largeBytes = 3 * replyRingBytes;
const largeReply = `$${largeBytes}\r\n${'\0'.repeat(largeBytes - 1)}x\r\n`;
/** Returns what a client has received, with a word for each large reply. */
const short = ({ received }: RigClient): string => received.split(largeReply).join('(large)').slice(0, 200);

describe.each([['workers', false], ['the door', true]])('replies that are larger than a ring, made by %s,', (_, doorsExecute) => {
  it('come whole and in order, between those of other shards and other clients', async () => {
    const { rig, a, b } = open({ doorsExecute });
    send(rig, `SETRANGE ${a} ${largeBytes - 1} x`, `SETRANGE ${b} ${largeBytes - 1} x`);
    await finish(rig);
    const clients = [send(rig, `GET ${b}`, `EXISTS ${a}`, `GET ${a}`, `EXISTS ${b}`), send(rig, `EXISTS ${a}`, `GET ${a}`), send(rig, `MGET ${a} ${b}`)];
    await finish(rig);
    expect(clients.map(short)).toEqual(['(large):1\r\n(large):1\r\n', ':1\r\n(large)', '*2\r\n(large)(large)']);
  });
});

it('a command that is larger than a record keeps its place in its pipeline', async () => {
  const { rig, a, b } = open();
  const client = rig.connect();
  client.sendBytes(Buffer.concat([['SET', a, '1'], ['APPEND', a, 'x'.repeat(replyRingBytes)], ['MSET', b, 'x'.repeat(replyRingBytes), a, '2'], ['GET', a]].map((words) => encodeRequest(...words))));
  await finish(rig);
  expect(client.received).toBe(`+OK\r\n:${replyRingBytes + 1}\r\n+OK\r\n$1\r\n2\r\n`);
});

describe('a part that is late', () => {
  it('keeps only those clients of its batch waiting that have commands in it, and only from there on', async () => {
    const { rig, a, b } = open();
    const clients = [send(rig, `INCR ${b}`, `INCR ${a}`, `INCR ${b}`), send(rig, `INCR ${b}`)];
    await rig.drain(1);
    expect(clients.map(short)).toEqual([':1\r\n', ':3\r\n']);
    await rig.drain(0);
    expect(clients.map(short)).toEqual([':1\r\n:1\r\n:2\r\n', ':3\r\n']);
  });

  it('keeps no other shard waiting, whose replies are copied and count for their client', async () => {
    const { rig, a, b } = open();
    send(rig, `SETRANGE ${b} ${largeBytes - 1} x`);
    await rig.drain();
    const client = send(rig, `GET ${a}`, `GET ${b}`);
    await rig.drain(1);
    const other = send(rig, `GET ${b}`);
    await rig.drain(1);
    expect([short(client), client.session.replies.earlyBytes, short(other)]).toEqual(['', largeReply.length, '(large)']);
    await rig.drain(0);
    expect([short(client), client.session.replies.earlyBytes]).toEqual(['$-1\r\n(large)', 0]);
  });

  it('on a busy shard has the commands behind it wait in the door, so that no crossed batch holds messages back', async () => {
    const { rig, a, b } = open();
    rig.control.locks.setBusySince(0, rig.nowMs - 1000);
    const client = send(rig, `SET ${a} 1`, `SET ${b} 1`);
    await rig.drain(1);
    const other = send(rig, `GET ${b}`);
    await rig.drain(1);
    expect(other.received).toBe('$-1\r\n');
    await finish(rig);
    expect(client.received).toBe('+OK\r\n+OK\r\n');
  });
});

it('commands behind a script that takes long are answered with BUSY and never executed, and those of other shards are', async () => {
  const { rig, a, b } = open();
  const client = send(rig, `INCR ${b}`, `INCR ${a}`, `INCR ${a}`, `INCR ${b}`);
  await rig.drain(1);
  rig.control.scripts.holdUp(0, ScriptKind.script);
  rig.door.planTurn();
  await rig.settle();
  expect(client.received).toMatch(/^:1\r\n(-BUSY [^\r]+\r\n){2}:2\r\n$/);
  rig.control.scripts.letGo(0);
  const next = send(rig, `GET ${a}`);
  await finish(rig);
  expect([next.received, rig.door.links.batches.queued]).toEqual(['$-1\r\n', []]);
});

it('a client that blocks and is served in one part gets its replies in order, whenever the door looks', async () => {
  const { rig, a } = open();
  rig.control.settings[Setting.eventClasses] = KeyEvent.lpop.classes;
  rig.control.audience.setInterest(Interest.keyEvents, 0, true);
  const client = send(rig, `LLEN ${a}`, `BLPOP ${a} 0`, `LLEN ${a}`);
  send(rig, `RPUSH ${a} x`);
  await rig.settle();
  rig.control.wakeDoor = () => {
    rig.door.deliveries.deliverAll();
    rig.door.planTurn();
  };
  await finish(rig);
  expect(client.received.replaceAll('\r\n', ' ')).toBe(`:0 *2 $${a.length} ${a} $1 x :0 `);
});

it.each(['PING', 'NOSUCH', 'CLIENT NOSUCH', 'GET'])('the answer to %s comes behind a message that is on its way to a listening client', async (line) => {
  const { rig, a } = open();
  rig.control.settings[Setting.eventClasses] = KeyEvent.set.classes;
  rig.control.audience.setInterest(Interest.keyEvents, 0, true);
  const listener = send(rig, 'CLIENT REPLY ON');
  listener.session.modes.isRedirectTarget = true;
  rig.onNews = () => rig.door.push(listener.session, Buffer.from('+told\r\n'));
  send(rig, `SET ${a} 1`);
  await rig.settle();
  rig.node.work();
  listener.send(line);
  await finish(rig);
  expect(listener.received).toMatch(/^\+OK\r\n\+told\r\n(\+PONG|-ERR )/);
});

it.each(['PUBLISH channel text', 'CLIENT TRACKING on', 'MONITOR'])('%s in the door comes behind a message that is on its way', async (line) => {
  const { rig, a } = open();
  rig.control.settings[Setting.eventClasses] = KeyEvent.set.classes;
  rig.control.audience.setInterest(Interest.keyEvents, 0, true);
  const order: string[] = [];
  rig.onNews = () => order.push('event');
  rig.door.local.execute = () => order.push('command');
  send(rig, `SET ${a} 1`);
  await rig.settle();
  rig.node.work();
  rig.door.loading = line.startsWith('PUBLISH');
  send(rig, line);
  await finish(rig);
  expect(order).toEqual(['event', 'command']);
});

it.each(['', 'S'])('the stream of a primary goes on behind %sPUBLISH while messages wait for a commit, and these keep their order', async (prefix) => {
  const { rig, a } = open();
  const { rounds, settings, audience } = rig.control;
  const subscriber = send(rig, `${prefix}SUBSCRIBE channel`);
  await finish(rig);
  const confirmation = subscriber.received;
  settings[Setting.eventClasses] = KeyEvent.set.classes;
  audience.setInterest(Interest.keyEvents, 0, true);
  rig.onNews = () => rig.door.push(subscriber.session, Buffer.from('+event\r\n'));
  rounds.turnOn();
  const stream = rig.connect();
  stream.session.who.isInternal = stream.session.who.isPrimary = true;
  // The door publishes by itself only during a load.
  rig.door.loading = true;
  stream.send(`SET ${a} 1`, `${prefix}PUBLISH channel text`, 'PING');
  await finish(rig);
  expect([stream.received, subscriber.received]).toEqual(['+OK\r\n:1\r\n+PONG\r\n', confirmation]);
  rounds.release(rounds.close());
  rig.door.planTurn();
  await finish(rig);
  expect(subscriber.received).toMatch(/\+event\r\n.*\r\ntext\r\n$/s);
});

describe.each([
  'SUBSCRIBE a', 'UNSUBSCRIBE a', 'PSUBSCRIBE a', 'SSUBSCRIBE a', 'RESET', 'MONITOR', 'CLIENT TRACKING on',
])('%s comes behind the messages of a pipeline that is half executed', (line) => {
  it.each([[0, 0], [0, 1], [1, 0], [1, 1]])('in door %i, if shard %i is first', async (door, shard) => {
    const { rig, a, b } = open({ doorCount: 2 });
    rig.control.settings[Setting.eventClasses] = KeyEvent.del.classes;
    rig.control.audience.setInterest(Interest.keyEvents, door, true);
    const order: string[] = [];
    rig.onNews = () => order.push('event');
    rig.doors[door]!.local.execute = () => order.push('command');
    send(rig, `SET ${a} 1`, `DEL ${a}`, `SET ${b} 1`);
    await rig.drain(shard);
    const listener = rig.connect('tcp', door);
    listener.session.modes.isRedirectTarget = true;
    listener.send(line);
    await finish(rig);
    expect(order).toEqual(['event', 'command']);
  });
});

/** Shard 0 holds up the subscriber, and shard 2 has executed its part of a later pipeline. */
async function beginToSubscribe(command: (key: string) => string) {
  const rig = new DoorRig(3, { doorCount: 2 });
  const keys = [rig.keyOf(1), rig.keyOf(2), rig.keyOf(1, 1)];
  const heard: string[] = [];
  rig.control.settings[Setting.eventClasses] = KeyEvent.set.classes;
  rig.onNews = (news) => { while (news.next()) heard.push(Buffer.from(news.first()).toString()); };
  send(rig, `GET ${rig.keyOf(0)}`, `GET ${keys[1]}`);
  await rig.settle();
  const subscriber = rig.connect('tcp', 1);
  subscriber.send('PSUBSCRIBE *');
  send(rig, ...keys.map(command));
  await rig.drain(2);
  return { rig, keys, heard, subscriber };
}

describe('while PSUBSCRIBE waits for earlier messages', () => {
  it.each(['SET', 'PUBLISH'])('its door misses no %s of a later pipeline', async (name) => {
    const { rig, keys, heard, subscriber } = await beginToSubscribe((key) => `${name} ${key} 1`);
    await rig.drain(0);
    expect(subscriber.received).toContain('psubscribe');
    await finish(rig);
    expect(heard).toEqual(keys);
    expect(rig.control.audience.doorsWith(Interest.messages)).toBe(0);
  });

  it('its door wants all messages, but no longer once the command is paused', async () => {
    const { rig } = await beginToSubscribe((key) => `GET ${key}`);
    const doors = () => [Interest.messages, Interest.keyEvents].map((interest) => rig.control.audience.doorsWith(interest));
    expect(doors()).toEqual([2, 2]);
    rig.doors[1]!.pause.begin('failover', Infinity, true);
    await finish(rig);
    expect(doors()).toEqual([0, 0]);
  });
});

describe.each([
  ['a pipeline over two shards', (a: string, b: string) => [`GET ${a}`, `GET ${b}`, 'PING', `GET ${a}`]],
  ['a command over two shards', (a: string, b: string) => [`MGET ${a} ${b}`]],
  ['watches', (a: string, b: string) => [`WATCH ${a} ${b}`, 'MULTI', `GET ${a}`]],
  ['a blocking pop', (a: string) => [`BLPOP ${a} 0`]],
  ['a blocking pop behind a command of another shard', (a: string, b: string) => [`GET ${b}`, `BLPOP ${a} 0`, `GET ${b}`]],
  ['a blocking pop over two shards', (a: string, b: string) => [`BLPOP ${b} ${a} 0`]],
  ['a blocking move between two shards', (a: string, b: string) => [`BLMOVE ${a} ${b} LEFT LEFT 0`]],
])('a client with %s', (_, lines) => {
  it.each<[when: string, shards: readonly number[] | undefined]>([
    ['while its batch is open', undefined], ['while its batch is queued', []], ['when the first shard has had its turn', [0]], ['when the second has', [1]], ['when both have', [0, 1, 0, 1]],
  ])('that leaves %s takes nothing, and leaves nothing behind', async (_when, shards) => {
    const { rig, a, b } = open();
    const other = rig.connect();
    const client = send(rig, ...lines(a, b));
    if (shards !== undefined) await rig.settle();
    for (const shard of shards ?? []) await rig.drain(shard);
    rig.door.closeNow(client.session);
    other.send(`RPUSH ${a} x`, `LLEN ${a}`);
    await finish(rig);
    const { sessions, links } = rig.door;
    expect([other.received, sessions.count, sessions.departures.count, links.batches.queued.length]).toEqual([':1\r\n:1\r\n', 1, 0, 0]);
    expect(rig.node.keyspaces.map(({ waits, watches }) => waits.count + watches.count)).toEqual([0, 0]);
    expect([rig.connect().session.index, rig.defects]).toEqual([client.session.index, []]);
  });
});
