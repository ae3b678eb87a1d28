/** The door with shards that execute when the test says so: order, waiting, CLIENT REPLY, pauses, leaving. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { SlotOpen, SlotOwner } from '../../../src/cluster/slot-table.ts';
import { Wait } from '../../../src/door/clients/wait.ts';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { sized } from '../../support/long-run.ts';
import { DoorRig, type RigClient } from './door-rig.ts';

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;

/** Has six clients write 100 KB each, which fills a lane of the rig. */
function fillRing(rig: DoorRig, key: string): void {
  for (let i = 0; i < 6; i++) rig.connect().sendBytes(encodeRequest('SET', key, 'x'.repeat(100_000)));
}

describe('order', () => {
  it('answers door commands in their place between commands of several shards', async () => {
    const rig = new DoorRig();
    const [here, there] = [rig.keyOf(0), rig.keyOf(1)];
    const client = rig.connect();
    client.send(`SET ${here} 1`, 'ECHO a', `SET ${there} 2`, `GET ${here}`, 'NOSUCH', 'ECHO b', `GET ${there}`, 'PING');
    await rig.drain(1);
    expect(client.received).toBe('');
    for (let i = 0; i < 3; i++) await rig.drain();
    expect(client.received).toBe("+OK\r\n$1\r\na\r\n+OK\r\n$1\r\n1\r\n-ERR unknown command 'NOSUCH'\r\n$1\r\nb\r\n$1\r\n2\r\n+PONG\r\n");
  });

  it('keeps the arguments of a command that waits while other clients are read', async () => {
    const rig = new DoorRig();
    const [client, other] = [rig.connect(), rig.connect()];
    client.send(`GET ${rig.keyOf(0)}`, 'ECHO mine', 'ECHO mine too');
    other.send('ECHO 0123456789012345678901234567890123456789');
    await rig.drain();
    expect(client.received).toBe('$-1\r\n$4\r\nmine\r\n-ERR wrong number of arguments for \'echo\' command\r\n');
  });

  it('takes no more commands from a client whose batch is not answered, and stops reading it', async () => {
    const rig = new DoorRig();
    const client = rig.connect();
    const refusal = "-ERR unknown command 'NOSUCH'\r\n";
    client.send(`GET ${rig.keyOf(0)}`);
    await rig.settle();
    for (let i = 0; i < 40; i++) client.send(...Array.from({ length: 1000 }, () => 'NOSUCH'));
    await rig.settle();
    expect([client.session.connection.input.length, client.session.connection.reading]).toEqual([40_000 * '*1\r\n$6\r\nNOSUCH\r\n'.length, false]);
    for (let i = 0; i < 10; i++) await rig.drain();
    expect(client.session.replies.earlyBytes).toBe(0);
    expect(client.received === `$-1\r\n${refusal.repeat(40_000)}`).toBe(true);
  });
});

describe('a push', () => {
  it('reaches a client at once whose shard is busy, and the replies stay whole', async () => {
    const rig = new DoorRig(2);
    const client = rig.connect();
    client.send(`GET ${rig.keyOf(0)}`, `GET ${rig.keyOf(1)}`);
    await rig.settle();
    rig.door.push(client.session, Buffer.from('>1 '));
    await rig.settle();
    expect(client.received).toBe('>1 ');
    await rig.drain(1);
    rig.door.push(client.session, Buffer.from('>2 '));
    await rig.drain(0);
    expect(client.received).toBe('>1 >2 $-1\r\n$-1\r\n');
  });
});

describe('half commands', () => {
  it('are completed wherever the reads of several clients cut them', async () => {
    const length = fc.oneof(fc.nat(20), fc.nat(30_000));
    const value = fc.tuple(fc.constantFrom('a', '\r', '\n', '$', '*'), length).map(([fill, count]) => fill.repeat(count));
    const sender = fc.record({
      values: fc.array(value, { minLength: 1, maxLength: 12 }),
      readBytes: fc.array(fc.integer({ min: 50, max: 64 * 1024 }), { minLength: 1, maxLength: 5 }),
    });
    await fc.assert(fc.asyncProperty(fc.array(sender, { minLength: 1, maxLength: 3 }), async (senders) => {
      const rig = new DoorRig();
      const clients = senders.map(({ values, readBytes }, index) => ({
        client: rig.connect(),
        bytes: Buffer.concat(values.flatMap((each) => [['SET', `${index}`, each], ['GET', `${index}`], ['ECHO', each]].map((words) => encodeRequest(...words)))),
        answers: values.map((each) => `+OK\r\n${bulk(each)}${bulk(each)}`).join(''),
        readBytes,
        sent: 0,
      }));
      for (let read = 0; clients.some(({ sent, bytes }) => sent < bytes.length); read++) {
        for (const one of clients) {
          const from = one.sent;
          one.sent = Math.min(one.bytes.length, from + one.readBytes[read % one.readBytes.length]!);
          if (one.sent > from) one.client.sendBytes(one.bytes.subarray(from, one.sent));
        }
        if (read % 3 === 0) await rig.drain();
      }
      for (let i = 0; i < 100; i++) await rig.drain();
      expect(clients.every(({ client, answers }) => client.received === answers)).toBe(true);
    }), { numRuns: sized(4, 40) });
  });
});

describe('the window', () => {
  it('lets one command at a time through after a large reply, and more again after small ones', async () => {
    const rig = new DoorRig(1);
    const client = rig.connect();
    for (const line of ['SETRANGE k 700000 x', 'GET k']) {
      client.send(line);
      await rig.drain();
    }
    client.send('STRLEN k', 'STRLEN k', 'STRLEN k');
    await rig.settle();
    expect(client.session.replies.commands).toBe(1);
    for (let i = 0; i < 3; i++) await rig.drain();
    expect(client.received.endsWith(':700001\r\n'.repeat(3))).toBe(true);
    expect(client.session.replies.window).toBeGreaterThan(1);
  });
});

describe('full rings', () => {
  it('keep nobody waiting longer than others who always have more to send', async () => {
    // A lane of the server's size, whose parts take each of these pipelines whole.
    const rig = new DoorRig(1, { laneBytes: 1 << 22 });
    const lines = Array.from({ length: 60 }, () => `SET key ${'x'.repeat(1000)}`);
    // The senders are kept in the order in which they have sent last, which is the order of the answers.
    const senders = new Set(Array.from({ length: 32 }, () => ({ client: rig.connect(), sent: 0 })));
    const answered = ({ client }: { readonly client: RigClient }): number => client.received.length / '+OK\r\n'.length / lines.length;
    for (let turn = 0; turn < sized(14, 25); turn++) {
      const inOrder = [...senders];
      for (const sender of inOrder) {
        if (answered(sender) < sender.sent) continue;
        senders.delete(sender);
        senders.add(sender);
        sender.client.send(...lines);
        sender.sent++;
      }
      await rig.drain();
    }
    const counts = [...senders].map(answered).toSorted((a, b) => a - b);
    expect(counts[0]).toBeGreaterThan(5);
    expect(counts.at(-1)! - counts[0]!).toBeLessThanOrEqual(1);
  });

  it('stop the commands for their shard, and no others', async () => {
    const rig = new DoorRig(2);
    const [full, free] = [rig.keyOf(0), rig.keyOf(1)];
    const [late, other] = [rig.connect(), rig.connect()];
    fillRing(rig, full);
    late.send(`GET ${free}`, `STRLEN ${full}`, `GET ${free}`, 'PING');
    other.send(`SET ${free} 1`, 'PING', `GET ${free}`, 'NOSUCH');
    for (let i = 0; i < 3; i++) await rig.drain(1);
    expect(late.received).toBe('$-1\r\n');
    expect(other.received).toBe("+OK\r\n+PONG\r\n$1\r\n1\r\n-ERR unknown command 'NOSUCH'\r\n");
    for (let i = 0; i < 3; i++) await rig.drain();
    expect(late.received).toBe('$-1\r\n:100000\r\n$1\r\n1\r\n+PONG\r\n');
  });

  it('keep nobody waiting once the shard has answered', async () => {
    const rig = new DoorRig(1);
    const waiting = rig.connect();
    fillRing(rig, 'key');
    waiting.send('STRLEN key');
    await rig.settle();
    expect(waiting.session.wait.reason).toBe(Wait.room);
    for (let i = 0; i < 2; i++) await rig.drain();
    expect(waiting.received).toBe(':100000\r\n');
  });

  it('have a command wait as its client sent it, also where its slot moves away', async () => {
    const rig = new DoorRig(1);
    const waiting = rig.connect();
    fillRing(rig, 'key');
    await rig.settle();
    rig.door.situations = new Uint8Array(16384).fill(SlotOwner.me | SlotOpen.migrating);
    waiting.send('STRLEN key');
    await rig.settle();
    expect(waiting.session.wait.reason).toBe(Wait.room);
    for (let i = 0; i < 3; i++) await rig.drain();
    expect(waiting.received).toBe(':100000\r\n');
  });
});

describe('CLIENT REPLY', () => {
  it('OFF silences shards, the door and refusals until ON', async () => {
    const rig = new DoorRig();
    const client = rig.connect();
    const [here, there] = [rig.keyOf(0), rig.keyOf(1)];
    client.send(`SET ${here} 1`, 'CLIENT REPLY OFF', `GET ${here}`, `SET ${there} 2`, 'PING', 'NOSUCH', 'GET', 'CLIENT REPLY FOO', 'CLIENT REPLY SKIP', 'CLIENT REPLY ON', `GET ${there}`);
    for (let i = 0; i < 4; i++) await rig.drain();
    expect(client.received).toBe('+OK\r\n+OK\r\n$1\r\n2\r\n');
  });

  it.each([
    ['a command of a shard', ['SET k 1', 'GET k'], '$1\r\n1\r\n'],
    ['a door command', ['PING', 'ECHO a'], '$1\r\na\r\n'],
    ['a refused command', ['NOSUCH', 'ECHO a'], '$1\r\na\r\n'],
    ['another SKIP, and the one behind it', ['CLIENT REPLY SKIP', 'PING', 'ECHO a'], '$1\r\na\r\n'],
    ['an error of CLIENT REPLY', ['CLIENT REPLY FOO', 'ECHO a'], '$1\r\na\r\n'],
    ['nothing when it is taken back', ['CLIENT REPLY ON', 'ECHO a'], '+OK\r\n$1\r\na\r\n'],
    ['an empty line', ['', 'ECHO a'], '$1\r\na\r\n'],
    ['RESET', ['RESET', 'ECHO a'], '$1\r\na\r\n'],
  ])('SKIP skips %s', async (_, lines, expected) => {
    const rig = new DoorRig();
    const client = rig.connect();
    client.send('CLIENT REPLY SKIP', ...lines);
    for (let i = 0; i < 3; i++) await rig.drain();
    expect(client.received).toBe(expected);
  });

  it('SKIP concerns one of several commands for the same shard', async () => {
    const rig = new DoorRig();
    const client = rig.connect();
    client.send('SET k 1', 'CLIENT REPLY SKIP', 'INCR k', 'INCR k', 'INCR k');
    for (let i = 0; i < 3; i++) await rig.drain();
    expect(client.received).toBe('+OK\r\n:3\r\n:4\r\n');
  });

  it('RESET ends OFF', async () => {
    const rig = new DoorRig();
    const client = rig.connect();
    client.send('CLIENT REPLY OFF', 'PING', 'RESET', 'PING');
    await rig.settle();
    expect(client.received).toBe('+RESET\r\n+PONG\r\n');
  });
});

describe('ASKING', () => {
  it.each([['a command of a shard', 'GET k'], ['a door command', 'PING'], ['a refused command', 'NOSUCH'], ['an empty line', '']])(
    'is over after %s', async (_, line) => {
      const rig = new DoorRig();
      const client = rig.connect();
      client.session.modes.asking = true;
      client.send(line);
      await rig.drain();
      expect(client.session.modes.asking).toBe(false);
    },
  );

  it('lasts while its command waits for the end of a pause', async () => {
    const rig = new DoorRig();
    const client = rig.connect();
    rig.door.pause.begin('client', rig.nowMs + 1000, true);
    client.session.modes.asking = true;
    client.send('GET k');
    await rig.drain();
    expect(client.session.modes.asking).toBe(true);
    rig.door.pause.end('client');
    await rig.drain();
    expect(client.session.modes.asking).toBe(false);
  });
});

describe('pauses', () => {
  it('hold writes back with their arguments, and what follows them', async () => {
    const rig = new DoorRig();
    const [client, other] = [rig.connect(), rig.connect()];
    other.send('CLIENT PAUSE 100000 WRITE');
    client.send('GET k', 'SET k value', 'GET k');
    other.send('ECHO 0123456789012345678901234567890123456789');
    await rig.drain();
    expect(client.received).toBe('$-1\r\n');
    expect(client.session.isIdle).toBe(false);
    other.send('CLIENT UNPAUSE');
    for (let i = 0; i < 2; i++) await rig.drain();
    expect(client.received).toBe('$-1\r\n+OK\r\n$5\r\nvalue\r\n');
  });

  it('hold nothing back that is refused anyway', async () => {
    const rig = new DoorRig();
    const client = rig.connect();
    rig.door.pause.begin('client', rig.nowMs + 1000, true);
    client.send('NOSUCH', 'SET k', 'PING');
    await rig.settle();
    expect(client.received).toBe("-ERR unknown command 'NOSUCH'\r\n-ERR wrong number of arguments for 'set' command\r\n");
    rig.door.pause.end('client');
    await rig.settle();
    expect(client.received).toMatch(/\+PONG\r\n$/);
  });

  it('by others go on when a client ends its own, and last no longer because of it', async () => {
    const rig = new DoorRig();
    const [client, other] = [rig.connect(), rig.connect()];
    rig.door.pause.begin('failover', Infinity, false);
    other.send('CLIENT PAUSE 1000 WRITE', 'CLIENT UNPAUSE');
    client.send('SET k value');
    await rig.drain();
    expect(client.received).toBe('');
    other.send('GET k');
    await rig.drain();
    expect(other.received).toBe('+OK\r\n+OK\r\n$-1\r\n');
    rig.door.pause.end('failover');
    await rig.drain();
    expect(client.received).toBe('+OK\r\n');
  });

  it('do not concern replicas, unless they write', async () => {
    const rig = new DoorRig();
    const replica = rig.connect();
    rig.door.pause.begin('client', Infinity, true);
    replica.session.who.isReplica = true;
    replica.send('PING', 'SET k value');
    await rig.drain();
    expect(replica.received).toBe('+PONG\r\n');
  });

  it('count a held command once', async () => {
    const rig = new DoorRig();
    const client = rig.connect();
    rig.door.pause.begin('client', rig.nowMs + 1000, true);
    client.send('PING');
    await rig.settle();
    rig.door.pause.end('client');
    client.send('GET k', 'NOSUCH');
    await rig.drain();
    expect(client.session.commandCount).toBe(2);
  });
});

describe('leaving', () => {
  it('QUIT is answered behind everything before it, and nothing behind it is executed', async () => {
    const rig = new DoorRig();
    const [client, other] = [rig.connect(), rig.connect()];
    client.send('SET k 1', 'QUIT', 'SET k 2', 'PING');
    await rig.drain();
    expect(client.received).toBe('+OK\r\n+OK\r\n');
    expect(client.isClosed).toBe(true);
    other.send('GET k');
    await rig.drain();
    expect(other.received).toBe('$1\r\n1\r\n');
  });

  it('a client that has stopped sending gets all answers, then it is closed', async () => {
    const rig = new DoorRig();
    const client = rig.connect();
    client.send('SET k 1', 'PING', `GET ${rig.keyOf(1)}`, 'ECHO a', 'GET k', 'GET');
    client.end();
    await rig.settle();
    expect(client.isClosed).toBe(false);
    for (let i = 0; i < 3; i++) await rig.drain();
    expect(client.received).toBe("+OK\r\n+PONG\r\n$-1\r\n$1\r\na\r\n$1\r\n1\r\n-ERR wrong number of arguments for 'get' command\r\n");
    expect(client.isClosed).toBe(true);
  });

  it('a client that has stopped sending in the middle of a command is closed', async () => {
    const rig = new DoorRig();
    const client = rig.connect();
    client.send('*2', '$3', 'GET', '$10', 'abc');
    client.end();
    await rig.settle();
    expect(client.isClosed).toBe(true);
  });

  it('a client that has stopped sending does not wait for the end of a pause', async () => {
    const rig = new DoorRig();
    const [client, other] = [rig.connect(), rig.connect()];
    rig.door.pause.begin('client', rig.nowMs + 1000, false);
    client.send('SET k 1');
    client.end();
    await rig.settle();
    expect(client.isClosed).toBe(true);
    rig.door.pause.end('client');
    other.send('GET k');
    await rig.drain();
    expect(other.received).toBe('$-1\r\n');
  });

  it('a place among the sessions is free again only when the shards have answered', async () => {
    const rig = new DoorRig();
    const client = rig.connect();
    const { index } = client.session;
    client.send(`GET ${rig.keyOf(0)}`, `GET ${rig.keyOf(1)}`);
    await rig.drain(1);
    client.disconnect();
    await rig.settle();
    const next = rig.connect();
    expect(next.session.index).not.toBe(index);
    await rig.drain(0);
    expect(rig.connect().session.index).toBe(index);
    expect(rig.door.sessions.count).toBe(2);
  });

  it('CLIENT KILL closes a client whose commands are under way, and itself only after the reply', async () => {
    const rig = new DoorRig();
    const [client, victim] = [rig.connect(), rig.connect()];
    victim.send('SET k 1', 'ECHO a');
    await rig.settle();
    client.send(`CLIENT KILL ID ${victim.session.id}`, 'CLIENT LIST TYPE normal', `CLIENT KILL ID ${client.session.id} SKIPME no`, 'PING');
    await rig.settle();
    expect(victim.isClosed).toBe(true);
    expect(client.received.split('\r\n')).toEqual([':1', expect.stringMatching(/^\$\d+$/), expect.stringMatching(/^id=\d+ [^\n]*\n$/), ':1', '']);
    expect(client.isClosed).toBe(true);
    await rig.drain();
    expect(victim.received).toBe('');
    const other = rig.connect();
    other.send('GET k');
    await rig.drain();
    expect(other.received).toBe('$1\r\n1\r\n');
  });

  it('a client that speaks HTTP is closed without a word', async () => {
    const rig = new DoorRig();
    const client = rig.connect();
    client.send('PING', 'post / HTTP/1.1', 'SET k 1');
    await rig.settle();
    expect(rig.foreign).toEqual([client.session]);
    expect(client.isClosed).toBe(true);
    expect(client.received).toBe('');
  });
});

describe('authentication', () => {
  it('lets strangers do what needs no password, within narrow limits', async () => {
    const rig = new DoorRig();
    rig.values.requirepass = 'secret';
    const client = rig.connect();
    client.send('PING', 'HELLO', 'AUTH wrong', 'AUTH secret', 'PING');
    await rig.settle();
    expect(client.received.split('\r\n').map((line) => line.split(' ')[0])).toEqual(['-NOAUTH', '-NOAUTH', '-WRONGPASS', '+OK', '+PONG', '']);
    const stranger = rig.connect();
    stranger.send('*11');
    await rig.settle();
    expect(stranger.received).toBe('-ERR Protocol error: unauthenticated multibulk length\r\n');
    expect(stranger.isClosed).toBe(true);
  });

  it('keeps those who are in when a password is set, and lets strangers in when it is taken away', async () => {
    const rig = new DoorRig();
    const early = rig.connect();
    rig.values.requirepass = 'secret';
    const stranger = rig.connect();
    early.send('PING');
    stranger.send('PING');
    await rig.settle();
    rig.values.requirepass = '';
    stranger.send('PING', `*12\r\n$4\r\nMGET\r\n${'$1\r\nk\r\n'.repeat(11)}PING`, 'HELLO');
    await rig.drain();
    expect(early.received).toBe('+PONG\r\n');
    const [first, second, ...rest] = stranger.received.split('\r\n');
    expect([first, second]).toEqual(['-NOAUTH Authentication required.', '+PONG']);
    expect(rest.slice(-3)).toEqual(['+PONG', expect.stringMatching(/^-NOAUTH HELLO must be called/), '']);
  });
});

describe('writes that cannot be saved', () => {
  it('took effect all the same: who waits for an answer is disconnected without one, others go on', async () => {
    const rig = new DoorRig(1, { logged: true });
    const [client, silent] = [rig.connect(), rig.connect()];
    client.send('SET k 1', 'SET k 2');
    silent.send('CLIENT REPLY SKIP', 'SET k 3', 'GET k');
    await rig.drain();
    expect(client.received + silent.received).toBe('');
    rig.logControl.setError(28);
    rig.door.planTurn();
    await rig.settle();
    expect([client.received, client.isClosed]).toEqual(['', true]);
    expect([silent.received, silent.isClosed]).toEqual(['$1\r\n3\r\n', false]);
  });

  it('close the client when a part of the reply is out already', async () => {
    const rig = new DoorRig(1, { logged: true });
    const client = rig.connect();
    client.send('SETRANGE k 3000000 x');
    await rig.drain();
    rig.logs[0]!.setConsumed(rig.logs[0]!.written);
    rig.logs[0]!.setDurable(rig.logs[0]!.written);
    rig.node.onFullReplies = () => rig.door.deliveries.deliverAll();
    client.send('GETDEL k');
    rig.door.planTurn();
    await rig.drain();
    rig.logControl.setError(28);
    rig.door.planTurn();
    await rig.settle();
    expect(client.received.length).toBeGreaterThan(1_000_000);
    expect(client.received.length).toBeLessThan(3_000_000);
    expect(client.isClosed).toBe(true);
  });
});
