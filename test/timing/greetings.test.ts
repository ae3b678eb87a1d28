/** What libraries send on connecting is cheap, and does not hold up a group's writes. */
import { test } from 'vitest';
import { processorSeconds } from '../../src/benchmark/processor-time.ts';
import { clientsOf, questions, startAskedGroup } from '../e2e/threads/questions.ts';
import { hasReference } from '../support/redis-binary.ts';
import { startReference, startTessera } from '../support/start-server.ts';
import { expectBelow, medianOf, mediansOf } from './medians.ts';

const isLinux = process.platform === 'linux';

test.runIf(isLinux)("a group's write waits for less than half of the questions that came before it", async () => {
  const group = await startAskedGroup();
  for (const { line, isWatched } of questions) {
    const rounds = await Array.fromAsync({ length: 5 }, async () => (await group.writeBehind(line, isWatched))[0]);
    const measured = medianOf(rounds.map(({ untilWritten }) => untilWritten));
    const control = medianOf(rounds.map(({ untilAnswered }) => untilAnswered));
    expectBelow({ measured, control }, 0.05 + control / 2, line);
  }
});

test.runIf(isLinux && hasReference())("greetings take at most five times Redis's CPU time", async () => {
  const config = { 'cluster-enabled': 'yes', 'cluster-announce-ip': '127.0.0.1' };
  const threads = { 'io-threads': '16', 'io-threads-always-active': 'no', rehearsal: 'no' };
  const ours = await startTessera({ shards: 16, asOperatorsDo: true, config: { ...config, ...threads } });
  const servers = [ours, await startReference({ config })];
  const clients = await Promise.all(servers.map((server) => clientsOf(server, 20)));
  for (const [client] of clients) await client!.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
  const lines =
    'INFO,CLUSTER SLOTS,CLUSTER SHARDS,CLUSTER NODES,HELLO 2,CLIENT SETINFO lib-name x,COMMAND,CONFIG GET *';
  const secondsAt = (index: number, line: string) => async () => {
    const { pid } = servers[index]!;
    const before = processorSeconds(pid);
    for (let i = 0; i < (line === 'COMMAND' ? 1 : 25); i++) {
      await Promise.all(clients[index]!.map((client) => client.callRaw(...line.split(' '))));
    }
    return processorSeconds(pid) - before;
  };
  const compare = (line: string) => mediansOf(secondsAt(0, line), secondsAt(1, line), 17);
  // The first pass includes V8's compiling.
  for (const line of lines.split(',')) await compare(line);
  for (const line of lines.split(',')) {
    const medians = await compare(line);
    expectBelow(medians, 5 * medians.control, line);
  }
});
