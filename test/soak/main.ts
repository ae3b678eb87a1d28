/**
 * `npm run soak -- [--seconds 3600] [--seed S] [--shards N] [--ping-max-ms 1000]`: random commands over several shards while
 * others listen, against a server of its own. Exits with 1 if somebody gets no answer, or if a PING took longer than that.
 */
import { startTessera } from '../support/start-server.ts';
import { varyThreads } from '../support/thread-mix.ts';
import { toolOptions } from '../support/tool-options.ts';
import { soak } from './soak.ts';

const text = { type: 'string' } as const;
const { values } = toolOptions(import.meta.filename, { options: { seconds: text, seed: text, shards: text, 'ping-max-ms': text } });
const seed = Number(values.seed ?? Math.floor(Math.random() * 1e9));
const seconds = Number(values.seconds ?? 3600);
const pingMaxMs = Number(values['ping-max-ms'] ?? 1000);
/** The time after which figures are printed, and the commands begin anew with the next seed. */
const roundSeconds = 60;
console.log(`seed ${seed}, ${seconds} seconds`);

varyThreads(seed);
const server = await startTessera({ shards: Number(values.shards ?? 2 + (seed % 3)), config: { appendonly: 'yes' } });
let slowestMs = 0;
for (let done = 0, round = 0; done < seconds; done += roundSeconds, round++) {
  const { commandCount, heardCount, slowestPingMs } = await soak(server, { seed: seed + round, seconds: Math.min(roundSeconds, seconds - done) });
  slowestMs = Math.max(slowestMs, slowestPingMs);
  console.log(`seed ${seed + round}: ${commandCount} commands, ${heardCount} messages heard, slowest PING ${slowestPingMs.toFixed(1)} ms`);
}
await server.stop();
console.log(slowestMs <= pingMaxMs ? 'everybody was answered' : `a PING took ${slowestMs.toFixed(0)} ms`);
process.exit(slowestMs <= pingMaxMs ? 0 : 1);
