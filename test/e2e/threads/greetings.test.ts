/** What libraries send on connecting is cheap, current, and holds up neither a group's writes nor its lease. */
import { expect, onTestFinished, test } from 'vitest';
import { mainThreadSeconds, processorSeconds } from '../../../src/benchmark/processor-time.ts';
import { claimPort } from '../../support/free-port.ts';
import { isLong } from '../../support/long-run.ts';
import { hasReference } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startReference, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const isLinux = process.platform === 'linux';

/** Returns the primary of two copies and a witness. Its timeout is long enough for a busy host. */
async function startGroup(): Promise<Server> {
  const ports = [await claimPort(), await claimPort(), await claimPort()];
  const config = { group: ports.map((port) => `127.0.0.1:${port}`).join(' '), 'group-timeout': '4000' };
  const members = await Promise.all(
    ports.map((port, i) => startTessera({ port, shards: 2, config: { ...config, witness: i === 2 ? 'yes' : 'no' } })),
  );
  onTestFinished(async () => void (await Promise.all(members.map((member) => member.kill()))));
  const [client] = await clientsOf(members[0]!, 1);
  const [, port] = await until('the group is in sync', async () =>
    /group_primary:\S+:(\d+)[^]*group_in_sync_members:2/.exec(String(await client!.call('INFO', 'group'))),
  );
  return members[ports.indexOf(Number(port))]!;
}

async function clientsOf(server: Server, count: number): Promise<RespClient[]> {
  const clients: RespClient[] = [];
  onTestFinished(() => clients.forEach((client) => client.close()));
  while (clients.length < count) clients.push(await connect(server));
  await Promise.all(clients.map((client) => client.call('PING')));
  return clients;
}

// The main thread answers questions while a replica waits for a core, so this needs the long run's quiet host.
test.runIf(isLong && isLinux)(
  "a group's write overtakes the questions of many clients, which all get current answers",
  async () => {
    const primary = await startGroup();
    const [writer, watcher, ...clients] = await clientsOf(primary, 1500);
    await writer!.call('SET', 'first', 1);
    // Equal questions share an answer, which a word that differs prevents. With a watch, INFO has to ask the doors.
    for (const [step, line] of ['INFO', 'CONFIG GET *e* #', 'INFO default #', 'INFO default #'].entries()) {
      if (step === 3) await watcher!.call('WATCH', 'other');
      const fromSeconds = mainThreadSeconds(primary.pid);
      for (const [i, client] of clients.entries()) client.write(`${line.replace('#', `${i}`)}\r\n`);
      expect(await writer!.call('SET', 'first', 2)).toBe('OK');
      const writeSeconds = mainThreadSeconds(primary.pid) - fromSeconds;
      const replies = await Promise.all(clients.map(async (client) => String(await client.readReply())));
      // The write comes behind most of the questions.
      expect(writeSeconds).toBeLessThan(0.05 + (mainThreadSeconds(primary.pid) - fromSeconds) / 2);
      const expected = line.startsWith('CONFIG') ? /maxmemory/ : /db0:keys=1,/;
      expect(replies.filter((reply) => !expected.test(reply))).toEqual([]);
    }
    expect(String(await writer!.call('INFO'))).toMatch(/total_watched_keys:1\r[^]*role:master/);
  },
);

test.runIf(isLong && isLinux && hasReference())("greetings take at most five times Redis's CPU time", async () => {
  const config = { 'cluster-enabled': 'yes', 'cluster-announce-ip': '127.0.0.1' };
  // Greetings do not end a rehearsal, whose CPU time would count as theirs.
  const threads = { 'io-threads': '16', 'io-threads-always-active': 'no', rehearsal: 'no' };
  const ours = await startTessera({ shards: 16, asOperatorsDo: true, config: { ...config, ...threads } });
  const servers = [ours, await startReference({ config })];
  const clients = await Promise.all(servers.map((server) => clientsOf(server, 20)));
  for (const [client] of clients) await client!.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
  const lines =
    'INFO,CLUSTER SLOTS,CLUSTER SHARDS,CLUSTER NODES,HELLO 2,CLIENT SETINFO lib-name x,COMMAND,CONFIG GET *';
  const costs = lines.split(',').map((line) => ({ line, leastSeconds: [Infinity, Infinity] }));
  // The first rounds include V8's compiling. Commands take turns, so a noisy second costs each of them one round.
  for (let round = 0; round < 64; round++) {
    for (const { line, leastSeconds } of costs) {
      const { pid } = servers[round % 2]!;
      const before = processorSeconds(pid);
      for (let i = 0; i < (line === 'COMMAND' ? 1 : 25); i++) {
        await Promise.all(clients[round % 2]!.map((client) => client.callRaw(...line.split(' '))));
      }
      leastSeconds[round % 2] = Math.min(leastSeconds[round % 2]!, processorSeconds(pid) - before);
    }
  }
  for (const { line, leastSeconds } of costs) expect.soft(leastSeconds[0]! / leastSeconds[1]!, line).toBeLessThan(5);
});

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
