/** A door that forwards to nodes which the test plays, for the orders of events that real nodes show only by chance. */
import { hash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import type { Logger } from '../../../src/base/logger.ts';
import { Random } from '../../../src/base/random.ts';
import { SlotOwner } from '../../../src/cluster/slot-table.ts';
import { slotInputOf } from '../../../src/door/slot-decision.ts';
import { BlockingCalls } from '../../../src/forward/blocking-calls.ts';
import { ClusterRouter } from '../../../src/forward/cluster-router.ts';
import { Forwarder } from '../../../src/forward/forwarder.ts';
import { Links } from '../../../src/forward/links.ts';
import type { BusLinkHooks } from '../../../src/socket/bus-link.ts';
import { DoorRig } from '../door/door-rig.ts';

/** Key `b` is on the node `low`, and key `a`, of slot 15495, on `high`. */
const routes = [['low', 0], ['high', 8192]].map(([host, start]) => ({
  id: String(host),
  host: String(host), port: 1, address: `${host}:1`, isUp: true, isSelf: false, isPrimary: true, endpoints: [`${host}:1`], ranges: [{ start: Number(start), end: Number(start) + 8191 }],
}));

const bulk = (text: string): string => `$${text.length}\r\n${text}`;

class FakeSocket {
  hooks!: BusLinkHooks;
  isClosed = false;
  isEnded = false;
  #received = '';

  start(hooks: BusLinkHooks): void { this.hooks = hooks; }
  send(bytes: Uint8Array): void { this.#received += Buffer.from(bytes).toString('latin1'); }
  setReading(): void {}
  endSending(): void { this.isEnded = true; }
  close(): void { this.isClosed = true; }

  /** Returns the commands that have come since the last call. */
  take(): string[] {
    const commands = this.#received.split(/\*\d+\r\n/).slice(1).map((text) => text.replaceAll(/\$\d+\r\n/g, '').trim().replaceAll('\r\n', ' '));
    this.#received = '';
    return commands;
  }
}

function forwardingDoor() {
  const rig = new DoorRig(1);
  const { door } = rig;
  const sockets: [string, FakeSocket][] = [];
  const slots = { situations: new Uint8Array(16384).fill(SlotOwner.other), scripts: door.scripts, slotInput: (({ modes }, flags) => slotInputOf(modes, flags, false, SlotOwner.other)) as typeof door.slotInput };
  const time = { nowMs: 0 };
  const timers = new Set<() => void>();
  const after = (ms: number, callback: () => void): (() => void) => {
    // The pauses between redirects take no time.
    if (ms <= 100) queueMicrotask(callback);
    else timers.add(callback);
    return () => timers.delete(callback);
  };
  const blockingCalls = new BlockingCalls({ door, after });
  const links = new Links({
    soon: setImmediate, uptimeMs: () => time.nowMs, holds: blockingCalls.holds, logger: { warning() {} } as unknown as Logger,
    settings: () => ({ login: [], handshakeSecondsMax: 2, idleSecondsMax: 3 }),
    connect: ({ host }, onConnected) => {
      setImmediate(onConnected);
      return sockets[sockets.push([host, new FakeSocket()]) - 1]![1];
    },
  });
  const router = new ClusterRouter({ door: slots, links, events: { holds: () => false }, random: new Random(1) });
  router.follow(routes);
  door.judge.forwarding = new Forwarder({ door, links, blockingCalls, after, uptimeMs: () => time.nowMs }, router);
  const socketOf = (host: string): FakeSocket => sockets.findLast(([name]) => name === host)![1];
  /** Has a node answer, and returns what it was sent before that. */
  const answer = async (host: string, ...replies: string[]): Promise<string[]> => {
    await rig.settle();
    const socket = socketOf(host);
    const commands = socket.take();
    socket.hooks.onBytes(Buffer.from(replies.map((reply) => `${reply}\r\n`).join('')));
    await rig.settle();
    return commands;
  };
  const greet = (host: string) => answer(host, '+OK', '+OK', bulk(host));
  return { rig, time, links, timers, sockets, socketOf, answer, client: rig.connect(), greet };
}

describe('a forwarder', () => {
  it('sends nothing before the handshake is accepted, and then all commands in the strict form', async () => {
    const { client, greet, answer } = forwardingDoor();
    client.send('SET a 1');
    client.sendBytes(Buffer.from('*2\r?$3\r?GET??$1\r\na??'));
    const handshake = ['CLIENT CAPA redirect forwarding', 'CLIENT SETNAME forwarding', 'CLUSTER MYID'];
    expect(await greet('high')).toEqual(handshake);
    expect([await answer('high', '+OK', ':1'), client.received]).toEqual([['SET a 1', 'GET a'], '+OK\r\n:1\r\n']);
  });

  it.each([
    ['has another id', bulk('low'), false],
    ['is in no cluster', '-ERR This instance has cluster support disabled', false],
    ['is loading', '-LOADING Redis is loading the dataset in memory', false],
    ['may not tell its id', '-NOPERM no', true],
  ])('sends commands only to the node that is meant: one that %s', async (_, identity, isBelieved) => {
    const { client, answer, socketOf } = forwardingDoor();
    client.send('SET a 1');
    await answer('high', '+OK', '+OK', identity);
    const refusal = '-CLUSTERDOWN The node at high:1 cannot be reached\r\n';
    expect([socketOf('high').take(), client.received]).toEqual(isBelieved ? [['SET a 1'], ''] : [[], refusal]);
  });

  it('does not send a command again behind a later one for its key', async () => {
    const { client, greet, answer, sockets } = forwardingDoor();
    client.send('SET a 1', 'SET a 2');
    await greet('high');
    await answer('high', '-MOVED 15495 low:1', '+OK');
    expect([client.received, sockets.length]).toEqual(['-TRYAGAIN The slot is moving to another node\r\n+OK\r\n', 1]);
  });

  it('follows redirects one at a time, and never to a stranger', async () => {
    const { client, greet, answer, sockets } = forwardingDoor();
    client.send('INCR a', 'DECR a');
    await greet('high');
    await answer('high', '-ASK 15495 low:1', '-MOVED 15495 stranger:1');
    await greet('low');
    expect([await answer('low', '+OK', ':1'), await answer('high', ':0')]).toEqual([['ASKING', 'INCR a'], ['DECR a']]);
    expect([client.received, sockets.map(([host]) => host)]).toEqual([':1\r\n:0\r\n', ['high', 'low']]);
  });

  it.each(['confirms', 'stays silent'])('sends a node nothing more while a client that has gone may be blocked there, until it %s', async (outcome) => {
    const { rig, client, timers, greet, answer, socketOf } = forwardingDoor();
    const worker = rig.connect();
    client.send('INCR a');
    await greet('high');
    await answer('high', ':1');
    const shared = socketOf('high');
    worker.send('BLPOP a 0');
    await answer('high', '+OK', '+OK', ':7', bulk('high'));
    const blocked = socketOf('high');
    rig.door.closeNow(rig.door.sessions.clients().at(-1)!);
    await rig.settle();
    client.send('RPUSH a job');
    await rig.settle();
    expect([blocked.take(), blocked.isEnded, blocked.isClosed, shared.take()]).toEqual([['BLPOP a 0'], true, false, []]);
    if (outcome === 'confirms') blocked.hooks.onEnd();
    else for (const timer of timers) timer();
    await rig.settle();
    expect([blocked.isClosed, shared.take(), timers.size, rig.door.sessions.departures.count]).toEqual([true, ['RPUSH a job'], 0, 0]);
  });

  it('lets no read wait behind the write of another client, and no write behind one that has stalled', async () => {
    const { rig, time, client, greet, answer } = forwardingDoor();
    const [reader, writer] = [rig.connect(), rig.connect()];
    client.send('SET a 1');
    await greet('high');
    reader.send('GET a');
    await greet('high');
    expect([await answer('high', ':0'), reader.received]).toEqual([['GET a'], ':0\r\n']);
    time.nowMs += 1000;
    writer.send('INCR a');
    await greet('high');
    expect([await answer('high', ':1'), writer.received, client.received]).toEqual([['INCR a'], ':1\r\n', '']);
  });

  it('gives a node the text of a script once, and again after it has forgotten it or a slot has moved', async () => {
    const { client, greet, answer } = forwardingDoor();
    const call = `EVALSHA ${hash('sha1', 'return(1)')} 1 a`;
    client.send('EVAL return(1) 1 b', call, call);
    await greet('low');
    await answer('low', ':1');
    await greet('high');
    expect(await answer('high', ':1', '-NOSCRIPT No matching script')).toEqual(['eval return(1) 1 a', call]);
    client.send(call, call);
    expect(await answer('high', ':1', '-MOVED 15495 low:1')).toEqual(['eval return(1) 1 a', call]);
    expect(await answer('low', ':1')).toEqual(['eval return(1) 1 a']);
  });

  it('gives up on a slot that goes on moving', async () => {
    const { client, greet, answer } = forwardingDoor();
    client.send('GET a');
    await greet('high');
    for (let i = 0; i < 100 && client.received === ''; i++) await answer('high', '-MOVED 15495 high:1');
    expect(client.received).toMatch(/^-TRYAGAIN/);
  });

  it('answers reads whose link is lost with an error, in their place', async () => {
    const { rig, client, greet, answer, socketOf } = forwardingDoor();
    client.send('GET a', 'GET b');
    for (const host of ['high', 'low']) await greet(host);
    await answer('low', ':2');
    socketOf('high').hooks.onEnd();
    await rig.settle();
    expect([client.received, client.isClosed]).toEqual(['-TRYAGAIN The connection to the node at high:1 was lost\r\n:2\r\n', false]);
  });

  it('closes links that do not answer the handshake, and idle ones, but none that waits for a reply', async () => {
    const { rig, client, links, greet, answer, socketOf } = forwardingDoor();
    const pass = (seconds: number): void => { for (let i = 0; i < seconds; i++) links.everySecond(); };
    client.send('SET a 1', 'SET b 1');
    pass(3);
    await greet('low');
    pass(10);
    await answer('low', '+OK');
    expect([client.received, socketOf('low').isClosed]).toEqual(['-CLUSTERDOWN The node at high:1 cannot be reached\r\n+OK\r\n', false]);
    pass(4);
    await rig.settle();
    expect(socketOf('low').isClosed).toBe(true);
  });

  it('refuses commands while too many of clients that are gone wait for a node', async () => {
    const { rig, client, socketOf } = forwardingDoor();
    const value = 'x'.repeat(1024 * 1024);
    const command = Buffer.from(`*3\r\n$3\r\nSET\r\n$1\r\na\r\n$${value.length}\r\n${value}\r\n`);
    for (let i = 0; i < 64; i++) {
      const gone = rig.connect();
      gone.sendBytes(command);
      gone.disconnect();
    }
    await rig.settle();
    client.send('GET a');
    await rig.settle();
    expect(client.received).toMatch(/^-TRYAGAIN Too many/);
    socketOf('high').hooks.onEnd();
    client.send('GET a');
    await rig.settle();
    expect(socketOf('high').take()[0]).toBe('CLIENT CAPA redirect forwarding');
    expect(socketOf('high').isClosed).toBe(false);
  });
});
