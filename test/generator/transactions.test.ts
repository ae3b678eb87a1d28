/** The recorded random commands of every family once more, in transactions: each is answered as it is alone. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Random } from '../../src/base/random.ts';
import { sized } from '../support/long-run.ts';
import type { RespClient, Word } from '../support/resp-client.ts';
import { splitElements } from '../support/resp-reply.ts';
import type { Server } from '../support/server.ts';
import { connect, startSubject } from '../support/start-server.ts';
import { environment } from './campaign.ts';
import { seed } from '../unit/base/seed.ts';
import { describeCommand } from './episode.ts';
import { families } from './grammar.ts';
import type { Command } from './grammar.ts';
import { agree } from './judge.ts';
import { readRecordedReplies, recordedEpisode } from './recording.ts';

const commandCount = sized(100, 800);
const lengthMax = 40;
/** The error of a command that is refused when it is queued, and that so breaks the transaction. */
const refusal = /^-ERR (?:wrong number of arguments|unknown)/;

let server: Server;
let client: RespClient;

beforeAll(async () => {
  server = await startSubject({ environment, shards: 3, config: { appendonly: 'yes', appendfsync: 'no' } });
  client = await connect(server);
});
afterAll(async () => {
  client.close();
  await server.stop();
});

test.each(Object.keys(families))(`of the family %s (TEST_SEED=${seed})`, async (family) => {
  const [commands, wanted] = [recordedEpisode(family).slice(0, commandCount), readRecordedReplies(family)];
  const random = new Random(seed);
  await client.pipelineRaw([['FLUSHALL'], ['SELECT', 0]]);
  const differing: string[] = [];
  for (let at = 0; at < commands.length;) {
    const isRefused = (i: number): boolean => refusal.test(wanted[i]!.toString('latin1', 0, 60));
    let end = at + 1;
    while (!isRefused(at) && end < commands.length && end < at + lengthMax && random.below(20) > 0 && !isRefused(end)) end++;
    const replies = isRefused(at) ? [await client.callRaw(...wordsOf(commands[at]!))] : await execute(commands.slice(at, end));
    for (const [i, reply] of replies.entries()) if (!agree(commands[at + i]!, wanted[at + i]!, reply, false)) differing.push(describeCommand(commands[at + i]!));
    expect(replies).toHaveLength(end - at);
    at = end;
  }
  expect(differing).toEqual([]);
});

async function execute(commands: readonly Command[]): Promise<readonly Buffer[]> {
  const replies = await client.pipelineRaw([['MULTI'], ...commands.map(wordsOf), ['EXEC']]);
  const elements = splitElements(replies.at(-1)!)?.elements;
  if (elements === undefined) throw new Error(`${commands.map(describeCommand).join('\n')}\n${replies.map(String).join('')}`);
  return elements;
}

function wordsOf(command: Command): Word[] {
  return command.map((word) => Buffer.from(word, 'latin1'));
}
