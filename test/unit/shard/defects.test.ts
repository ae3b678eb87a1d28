/** A command that meets a defect of ours: it is answered where the data is whole, and ends the thread where it may not be. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { InvariantError } from '../../../src/base/assert.ts';
import type { Call } from '../../../src/commands/call/call.ts';
import { noteChange } from '../../../src/commands/log-change.ts';
import { KeyEvent } from '../../../src/effects/key-events.ts';
import { undeclaredKey } from '../../../src/protocol/defect-errors.ts';
import { DoorRig } from '../door/door-rig.ts';
import { ShardRig } from './shard-rig.ts';
import { spyOnHandler } from './spy-on-handler.ts';

const broken = new InvariantError('a list has two ends');
const answer = (command: string): string => `-ERR internal error in '${command}': no data was changed. The server's log tells more\r\n`;

let rig: ShardRig;

beforeEach(() => {
  rig = new ShardRig();
  rig.request(['SET k v']);
  rig.drain();
  rig.take();
});
afterEach(() => { vi.restoreAllMocks(); });

/** Makes a command fail after `before`. */
function breakCommand(name: string, before: (call: Call) => void = () => undefined): void {
  spyOnHandler(name).mockImplementation((call) => {
    before(call);
    throw broken;
  });
}

test('a command that reads is answered with an error in its place, and the next ones are served', () => {
  breakCommand('strlen', (call) => {
    call.reply.arrayDeferred();
    call.reply.integer(1);
  });
  rig.request(['GET k', 'STRLEN k', 'GET k']);
  rig.drain();
  expect(rig.take()[0]!.text).toBe(`$1\r\nv\r\n${answer('strlen')}$1\r\nv\r\n`);
  expect(rig.defects).toEqual([{ kind: 'defect', command: 'strlen', error: broken }]);
});

test('a reply of which a part has left is cut off', () => {
  breakCommand('strlen', (call) => {
    for (let i = 0; i < 100_000; i++) call.reply.integer(i);
  });
  rig.request(['STRLEN k', 'GET k']);
  rig.drain();
  expect(rig.take()).toMatchObject([{ text: expect.stringMatching(/^:0\r\n:1\r\n/), isCut: true }]);
  rig.request(['GET k']);
  rig.drain();
  expect(rig.take()).toMatchObject([{ text: '$1\r\nv\r\n', isCut: false }]);
});

test('a command that writes is answered with an error if it has changed nothing yet', () => {
  breakCommand('append', (call) => {
    call.findForWrite(1);
    call.effects.beginTransaction();
  });
  rig.request(['SET k w', 'APPEND k v', 'GET k', 'SET k x']);
  rig.drain();
  expect(rig.take()[0]!.text).toBe(`+OK\r\n${answer('append')}$1\r\nw\r\n+OK\r\n`);
  expect(rig.defects).toEqual([{ kind: 'defect', command: 'append', error: broken }]);
});

test('a key whose time is over is removed as a whole before a command meets a defect', () => {
  rig.request(['MSETEX 1 k v PXAT 1']);
  breakCommand('strlen', (call) => { call.findForRead(1); });
  rig.request(['STRLEN k', 'EXISTS k']);
  rig.drain();
  expect(rig.take().at(-1)!.text).toBe(`${answer('strlen')}:0\r\n`);
});

test.each<[string, string, (call: Call) => void]>([
  ['has removed a key', 'set', (call) => { call.keyspaceOf(1).remove(0, call.slotOf(1), call.findForWrite(1)); }],
  ['has told of a change', 'append', (call) => { noteChange(call, 1, KeyEvent.append); }],
  ['was removing a key whose time was over', 'get', (call) => {
    vi.spyOn(rig.keyspace, 'remove').mockImplementation(() => { throw broken; });
    call.expire(rig.keyspace, call.slotOf(1), call.findForRead(1));
  }],
  ['reads from memory that is not sound', 'get', () => { vi.spyOn(rig.keyspace.arena, 'check').mockImplementation(() => { throw broken; }); }],
])('a command that %s ends the thread', (_, name, before) => {
  breakCommand(name, before);
  rig.request([`${name.toUpperCase()} k v`]);
  expect(() => rig.drain()).toThrow(broken);
  expect(rig.defects).toEqual([]);
});

test.each(['LINDEX', 'APPEND'])('%s fails alone when it touches a key that it does not declare', async (name) => {
  const door = new DoorRig(2);
  const client = door.connect();
  spyOnHandler(name.toLowerCase()).mockImplementation((call) => {
    call.reply.arrayDeferred();
    call.findForRead(2);
  });
  client.send(`SET ${door.keyOf(0)} v`, `${name} ${door.keyOf(0)} ${door.keyOf(1)}`, `GET ${door.keyOf(0)}`);
  for (let i = 0; i < 2; i++) await door.drain();
  expect(client.received).toBe(`+OK\r\n-${undeclaredKey}\r\n$1\r\nv\r\n`);
});
