/** Defects of ours that the door meets while it serves a client: they end the client, and nobody else. */
import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { assert } from '../../../src/base/assert.ts';
import type { DoorCommand } from '../../../src/commands/table/command.ts';
import { lookup, lookupSubcommand, rows } from '../../../src/commands/table/table.ts';
import { Agenda } from '../../../src/door/agenda.ts';
import { PartBuilder } from '../../../src/door/shards/part-builder.ts';
import { Transaction } from '../../../src/door/transactions/transaction.ts';
import { DoorRig, type RigClient } from './door-rig.ts';

const fail = (): never => {
  assert(false, 'broken by the test');
  throw new Error('never');
};

/** Has a method fail from its n-th call on. */
function failFrom(n: number, object: object, name: string): void {
  const methods = object as Record<string, (...args: unknown[]) => unknown>;
  const whole = methods[name]!;
  let calls = 0;
  vi.spyOn(methods, name).mockImplementation(function spoilt(this: unknown, ...args) {
    return ++calls < n ? whole.apply(this, args) : fail();
  });
}

/** Has a client send a command of the door whose execution fails. */
async function meetDefect(line: string) {
  const rig = new DoorRig(1);
  Object.assign(rig.values, { 'enable-debug-command': 'yes' });
  const [name, part] = line.split(' ').map((word) => Buffer.from(word));
  const id = lookup(name!, 0, name!.length);
  const row = rows['subcommands' in rows[id]! ? lookupSubcommand(id, part!, 0, part!.length) : id] as DoorCommand;
  const execute = vi.spyOn(row, 'execute').mockImplementation(fail);
  const client = rig.connect();
  client.send(line);
  await rig.settle();
  execute.mockRestore();
  return { rig, client };
}

describe('a defect', () => {
  it('in a request ends its client behind what it was answered before, and nobody else', async () => {
    const rig = new DoorRig(2);
    const [client, other] = [rig.connect(), rig.connect()];
    client.send(`SET ${rig.keyOf(0)} 1`);
    Object.defineProperty(client.session.modes, 'asking', { set: fail });
    client.send(`GET ${rig.keyOf(0)}`, 'PING');
    other.send(`SET ${rig.keyOf(1)} 2`, 'PING');
    for (let i = 0; i < 3; i++) await rig.drain();
    expect(client.received).toBe("+OK\r\n-ERR internal error in 'get': no data was changed. The server's log tells more\r\n");
    expect([client.isClosed, other.isClosed]).toEqual([true, false]);
    expect(other.received).toBe('+OK\r\n+PONG\r\n');
    expect(rig.defects).toEqual(['get']);
  });

  it('in the replies of a client closes it without a word', async () => {
    const rig = new DoorRig(1);
    const [client, other] = [rig.connect(), rig.connect()];
    client.send('GET key');
    other.send('GET key');
    client.session.replies.append = fail;
    await rig.drain();
    expect([client.received, client.isClosed]).toEqual(['', true]);
    expect([other.received, other.isClosed]).toEqual(['$-1\r\n', false]);
    expect(rig.defects).toEqual(['get']);
  });

  it.each([
    ['before its run is opened', 'openRun'],
    ['when it is added to its run', 'add'],
    ['when its run is closed', 'closeRun'],
  ])('in a command on its way to the shards, %s, has nothing of it executed', async (_, method) => {
    const rig = new DoorRig(2);
    const [client, other] = [rig.connect(), rig.connect()];
    const [a, b] = [rig.keyOf(0), rig.keyOf(1)];
    failFrom(1, PartBuilder.prototype, method);
    client.send(`MSET ${a} 2 ${b} 2`, `SET ${b} 3`);
    await rig.settle();
    vi.restoreAllMocks();
    other.send(`SET ${a} 4`, `GET ${b}`, `GET ${a}`);
    for (let i = 0; i < 5; i++) await rig.drain();
    expect(other.received).toBe('+OK\r\n$-1\r\n$1\r\n4\r\n');
    expect([client.isClosed, other.isClosed, rig.defects.length]).toEqual([true, false, 1]);
  });

  it.each<[where: string, spoil: (client: RigClient, rig: DoorRig) => void]>([
    ['that the log is told', (_, { door: { services: { node } } }) => { vi.spyOn(node, 'noteDefect').mockImplementation(fail); }],
    ['in the answer to the first', (_, { door: { local } }) => { failFrom(1, local, 'refuse'); }],
    ['in the wait for earlier replies', (_, { door: { waiting } }) => { failFrom(1, waiting, 'begin'); }],
    ['in what ends the wait for keys', (_, { door: { keyWaits } }) => { failFrom(1, keyWaits, 'leave'); }],
    ['in what ends the wait', (_, { door: { waiting } }) => { failFrom(1, waiting, 'end'); }],
    ['in the farewell', (_, { door: { services } }) => { vi.spyOn(services, 'onDisconnect').mockImplementation(fail); }],
  ])('while another is handled, %s, ends the client alone', async (_, spoil) => {
    const rig = new DoorRig(1);
    const [client, other] = [rig.connect(), rig.connect()];
    Object.defineProperty(client.session.modes, 'asking', { set: fail });
    spoil(client, rig);
    client.send('GET key');
    for (let i = 0; i < 3; i++) await rig.drain();
    vi.restoreAllMocks();
    other.send('SET key 2', 'PING');
    const third = rig.connect();
    third.send('GET key');
    for (let i = 0; i < 3; i++) await rig.drain();
    expect([client.isClosed, other.isClosed]).toEqual([true, false]);
    expect([other.received, third.received]).toEqual(['+OK\r\n+PONG\r\n', '$1\r\n2\r\n']);
  });

  it.each([
    ['ECHO a', 'echo'],
    ['MONITOR', 'monitor'],
    ['CLIENT LIST', 'client|list'],
    ['CLIENT KILL ID 1', 'client|kill'],
    ['CONFIG SET port 1', 'config|set'],
    ['ACL SETUSER a', 'acl|setuser'],
    ['REPLICAOF NO ONE', 'replicaof'],
    ['CLUSTER RESET', 'cluster|reset'],
    ['SAVE', 'save'],
    ['DEBUG LOADAOF', 'debug'],
    ['MIGRATE 127.0.0.1 1 a 0 1', 'migrate'],
  ])('in %s, which the door executes, ends the client alone', async (line, name) => {
    const { rig, client } = await meetDefect(line);
    expect(rig.defects).toEqual([name]);
    expect([client.received, client.isClosed]).toEqual([`-ERR internal error in '${name}': no data was changed. The server's log tells more\r\n`, true]);
  });

  it('in a transaction that has the door to itself is one of its replies, and others go on', async () => {
    const rig = new DoorRig(1);
    const [client, other] = [rig.connect(), rig.connect()];
    const execute = vi.spyOn(rows[lookup(Buffer.from('select'), 0, 6)] as DoorCommand, 'execute').mockImplementation(fail);
    client.send('MULTI', 'SELECT 1', 'SET key 1', 'EXEC');
    for (let i = 0; i < 4; i++) await rig.drain();
    execute.mockRestore();
    other.send('SET key 2');
    await rig.drain();
    expect(client.received).toMatch(/\*2\r\n-ERR internal error in 'select': [^\r]*\r\n\+OK\r\n$/);
    expect(other.received).toBe('+OK\r\n');
    expect(rig.defects).toEqual(['select']);
  });

  // TIME is a step of its own, between those of the keys.
  it.each<[where: string, values: string, spoil: (client: RigClient, rig: DoorRig) => void]>([
    ['the judging of', '$-1 $-1', ({ session: { replies } }) => { failFrom(1, replies, 'append'); }],
    ['the first step of', '$-1 $-1', () => { failFrom(1, Transaction.prototype, 'stepFrom'); }],
    ['the reply to the first step of', '$1 1 $-1', ({ session: { replies } }) => { failFrom(2, replies, 'append'); }],
    ['a step of the door in', '$1 1 $-1', (_, { door: { services } }) => { vi.spyOn(services, 'onDoorCommand').mockImplementation(fail); }],
    ['a step that takes its time in', '$1 1 $-1', (_, { door: { services } }) => {
      vi.spyOn(rows[lookup(Buffer.from('time'), 0, 4)] as DoorCommand, 'execute').mockImplementation(() => delay(5));
      vi.spyOn(services, 'onDoorCommand').mockImplementation(fail);
    }],
    ['the last step of', '$1 1 $-1', () => { failFrom(3, Transaction.prototype, 'stepFrom'); }],
    ['the end of', '$1 1 $1 1', (_, { door: { monitors } }) => { vi.spyOn(monitors, 'noteExec').mockImplementation(fail); }],
  ])('in %s a transaction that has the door to itself ends the client alone, and what was executed stays', async (_, values, spoil) => {
    const rig = new DoorRig(1);
    const [client, other] = [rig.connect(), rig.connect()];
    client.send('MULTI', 'SET a 1', 'TIME', 'SET b 1');
    spoil(client, rig);
    client.send('EXEC');
    other.send('MGET a b');
    const ended = rig.door.alone.ended();
    for (let i = 0; i < 5; i++) await rig.drain();
    await ended;
    await rig.drain();
    vi.restoreAllMocks();
    expect(client.isClosed).toBe(true);
    expect(other.received.replaceAll('\r\n', ' ')).toBe(`*2 ${values} `);
    expect(rig.defects.length).toBe(1);
    expect([rig.door.alone.session, rig.door.sessions.count]).toEqual([undefined, 1]);
    other.send('MULTI', 'SET a 2', 'SELECT 0', 'SET b 2', 'EXEC');
    for (let i = 0; i < 5; i++) await rig.drain();
    expect(other.received).toMatch(/\*3\r\n\+OK\r\n\+OK\r\n\+OK\r\n$/);
  });

  it('when a client leaves before shards have answered it reaches nobody else', async () => {
    const rig = new DoorRig(1);
    const [client, other] = [rig.connect(), rig.connect()];
    client.send('SET key 1');
    vi.spyOn(rig.door.sessions.departures, 'add').mockImplementation(fail);
    client.disconnect();
    for (let i = 0; i < 3; i++) await rig.drain();
    vi.restoreAllMocks();
    other.send('GET key');
    await rig.drain();
    expect([other.received, rig.defects.length]).toEqual(['$1\r\n1\r\n', 1]);
  });

  it('in one of the clients that a pause has held leaves the others to go on', async () => {
    const rig = new DoorRig(1);
    const clients = [rig.connect(), rig.connect(), rig.connect()];
    clients[0]!.send('CLIENT PAUSE 100000 WRITE');
    clients.forEach((client, i) => { client.send(`SET key${i} 1`); });
    await rig.drain();
    vi.spyOn(Agenda.prototype, 'resume').mockImplementationOnce(fail);
    rig.connect().send('CLIENT UNPAUSE');
    for (let i = 0; i < 3; i++) await rig.drain();
    vi.restoreAllMocks();
    expect(clients.map(({ isClosed, received }) => (isClosed ? 'closed' : received))).toEqual(['closed', '+OK\r\n', '+OK\r\n']);
  });

  it('in the attempt to end such a transaction does not keep it from ending', async () => {
    const rig = new DoorRig(1);
    const [client, other] = [rig.connect(), rig.connect()];
    vi.spyOn(Transaction.prototype, 'stepFrom').mockImplementation(() => {
      vi.spyOn(Agenda.prototype, 'resume').mockImplementationOnce(fail);
      return fail();
    });
    client.send('MULTI', 'SET a 1', 'TIME', 'EXEC');
    for (let i = 0; i < 5; i++) await rig.drain();
    vi.restoreAllMocks();
    other.send('GET a');
    for (let i = 0; i < 3; i++) await rig.drain();
    expect([client.isClosed, other.received, rig.defects.length]).toEqual([true, '$-1\r\n', 2]);
  });

  it('at the end of a batch of such a transaction does not keep it from ending', async () => {
    const rig = new DoorRig(1);
    const [client, other] = [rig.connect(), rig.connect()];
    vi.spyOn(client.session.replies, 'leave').mockImplementation(fail);
    client.send('MULTI', 'SET a 1', 'TIME', 'EXEC');
    for (let i = 0; i < 5; i++) await rig.drain();
    other.send('GET a');
    for (let i = 0; i < 3; i++) await rig.drain();
    expect([client.isClosed, other.received, rig.defects.length]).toEqual([true, '$-1\r\n', 1]);
  });

  it('when a client leaves in the middle of such a transaction reaches nobody else', async () => {
    const rig = new DoorRig(1);
    const [client, other] = [rig.connect(), rig.connect()];
    const { promise: mayEnd, resolve: goOn } = Promise.withResolvers<void>();
    vi.spyOn(rows[lookup(Buffer.from('time'), 0, 4)] as DoorCommand, 'execute').mockImplementation(async (call) => {
      await mayEnd;
      call.reply.ok();
    });
    client.send('MULTI', 'SET a 1', 'TIME', 'SET b 1', 'EXEC');
    for (let i = 0; i < 3; i++) await rig.drain();
    expect(rig.door.alone.session).toBe(client.session);
    vi.spyOn(rig.door.sessions, 'noteGone').mockImplementationOnce(fail);
    client.disconnect();
    await rig.drain();
    goOn();
    other.send('MGET a b');
    while (rig.door.alone.session !== undefined) await rig.drain();
    await rig.drain();
    vi.restoreAllMocks();
    expect(other.received.replaceAll('\r\n', ' ')).toBe('*2 $1 1 $1 1 ');
    expect([rig.defects.length, rig.door.sessions.count]).toEqual([1, 1]);
  });
});
