/** What libraries send on connecting gets current answers. */
import { expect, test } from 'vitest';
import { isLong } from '../../support/long-run.ts';
import { startTessera } from '../../support/start-server.ts';
import { clientsOf, questions, startAskedGroup } from './questions.ts';

test.runIf(isLong && process.platform === 'linux')(
  "a group's write overtakes the questions of many clients, which all get current answers",
  async () => {
    const group = await startAskedGroup();
    for (const { line, isWatched } of questions) {
      const [, replies] = await group.writeBehind(line, isWatched);
      const expected = line.startsWith('CONFIG') ? /maxmemory/ : /db0:keys=1,/;
      expect(replies.filter((reply) => !expected.test(reply))).toEqual([]);
    }
    expect(String(await group.writer.call('INFO'))).toMatch(/total_watched_keys:1\r[^]*role:master/);
  },
);

test('clients that ask the same at once get answers that are right for each, and all are counted', async () => {
  const server = await startTessera({ shards: 2, config: { 'io-threads': '2' } });
  const [admin, ...clients] = await clientsOf(server, 61);
  await Promise.all(clients.slice(0, 20).map((client) => client.callRaw('HELLO', 3)));
  // Some leave while their question, or the one that they share, is under way.
  for (const leaver of await clientsOf(server, 20)) {
    leaver.write('CONFIG GET hz\r\n');
    leaver.close();
  }
  const replies = await Promise.all(
    clients.map(async (client, i) => {
      const [get, info] = [['CONFIG', 'GET', 'hz'], ['INFO']];
      const all = (await client.pipelineRaw([get, get, info, info, ['SET', `key${i}`, 1], info])).map(String);
      const counts = all
        .slice(2)
        .flatMap((text) => (text === '+OK\r\n' ? [] : Number(/db0:keys=(\d+)/.exec(text)?.[1] ?? 0)));
      return [all[0]![0], all[1] === all[0], all[2]![0], counts[2]! > counts[1]!];
    }),
  );
  expect(replies).toEqual(clients.map((_, i) => (i < 20 ? ['%', true, '=', true] : ['*', true, '$', true])));
  expect(String(await admin!.call('INFO', 'commandstats'))).toContain('cmdstat_info:calls=180,');

  // Nobody gets an answer from before a change that another client has been told of.
  for (let hz = 11; hz < 31; hz++) {
    for (const client of clients.slice(40)) client.write('CONFIG GET hz\r\n');
    await admin!.call('CONFIG', 'SET', 'hz', hz);
    const late = await Promise.all(clients.slice(20, 40).map((client) => client.call('CONFIG', 'GET', 'hz')));
    expect(new Set(late.map(String))).toEqual(new Set([`hz,${hz}`]));
    await Promise.all(clients.slice(40).map((client) => client.readReply()));
  }
});
