/** The node's own clients send while the door executes a command of another client, which must not go on before that has ended. */
import type { Socket } from 'node:net';
import { expect, it, vi } from 'vitest';
import type { DoorCall } from '../../../src/commands/call/door-call.ts';
import type { DoorCommand } from '../../../src/commands/table/command.ts';
import { lookup, rows } from '../../../src/commands/table/table.ts';
import { ReplySink } from '../../../src/server/doors/reply-sink.ts';
import { DoorRig } from './door-rig.ts';

it('replies stay in order when a command has the node execute much of its own', async () => {
  const rig = new DoorRig(1);
  const client = rig.connect();
  const own = rig.door.acceptInternal(new ReplySink(() => undefined) as unknown as Socket);
  const echo = rows[lookup(Buffer.from('echo'), 0, 4)] as DoorCommand;
  const execute = vi.spyOn(echo, 'execute').mockImplementation((call: DoorCall) => {
    rig.door.resume(client.session);
    for (let i = 0; i < 100; i++) own.receive(Buffer.from('GET key\r\n'));
    call.reply.simple('echo');
  });
  client.send('GET number', 'ECHO a', 'INCR number', 'GET number');
  for (let i = 0; i < 4; i++) await rig.drain();
  execute.mockRestore();
  expect(client.received).toBe('$-1\r\n+echo\r\n:1\r\n$1\r\n1\r\n');
});

it("a client's rate limit still holds behind such a command", async () => {
  const rig = new DoorRig(1, { doorsExecute: true });
  rig.door.throttle.rates = { connectionsPerAddress: 0, commandsPerAddress: 0, commandsPerUser: 10, refuses: false };
  const client = rig.connect();
  const own = rig.door.acceptInternal(new ReplySink(() => undefined) as unknown as Socket);
  const echo = rows[lookup(Buffer.from('echo'), 0, 4)] as DoorCommand;
  using _execute = vi.spyOn(echo, 'execute').mockImplementation((call: DoorCall) => {
    own.receive(Buffer.from('PING\r\n'));
    call.reply.simple('echo');
  });
  client.send('ECHO a', ...Array<string>(50).fill('EXISTS key'));
  await rig.drain();
  expect(client.received).toBe(`+echo\r\n${':0\r\n'.repeat(9)}`);
});
