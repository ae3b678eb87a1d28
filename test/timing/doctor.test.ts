/**
 * Plants each incident on a real server under load. With TEST_RECORD=1 it also plays the healthy loads, and saves all
 * readings for test/unit/health/diagnose.test.ts. Record on a quiet machine.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { withClient } from '../../src/cli/connect.ts';
import { probeQueues } from '../../src/cli/doctor/probe-queues.ts';
import { surveyKeys } from '../../src/cli/doctor/survey-keys.ts';
import { watchNodes } from '../../src/cli/doctor/watch-nodes.ts';
import { needsSurvey } from '../../src/health/resources/memory.ts';
import { hasQueues } from '../../src/health/resources/queues.ts';
import { problemLines, saveRecording } from '../doctor/recordings.ts';
import { healthyLoads, incidents } from '../doctor/scenes.ts';
import { startLoad, times } from '../group/incidents.ts';
import { ask } from '../group/members.ts';
import { startTessera } from '../support/start-server.ts';

const records = process.env['TEST_RECORD'] === '1';
/** The load runs before doctor begins. A healthy server also needs time to start threads and to compile its code. */
const [leadMs, healthyLeadMs] = [1000, 6000];

test.each(Object.entries(incidents))('doctor names %s', async (scene, [named, ...steps]) => {
  expect(await play(scene, steps)).toContainEqual(expect.stringMatching(named));
});

test.runIf(records).each(Object.entries(healthyLoads))('doctor finds nothing in %s', async (scene, steps) => {
  expect(await play(scene, steps)).toEqual([]);
});

async function play(scene: string, steps: (typeof healthyLoads)[string]): Promise<string[]> {
  await using ends = new AsyncDisposableStack();
  const config = { cores: '16', 'io-threads': '16', 'io-threads-always-active': 'no' };
  const server = ends.adopt(await startTessera({ shards: 16, config }), async (started) => void (await started.kill()));
  await ask(server, 'MSET', ...times(1000, (i) => [`cache:${i}`, 'x'.repeat(100)]).flat());
  await startLoad([server], ends);
  for (const step of steps) await step(server, ends);
  await delay(scene in healthyLoads ? healthyLeadMs : leadMs);
  const watch = (await withClient(server.address, {}, (client) => watchNodes(client, 3))).watches[0]!;
  const endpoint = { address: server.address, access: {} };
  if (needsSurvey(watch)) watch.survey = await surveyKeys(endpoint, watch);
  if (hasQueues(watch)) watch.backlogs = await probeQueues(endpoint, watch);
  if (records) saveRecording(scene, watch);
  return problemLines(watch);
}
