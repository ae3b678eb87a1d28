/** Each command of the table gets the primary's answer at a replica and a witness, unless the manual lists it. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { fullNames, Place, placeOf, rows } from '../../src/commands/table/table.ts';
import { isForPrimary } from '../../src/forward/group/places.ts';
import { killMembers, startMembers } from '../group/members.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect } from '../support/start-server.ts';
import { open } from './support.ts';

const manual = readFileSync(new URL('../../docs/group-clients.md', import.meta.url), 'utf8');
const table = /^\| the member answers itself \|.*\n\|[-|]+\n((?:\|.*\n)+)/m.exec(manual)![1]!;
/** The commands of the first column, without the exceptions in brackets. */
const listed = table
  .trim()
  .split('\n')
  .flatMap((line) =>
    line
      .split('|')[1]!
      .replaceAll(/\(.*?\)/g, '')
      .split(','),
  )
  .map((name) => name.trim().toLowerCase());

const ids = [...rows.keys()].filter((id) => placeOf[id] !== Place.container && !('isInternal' in rows[id]!));
const nameOf = (id: number) =>
  fullNames[id] === 'ft.config' ? `ft.config ${rows[id]!.name}` : fullNames[id]!.replace('|', ' ');
const covers = (entry: string, id: number) => `${nameOf(id)} `.startsWith(`${entry} `);
const ownIds = ids.filter((id) => isForPrimary[id] === 0 && !fullNames[id]!.endsWith('.peer'));

afterAll(killMembers);

test('the manual lists exactly the commands that a member answers itself', () => {
  expect(ownIds.filter((id) => !listed.some((entry) => covers(entry, id))).map(nameOf)).toEqual([]);
  expect(listed.filter((entry) => !ownIds.some((id) => covers(entry, id)))).toEqual([]);
});

test('all others are forwarded, and answered as at the primary', async () => {
  const servers = await startMembers({}, { witness: 'yes' });
  const admins = await Promise.all(servers.map((server) => open(server)));
  const counts = [0, 0, 0];
  const differences: unknown[] = [];
  for (const id of ids.filter((each) => isForPrimary[each] === 1)) {
    const words = callOf(id, servers[0]);
    const answers: string[] = [];
    for (const [i, server] of servers.entries()) {
      await admins[0]!.call(...(words[0]!.includes('FT.') ? ['FLUSHALL'] : ['DEL', '1']));
      answers.push((await answerOf(server, words)).replaceAll(/\d{13}/g, 'now'));
      if (i === 0) continue;
      const before = counts[i];
      counts[i] = await forwardedCount(admins[i]!);
      if (counts[i] === before) differences.push([words.join(' '), 'stays at', i]);
    }
    const varies = rows[id]!.tips?.includes('nondeterministic_output') === true;
    const compared = varies ? answers.map((answer) => answer[0]) : answers;
    if (new Set(compared).size > 1) differences.push([words.join(' '), ...answers]);
    if (answers[0]!.startsWith('-ERR wrong number of arguments for'))
      differences.push([words.join(' '), 'is too short']);
  }
  expect(differences).toEqual([]);
  // What is about the process needs no data.
  for (const line of [
    'MODULE LIST',
    'MODULE UNLOAD x',
    'HOTKEYS GET',
    'MEMORY PURGE',
    'MEMORY STATS',
    'LOLWUT',
    'ASKING',
  ]) {
    const answers = await Promise.all(servers.map((server) => answerOf(server, line.split(' '))));
    const compared = answers.map((answer) => (/STATS|LOLWUT/.test(line) ? answer[0] : answer));
    expect([line, ...compared]).toEqual([line, compared[0], compared[0], compared[0]]);
  }
});

/** Returns the shortest call that the row's syntax allows. Whatever it waits for, it does so for a millisecond. */
function callOf(id: number, primary: Server): string[] {
  let { syntax } = rows[id]!.text;
  while (/[[<]/.test(syntax))
    syntax = syntax.replaceAll(/\[[^[\]]*\]/g, '').replaceAll(/<([^<>|[]*)(\|[^<>[]*)?>/g, '$1');
  const timeout = /^(wait|migrate)/.test(fullNames[id]!) ? '1' : '0.001';
  const values: Record<string, string> = { timeout, host: '127.0.0.1', port: String(primary.address.port), path: '$' };
  const words = syntax.split(' ').filter((word) => word !== '' && word !== '...');
  const call = words.map((word) => (/[a-z]/.test(word) ? (values[word] ?? '1') : word));
  while (call.length < Math.abs(rows[id]!.arity)) call.push('1');
  return call;
}

async function answerOf(server: Server, words: readonly string[]): Promise<string> {
  const client = await connect(server);
  try {
    // EXEC is forwarded only with a transaction.
    const commands = words[0] === 'EXEC' ? [['MULTI'], ['GET', '1'], words] : [words];
    const replies = await client.pipelineRaw(commands);
    // The subscription has to be over before PUBLISH and PUBSUB count it.
    if (/^[PS]?SUBSCRIBE$/.test(words[0]!)) await client.pipelineRaw([[words[0]!.replace('SUB', 'UNSUB')]]);
    return String(replies.at(-1));
  } finally {
    client.close();
  }
}

async function forwardedCount(admin: RespClient): Promise<number> {
  return Number(/total_forwarded_commands:(\d+)/.exec(String(await admin.call('INFO', 'requests')))![1]);
}
