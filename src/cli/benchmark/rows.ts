/** The row of `tessera benchmark` in the command table. */
import { threadCountMax } from '../../config/thread-counts.ts';
import { flag, integer, parsed, parseInteger, path, text } from '../line/argument.ts';
import { command } from '../line/command.ts';
import { accessOptions, serverOf } from '../server-arguments.ts';
import { UsageError } from '../usage.ts';
import type { BenchmarkOptions } from './benchmark-command.ts';

export const benchmarkCommand = command({
  name: 'benchmark',
  summary: 'measures Tessera on this host, compared with Redis or Valkey',
  details: `It starts scratch servers on loopback, and prints their rate, p99 and CPU time at 1, 2, 4 and more cores.
    That takes up to three minutes and all cores, so do not run it on a host that is in service. It needs Linux.`,
  arguments: {
    like: text('SERVER', "imitate this server's command mix and sizes with made-up data; it is only read").with({
      excludes: ['loads'],
    }),
    loads: text('NAME,...', 'the built-in loads to run').default('cache,features,sessions,jobs'),
    cores: parsed('N,...', parseCoreCounts, 'the numbers of cores to measure'),
    peer: path('PROGRAM', 'the redis-server or valkey-server to compare with, in place of that on the PATH'),
    seconds: integer('N', 1, 3600, 'how long the whole run takes; a longer one has less noise'),
    chart: path('FILE', 'where to write the chart').with({ fallback: 'tessera-benchmark.svg' }),
    json: flag('print the results as JSON, with the figures of each round'),
    ...accessOptions,
  },
  read({ like, loads, cores, peer, seconds, chart, json, ...access }, environment): BenchmarkOptions {
    const [given] = Object.entries(access).find(([, value]) => value) ?? [];
    if (like === undefined && given !== undefined) throw new UsageError(`--${given} is for --like`);
    const password = environment['TESSERA_SOURCE_AUTH'] ?? environment['REDISCLI_AUTH'];
    const source = like === undefined ? undefined : serverOf({ ...access, SERVER: like }, password);
    return { like: source, loads: loads.split(','), cores, peer, seconds, chart, json };
  },
  run: async (options, terminal) => (await import('./benchmark-command.ts')).benchmark(options, terminal),
});

function parseCoreCounts(list: string, name: string): number[] {
  return list.split(',').map((word) => parseInteger(name, word, 1, threadCountMax));
}
