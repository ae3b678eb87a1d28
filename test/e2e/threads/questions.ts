/** Many clients that ask what libraries ask on connecting. */
import { expect, onTestFinished } from 'vitest';
import { mainThreadSeconds } from '../../../src/benchmark/processor-time.ts';
import { killMembers, startMembers } from '../../group/members.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect } from '../../support/start-server.ts';

/** Equal questions share an answer, which a client's own number for `#` prevents. With a watch, INFO asks the doors. */
export const questions = [
  { line: 'INFO', isWatched: false },
  { line: 'CONFIG GET *e* #', isWatched: false },
  { line: 'INFO default #', isWatched: false },
  { line: 'INFO default #', isWatched: true },
];

/** Starts two copies and a witness, with one key and 1,500 clients at the primary. */
export async function startAskedGroup() {
  onTestFinished(killMembers);
  const [primary] = await startMembers({}, { witness: 'yes' });
  const [writer, watcher, ...clients] = (await clientsOf(primary, 1500)) as [RespClient, RespClient, ...RespClient[]];
  await writer.call('SET', 'first', 1);

  /** Writes behind a question of each client. Returns the main thread's CPU seconds, and the answers. */
  async function writeBehind(line: string, isWatched: boolean) {
    if (isWatched) await watcher.call('WATCH', 'other');
    const fromSeconds = mainThreadSeconds(primary.pid);
    for (const [i, client] of clients.entries()) client.write(`${line.replace('#', `${i}`)}\r\n`);
    expect(await writer.call('SET', 'first', 2)).toBe('OK');
    const untilWritten = mainThreadSeconds(primary.pid) - fromSeconds;
    const replies = await Promise.all(clients.map(async (client) => String(await client.readReply())));
    return [{ untilWritten, untilAnswered: mainThreadSeconds(primary.pid) - fromSeconds }, replies] as const;
  }
  return { writer, writeBehind };
}

export async function clientsOf(server: Server, count: number): Promise<RespClient[]> {
  const clients: RespClient[] = [];
  onTestFinished(() => clients.forEach((client) => client.close()));
  while (clients.length < count) clients.push(await connect(server));
  await Promise.all(clients.map((client) => client.call('PING')));
  return clients;
}
