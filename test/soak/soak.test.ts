/** A short run of what `npm run soak` does for hours: with others who listen, commands over several shards keep nobody waiting. */
import { expect, it } from 'vitest';
import { longOnly } from '../support/long-run.ts';
import { startTessera } from '../support/start-server.ts';
import { soak } from './soak.ts';

it.each([...longOnly(2), 3])('everybody is answered while others listen, with %i shards', async (shards) => {
  const server = await startTessera({ shards, config: { appendonly: 'yes' } });
  // On a busy machine a second may be over before anybody has connected.
  let least = 0;
  for (let seconds = 1; least === 0 && seconds <= 16; seconds *= 2) {
    const { commandCount, heardCount } = await soak(server, { seed: shards, seconds });
    least = Math.min(commandCount, heardCount);
  }
  expect(least).toBeGreaterThan(0);
  await server.stop();
});
