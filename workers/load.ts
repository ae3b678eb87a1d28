/** A thread of the load generator of `tessera benchmark`. Its pool calls these functions by name. */
import { openExchanges } from '../src/benchmark/exchanges.ts';
import type { ConnectTask, RunTask, ThreadRun } from '../src/benchmark/generator-pool.ts';
import { Generator } from '../src/benchmark/generator.ts';

/** By the server's port. */
const generators = new Map<number, Generator>();

export function connect({ shared, firstIndex, targets }: ConnectTask): void {
  for (const generator of generators.values()) generator.close();
  generators.clear();
  const all = openExchanges(shared);
  const exchanges = all.slice(firstIndex).concat(all.slice(0, firstIndex));
  for (const { port, password, clientCount } of targets) {
    generators.set(port, new Generator({ clientCount }, exchanges, port, password));
  }
}

export function run({ port, seconds, perSecond }: RunTask): ThreadRun {
  const generator = generators.get(port)!;
  const [startMs, before] = [performance.now(), process.threadCpuUsage()];
  const { count } = generator.run(seconds, perSecond);
  const { user, system } = process.threadCpuUsage(before);
  const busy = (user + system) / 1000 / (performance.now() - startMs);
  return { count, busy, latenciesMs: perSecond === undefined ? [] : generator.latenciesMs };
}
