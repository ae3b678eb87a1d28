/** Time series answer as Redis 8.8 does, and files with all families' types load with the answers that Redis gave. */
import { beforeAll, expect, test } from 'vitest';
import { RdbReader } from '../../../src/persistence/rdb/rdb-reader.ts';
import { isLong } from '../../support/long-run.ts';
import type { Server } from '../../support/server.ts';
import { loadRecordedFile, readScenes, replayScenes, startWithReplica, type Step } from '../replay.ts';

let server: Server;
let replica: Server | undefined;
beforeAll(async () => { ({ server, replica } = await startWithReplica()); });

/** Returns the items of a dumped series, without the unused room of its chunks. */
function itemsOf(reply: string): string {
  const payload = Buffer.from(reply.slice(reply.indexOf('\n') + 1, -2), 'latin1');
  const reader = new RdbReader(payload, 1, payload.length - 11);
  const items: (string | number | bigint)[] = [reader.count64()];
  for (let mark = reader.byte(); mark !== 0; mark = reader.byte()) {
    if (mark !== 5) {
      items.push(mark === 2 ? reader.count64() : reader.double());
      continue;
    }
    const bytes = Buffer.from(reader.string());
    const size = [-1, -10].find((at) => items.at(at) === BigInt(bytes.length) && bytes.length >= 8);
    if (size !== undefined) items.splice(size, 1);
    // Behind the samples of an uncompressed chunk, Redis writes whatever its memory holds.
    items.push(bytes.subarray(0, size === -1 ? Number(items.at(-1)) * 16 : undefined).toString('hex').replace(/(00)+$/, ''));
  }
  return items.join(' ');
}

function comparable(reply: string, { c: [name] }: Step): string {
  return name === 'DUMP' ? itemsOf(reply) : reply.replace(/(memoryUsage\r\n:)\d+/, '$1');
}

test.each([2, 3] as const)('the recorded replies and events, in RESP%i', async (protocol) => {
  const scenes = readScenes('redis-8.8-timeseries');
  // Redis leaves the rules out of a payload.
  const withRules = new Set(scenes.filter((scene) => scene.some(({ c }) => c[0] === 'TS.CREATERULE')).flat());
  // After a late sample or a deletion, a countnan rule of Redis counts the samples that are numbers.
  const countNan = scenes.find((scene) => scene[2]?.c.includes('countnan') === true && scene[2].c[0] === 'TS.CREATERULE')!;
  const isExcepted = (step: Step): boolean => (step.c[0] === 'DUMP' && withRules.has(step)) || step === countNan[9] || step === countNan[11];
  const played = scenes.filter((scene) => isLong || protocol === 2 || scene.some(({ r3 }) => r3 !== undefined));
  const replay = { protocol, comparable, isExcepted, withEvents: true, replica: protocol === 2 ? replica : undefined };
  expect(await replayScenes(server, played, replay)).toEqual([]);
});

test('a file of Redis 8.8 with the types of all its modules gives the recorded answers', async () => {
  await loadRecordedFile(server, 'redis-8.8-modules');
  expect(await replayScenes(server, readScenes('redis-8.8-modules.answers'), { protocol: 2, comparable, keepsData: true })).toEqual([]);
});
