/** Scripts that doors have come to run, and that then turn out long. */
import { expect } from 'vitest';
import { shortCallsMin } from '../../../src/scripting/placement.ts';
import { say } from '../../forward/support.ts';
import { open } from '../../group-clients/support.ts';
import { ask } from '../../group/members.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { until } from '../../support/until.ts';

export const soonBusy = { 'busy-reply-threshold': '20' };
/** Without arguments a script does nothing. `spin` is too long for a door. */
export const head = 'if not ARGV[1] then return end local function spin() for _ = 1, 1e5 do end end ';

export async function isDirect(client: RespClient, call: Word[]): Promise<boolean> {
  const count = async () => /direct_commands:(\d+)/.exec(String(await client.call('INFO', 'shards')))![1];
  const before = await count();
  await client.call(...call);
  return (await count()) !== before;
}

/** Repeats a call until doors run it, and returns it. */
export async function warmUp(client: RespClient, call: Word[]): Promise<Word[]> {
  await until('a door runs the script', async () => {
    await client.pipeline(Array<Word[]>(shortCallsMin).fill(call));
    return await isDirect(client, call);
  });
  return call;
}

export async function shortScript(client: RespClient, body: string, key = 'k'): Promise<Word[]> {
  return await warmUp(client, ['EVALSHA', String(await client.call('SCRIPT', 'LOAD', head + body)), 1, key]);
}

/** Runs a script that only reads and one that has written, each until `meanwhile` has ended. */
export async function expectBusy(server: Server, meanwhile = async (): Promise<void> => {}): Promise<void> {
  const [caller, ...others] = await Promise.all([open(server), open(server), open(server)]);
  const areRefused = async () => {
    await until('the script runs', async () => (await say(others[0], 'GET b'))[0]!.startsWith('-BUSY'));
    await meanwhile();
    for (const other of [...others, await open(server)]) expect((await say(other, 'GET b'))[0]).toMatch(/^-BUSY/);
  };

  const killed = caller.callRaw(...(await shortScript(caller, 'while true do end', 'b')), 'go');
  await areRefused();
  expect(await ask(server, 'SCRIPT', 'KILL')).toBe('OK');
  expect(String(await killed)).toMatch(/killed by user/);

  const writes = `redis.call('INCR', KEYS[1])
    repeat spin() until redis.call('INFO', 'clients'):find('maxclients:777')
    return redis.call('INCR', KEYS[1])`;
  const finished = caller.call(...(await shortScript(caller, writes, 'b')), 'go');
  await areRefused();
  expect((await say(others[0], 'SCRIPT KILL'))[0]).toMatch(/^-UNKILLABLE/);
  await ask(server, 'CONFIG', 'SET', 'maxclients', 777);
  expect(await finished).toBe(2);
}
