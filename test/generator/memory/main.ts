/**
 * `npm run fuzz:memory -- [--seed S] [--minutes N] [--limit maxmemory|maxmemory-process] [--checkout DIR]`: random
 * commands on servers with a tight memory limit. It plays seed S, and with --minutes the following seeds until that
 * time is over. --checkout tests the servers of another source tree. It exits with 1 if a seed has broken a rule.
 */
import { resolve } from 'node:path';
import { toolOptions } from '../../support/tool-options.ts';
import { Model } from './model.ts';
import { describePlan, type Plan } from './plan.ts';
import { Story } from './story.ts';

const text = { type: 'string' } as const;
const options = { seed: text, minutes: text, limit: text, checkout: text };
const { values } = toolOptions(import.meta.filename, { options });
const firstSeed = Number(values.seed ?? Math.floor(Math.random() * 1e9));
const endMs = performance.now() + 60_000 * Number(values.minutes ?? 0);
const plan = values.limit === undefined ? {} : { limit: values.limit as Plan['limit'] };
const checkout = values.checkout && resolve(values.checkout);

const model = await Model.start();
const failedSeeds: number[] = [];
let seed = firstSeed;
do {
  const story = new Story(model, { seed, plan, checkout });
  const startMs = performance.now();
  console.log(`seed ${seed}: ${describePlan(story.plan)}`);
  const { findings, counts, overcommit } = await story.play();
  console.log(
    `  ${overcommit.toFixed(1)} times the room, ${counts.accepted} requests accepted, ${counts.refused} refused, ` +
      `${counts.evicted} keys evicted, ${((performance.now() - startMs) / 1000).toFixed(0)} s`,
  );
  for (const finding of findings) console.log(`  BROKEN ${finding}`);
  if (findings.length > 0) failedSeeds.push(seed);
  seed++;
} while (performance.now() < endMs);
await model.node.kill();
console.log(`${seed - firstSeed} seeds; a rule was broken in ${failedSeeds.join(', ') || 'none'}`);
process.exit(failedSeeds.length === 0 ? 0 : 1);
