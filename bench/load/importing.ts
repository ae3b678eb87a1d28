/** Measures `tessera import` and `tessera compare` from their start to their end, beside `redis-cli --pipe` with a file of the same keys. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commandText } from '../../src/cli/move/resp-reader.ts';
import type { Server } from '../../test/support/server.ts';
import { makeTempDir } from '../../test/support/temp-dir.ts';
import { type Contestant, withClient, withServers } from '../support/contestants.ts';
import { childSeconds, processorSeconds } from '../support/processor-time.ts';
import { grouped, type Report, round, spread } from '../support/report.ts';
import { median } from '../support/statistics.ts';
import { byTurns } from '../support/workloads.ts';

const launcher = new URL('../../src/launch.sh', import.meta.url).pathname;
const valueBytes = 32;

/** `contestants` are the target and then the source, if that is another. */
export async function measureImport(contestants: readonly Contestant[], keyCount: number, rounds: number, report: Report): Promise<void> {
  const pair = [contestants[0]!, contestants.at(-1)!];
  report.section(`${grouped(keyCount)} keys with values of ${valueBytes} bytes, from ${pair[1]!.name} into ${pair[0]!.name}, ${rounds} rounds`);
  const file = join(makeTempDir('import'), 'commands');
  writeFileSync(file, Array.from({ length: keyCount }, (_, i) => commandText(['SET', `key:${i}`, (i * 2_654_435_761).toString(36).padEnd(valueBytes, 'abcdefghijklmnopqrstuvwxyz')])).join(''));
  await withServers(pair, { 'repl-diskless-sync-delay': '0' }, async (servers) => {
    const [target, source] = servers as [Server, Server];
    const urls = [source, target].map(({ address }) => `redis://127.0.0.1:${address.port}`);
    const tools = Object.entries({
      'redis-cli --pipe': pipeInto(target),
      'import': ['sh', launcher, 'import', ...urls],
      'import --scan': ['sh', launcher, 'import', ...urls, '--scan'],
      'compare': ['sh', launcher, 'compare', ...urls],
    });
    for (const server of servers) await execute(pipeInto(server), file);
    const measured = await byTurns(tools, rounds, async ([name, words]) => {
      if (name !== 'compare') await withClient(target, (client) => client.call('FLUSHALL'));
      const clocks = (): number[] => [performance.now() / 1000, childSeconds(process.pid), ...[source, target].map(({ pid }) => processorSeconds(pid) + childSeconds(pid))];
      const before = clocks();
      await execute(words, file);
      return clocks().map((now, at) => now - before[at]!);
    });
    report.table(['', 'seconds', 'CPU seconds of the tool', 'of the source', 'of the target'], tools.map(([name], i) => {
      const columns = [0, 1, 2, 3].map((at) => measured[i]!.map((figures) => figures[at]!));
      report.figure(name, round(median(columns[0]!)));
      return [name, spread(columns[0]!), ...columns.slice(1).map((values) => round(median(values)))];
    }));
  });
}

function pipeInto({ address }: Server): string[] {
  return ['redis-cli', '-h', '127.0.0.1', '-p', String(address.port), '--pipe'];
}

async function execute([program, ...words]: readonly string[], inputFile: string): Promise<void> {
  const input = openSync(inputFile, 'r');
  const [code] = await once(spawn(program!, words, { stdio: [input, 'ignore', 'inherit'] }), 'close') as [number];
  closeSync(input);
  if (code !== 0) throw new Error(`${program} ${words.join(' ')} has ended with the code ${code}`);
}
