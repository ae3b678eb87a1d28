/** Prints what a thread's first search for a shape finds, by a clock that moves only while modules are loaded. It needs a process of its own. */
import { registerHooks } from 'node:module';
import type { Clock } from '../../../src/base/clock.ts';
import { endlessStep } from '../../../src/base/step.ts';
import { parseCreate } from '../../../src/families/search/definitions/parse.ts';
import { planSearch } from '../../../src/families/search/query/search-plan.ts';
import { Scheduler } from '../../../src/families/search/shard/scheduler.ts';
import { CommandBench } from '../../unit/commands/command-bench.ts';

let uptimeMs = 0;
const bench = new CommandBench({ shards: 1 });
const definition = parseCreate('i SCHEMA at GEOSHAPE FLAT'.split(' '));
for (const key of ['a', 'b', 'c']) bench.run(['HSET', key, 'at', 'POINT(1 1)']);
bench.control.definitions.replace([definition]);
const clock = { now: () => bench.nowMs, uptimeMs: () => uptimeMs } as Clock;
const scheduler = new Scheduler({ keyspace: bench.keyspaces[0]!, control: bench.control, clock });
const { request } = planSearch(definition, ['@at:[INTERSECTS $p]', 'PARAMS', '2', 'p', 'POINT(1 1)', 'DIALECT', '3']);
while (scheduler.step(endlessStep));

registerHooks({
  load(url, context, next) {
    uptimeMs += 1000;
    return next(url, context);
  },
});
scheduler.ask({ kind: 'search', id: 1, search: 1, request, timeoutMs: 500, isLenient: true }, (answer) => {
  process.stdout.write(JSON.stringify({ hasLoaded: uptimeMs > 0, answer }));
});
while (scheduler.step(endlessStep));
