/** Random commands about arrays, their dumps and their RDB files, against Redis 8.8 where there is one and against its recorded replies everywhere. */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isLong } from '../support/long-run.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { agreeOnArrays, hasArrayReference, lostByRestore, readings, startArrayReference } from './array-episode.ts';
import { environment, runCampaign } from './campaign.ts';
import { describeMismatch, makeEpisode, perform } from './episode.ts';
import { ARRAYS } from './grammar-array.ts';
import { readRecordedReplies, recordedEpisode } from './recording.ts';

const SEED = Number(process.env['TEST_SEED'] ?? 20261);

let subject: Server;
let client: RespClient;
beforeAll(async () => {
  subject = await startTessera({ environment, shards: 2 });
  client = await connect(subject);
});
afterAll(async () => {
  client.close();
  await subject.stop();
});

test('recorded commands are answered as Redis did, and its dumps restore the same arrays', async () => {
  const commands = recordedEpisode('array');
  const [wanted, given] = [readRecordedReplies('array'), await perform(client, commands)];
  const differing: (string | undefined)[] = [];
  for (const [i, command] of commands.entries()) {
    if (command[0] === 'DUMP') differing.push(await lostByRestore(client, wanted[i]!, command[1]!));
    if (!agreeOnArrays(command, wanted[i]!, given[i]!)) differing.push(describeMismatch(command, wanted[i]!, given[i]!));
  }
  expect(differing.filter((text) => text !== undefined)).toEqual([]);
});

describe.runIf(hasArrayReference())(`beside Redis (TEST_SEED=${SEED})`, () => {
  let reference: Server;
  beforeAll(async () => {
    reference = await startArrayReference();
  });
  afterAll(async () => await reference.stop());

  test.runIf(isLong)('random commands agree, and each restores what the other dumps', async () => {
    expect(await runCampaign(reference, subject, { seed: SEED, commandCount: 12_000, family: 'array' })).toBeUndefined();
  });

  test.each([['Redis', 'Tessera'], ['Tessera', 'Redis']])('the RDB file of %s has the same arrays in %s', async (writer) => {
    const from = writer === 'Redis' ? reference : subject;
    const source = await connect(from);
    await perform(source, [...makeEpisode(SEED, 2000, 'array'), ['SAVE']]);
    const dir = makeTempDir('arrays');
    copyFileSync(join(from.dir, 'dump.rdb'), join(dir, 'dump.rdb'));
    const to = await (writer === 'Redis' ? startTessera({ environment, shards: 2, dir }) : startArrayReference({ dir }));
    const target = await connect(to);
    const questions = [['DBSIZE'], ...ARRAYS.flatMap(readings)];
    expect((await target.pipelineRaw(questions)).map(String)).toEqual((await source.pipelineRaw(questions)).map(String));
    for (const each of [source, target]) each.close();
    await to.stop();
  });
});
