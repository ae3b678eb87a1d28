/** Replies to direct commands that wait behind their client's mark. */
import { describe, expect, it, vi } from 'vitest';
import { Horizon } from '../../../src/channel/sequence.ts';
import { DoorRig } from './door-rig.ts';

function open(options = {}) {
  const rig = new DoorRig(3, { doorsExecute: true, logged: true, ...options });
  const send = (...lines: string[]) => {
    const client = rig.connect();
    client.send(...lines);
    return client;
  };
  const listen = (...lines: string[]) => {
    const client = rig.connect();
    client.session.modes.isRedirectTarget = true;
    client.send(...lines);
    return client;
  };
  const sync = async (...shards: number[]) => {
    await rig.settle();
    for (const log of shards.map((shard) => rig.logs[shard]!)) {
      log.setConsumed(log.written);
      log.setDurable(log.written);
    }
    rig.door.planTurn();
    await rig.drain();
  };
  return { rig, send, listen, sync, a: rig.keyOf(0), b: rig.keyOf(1), c: rig.keyOf(2) };
}

const bulk = (text: string) => `$${text.length}\r\n${text}\r\n`;

it('no direct command opens a batch, whatever its reply waits for', async () => {
  const { rig, send, listen, a, b } = open();
  using opened = vi.spyOn(rig.door.links.batches, 'open');
  rig.control.rounds.turnOn();
  const clients = [
    send(`SET ${a} 1`, `SET ${b} 2`, `MGET ${a} ${b}`),
    send('MULTI', `INCR ${a}`, `INCR ${b}`, 'EXEC'),
    listen(`GET ${a}`, `INCR ${b}`),
  ];
  await rig.settle();
  expect([opened.mock.calls.length, rig.door.links.marks.all.length]).toEqual([0, 3]);
  expect(clients.map(({ received }) => received)).toEqual(['', '', '']);
});

it('replies before the mark leave, and those behind it follow in order, also long ones and errors', async () => {
  const { rig, send, sync, a, b } = open();
  const long = 'x'.repeat(9000);
  send(`SET ${b} ${long}`);
  await sync(1);
  const client = send(`STRLEN ${b}`, `INCR ${a}`, 'GET', `GET ${b}`, `INCR ${a}`);
  await rig.settle();
  expect(client.received).toBe(':9000\r\n');
  const waiting = `:1\r\n-ERR wrong number of arguments for 'get' command\r\n${bulk(long)}:2\r\n`;
  expect(client.session.replies.earlyBytes).toBe(waiting.length);
  await sync(0);
  expect([client.received, rig.door.links.marks.all]).toEqual([`:9000\r\n${waiting}`, []]);
});

it('a client waits only for the files of its own shards', async () => {
  const { send, sync, a, b } = open();
  const clients = [send(`INCR ${a}`), send(`INCR ${b}`)];
  await sync(1);
  expect(clients.map(({ received }) => received)).toEqual(['', ':1\r\n']);
});

it('a later turn executes nothing behind a mark, so a client that keeps writing is answered', async () => {
  const { rig, send, sync, a } = open();
  const client = send(`INCR ${a}`);
  await rig.settle();
  const { head } = rig.logs[0]!;
  client.send(`INCR ${a}`);
  await rig.settle();
  expect(rig.logs[0]!.head).toBe(head);
  await sync(0);
  expect(client.received).toBe(':1\r\n');
  await sync(0);
  expect(client.received).toBe(':1\r\n:2\r\n');
});

it('a write is not queued before the direct write that it follows is saved', async () => {
  const { rig, send, sync, a, b } = open();
  const { runner } = rig.node.workers[1]!;
  runner.acquire(1);
  const client = send(`INCR ${a}`);
  client.send(`INCR ${b}`);
  await rig.settle();
  expect(rig.door.links.batches.queued).toEqual([]);
  runner.release(1);
  await sync(0);
  await sync(1);
  expect(client.received).toBe(':1\r\n:1\r\n');
});

it('a write over several shards holds the horizon until it is saved, also when its client has gone', async () => {
  const { rig, send, sync, a, b } = open();
  send(`MSET ${a} 1 ${b} 1`).disconnect();
  await sync(0);
  expect(rig.control.sequence.horizon(Horizon.saved)).toBe(1);
  await sync(1);
  expect([rig.control.sequence.horizon(Horizon.saved), rig.door.links.marks.all]).toEqual([Infinity, []]);
});

describe('when the disk refuses a write', () => {
  it.each([false, true])('its client is closed, and a reader waits if the files are trusted: %s', async (isTrusted) => {
    const { rig, send, sync, a } = open();
    const [writer, reader] = [send(`SET ${a} 1`), send(`GET ${a}`)];
    await rig.settle();
    rig.logControl.setFilesTrusted(isTrusted);
    rig.logControl.setError(28);
    await sync();
    expect([writer.received, writer.isClosed, reader.received]).toEqual(['', true, isTrusted ? '' : bulk('1')]);
  });
});

it('a listener whose replies are void is closed, and its entries release nothing of the next one', async () => {
  const { rig, listen, sync, a, b } = open({ logged: false });
  const { rounds } = rig.control;
  rounds.turnOn();
  const first = listen(`INCR ${a}`, `INCR ${b}`);
  await rig.settle();
  rounds.voidBefore(rig.control.sequence.lastPlace + 1);
  rounds.release(rounds.close());
  await sync();
  const second = listen(`INCR ${a}`, `INCR ${b}`);
  await rig.settle();
  expect([first.received, first.isClosed, second.received]).toEqual(['', true, '']);
  rounds.release(rounds.close());
  await sync();
  expect(second.received).toBe(':2\r\n:2\r\n');
});
