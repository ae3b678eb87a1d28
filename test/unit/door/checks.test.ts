/** The words by which direct commands skip checks are never outdated. */
import { expect, it, vi } from 'vitest';
import { Setting } from '../../../src/channel/control.ts';
import { DoorRig } from './door-rig.ts';

function open(readsTogether = true) {
  const rig = new DoorRig(1, { doorsExecute: true, readsTogether });
  return { rig, one: rig.connect(), other: rig.connect() };
}

it.each([
  [true, 1],
  [false, 3],
])('reads share their arrival only if one system call has brought them: %s', (readsTogether, count) => {
  const { rig, one, other } = open(readsTogether);
  const noteArrival = vi.spyOn(rig.door.services, 'noteArrival');
  one.send('GET a');
  other.send('MULTI', 'SET a 1', 'EXEC');
  one.send('MGET a b');
  expect(noteArrival).toHaveBeenCalledTimes(count);
});

it.each([
  [['GET a'], 0],
  [['SET a 1', 'MGET a b'], 0],
  [['MULTI', 'INCR a', 'EXEC'], 0],
  [['WATCH a'], 0],
  [['BLPOP b 0'], 1],
  [['CLIENT SETNAME x'], 1],
])('%j leaves %i ends of turns to do', async (lines, count) => {
  let turnCount = 0;
  const schedule = () => (_: number, turn: () => void) => void (turnCount++, setImmediate(turn));
  const rig = new DoorRig(1, { doorsExecute: true, readsTogether: true, schedule });
  rig.control.settings[Setting.activeExpire] = 1;
  const client = rig.connect();
  client.send('SET a 0');
  await rig.settle();
  turnCount = 0;
  rig.door.timer.countdown = Infinity;
  client.send(...lines);
  expect(turnCount).toBe(count);
});

it('a pause holds the rest of its pipeline, and the next client of the same system call', async () => {
  const { rig, one, other } = open();
  one.send('SET a 1');
  other.send('GET a', 'CLIENT PAUSE 1000 WRITE', 'SET a 2');
  one.send('GET a', 'SET a 3');
  await rig.drain();
  expect([one.received, other.received]).toEqual(['+OK\r\n$1\r\n1\r\n', '$1\r\n1\r\n+OK\r\n']);
});

it("a client's new database and mode hold for its next read, and not for another client's", async () => {
  const { rig, one, other } = open();
  for (const line of ['SET a 1', 'SELECT 1', 'EXISTS a', 'CLIENT REPLY SKIP', 'EXISTS a', 'SELECT 0', 'EXISTS a']) {
    one.send(line);
    other.send('EXISTS a');
  }
  await rig.settle();
  expect([one.received, other.received]).toEqual(['+OK\r\n+OK\r\n:0\r\n+OK\r\n:1\r\n', ':1\r\n'.repeat(7)]);
});

it('a read goes to a worker once its value has become large', async () => {
  const { rig, one, other } = open();
  one.send('GET a');
  other.send('SETRANGE a 40000000 x');
  await rig.drain();
  one.send('GET a');
  await rig.settle();
  expect([one.received.length, one.session.replies.batch !== undefined]).toEqual(['$-1\r\n'.length, true]);
});
