/** The mix: the loads of several applications at once. The parts `mix`, `production`, `counts` and `day` send it. */
import { Random } from '../../../src/base/random.ts';
import { prepareExchanges, type RoundTrip } from '../../../src/benchmark/exchanges.ts';
import { type Command, type Exchange, reseed, usualLoads } from '../../../src/benchmark/loads.ts';

export interface Mix {
  readonly fill: readonly Command[];
  readonly exchanges: readonly RoundTrip[];
}

interface Recipe {
  /** Sizes are divided by this. */
  readonly hurry: number;
  /** `allLoads` unless given. */
  readonly names?: readonly string[];
  /** Further kinds of exchanges, each as frequent as a whole load. */
  readonly further?: readonly (() => Exchange)[];
  /** Whether each exchange that writes ends with a WAIT for two replicas. */
  readonly waits?: boolean;
}

export const allLoads = ['cache', 'fragments', 'sessions', 'limiter', 'ranking', 'events'];

const exchangeCount = 60_000;
const reads = new Set<unknown>(['GET', 'MGET', 'HGETALL', 'ZREVRANK', 'ZREVRANGE']);

export function mixOf({ hurry, names = allLoads, further = [], waits = false }: Recipe): Mix {
  reseed();
  const loads = usualLoads.filter(({ name }) => names.includes(name));
  const makers = [...loads.map((load) => load.exchange), ...further];
  const random = new Random(1);
  const exchange = (index: number): Exchange => {
    const commands = makers[random.below(makers.length)]!(index);
    return waits && commands.some(([name]) => !reads.has(name)) ? [...commands, ['WAIT', 2, 0]] : commands;
  };
  // A short run has fewer keys, but all streams, leaderboards and scripts.
  const fill = loads.flatMap((load) => load.fill().filter((_, i) => i < 10 || i % hurry === 0));
  return { fill, exchanges: prepareExchanges({ ...loads[0]!, exchange }, exchangeCount / hurry) };
}
