/**
 * The conformance suite for one shard count: every script in RESP2 and RESP3, one of them over TCP and the other over TLS. Over
 * TLS, neighbouring commands are sent in bursts, so that pipelines are compared as well. One shard and several have it the other way
 * round, so that the long run tries each pair of shard count, protocol and way to send; the short run has one of the two for each shard
 * count. Several shards have two doors in the long run, or else TEST_IO_THREADS.
 * The answers wanted are the recorded ones; recording.test.ts holds
 * those against redis-server itself. With one shard, the short run skips cases whose answers are the same in RESP3.
 */
import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isLong, sized } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { redisVersion } from '../support/redis-binary.ts';
import { startSubject, subjectIsRedis } from '../support/start-server.ts';
import { Judge } from './judge.ts';
import { performCase } from './perform.ts';
import type { Mode } from './perform.ts';
import { readRecording } from './recording.ts';
import { groupByConfig } from './reference.ts';
import type { Answers } from './reference.ts';
import { readScripts } from './script.ts';
import type { Script } from './script.ts';

const modesOfOneShard: readonly Mode[] = [
  { transport: 'tcp', protocol: 3, bursts: false },
  // A handshake takes more CPU time than most cases, so the short run has TLS only with several shards, for scripts that concern connections.
  { transport: sized('tcp', 'tls'), protocol: 2, bursts: true },
];
const modesOfSeveral: readonly Mode[] = [
  { transport: 'tcp', protocol: 2, bursts: false },
  { transport: 'tls', protocol: 3, bursts: true },
];

/** Declares the tests of every script against a server with `shardCount` shards. */
export function describeConformance(shardCount: number): void {
  const installed = subjectIsRedis() ? redisVersion() : undefined;
  const scripts = readScripts().filter(({ reference }) => installed === undefined || reference === installed);
  const hasAllCases = isLong || shardCount > 1;
  const answers = new Map(scripts.map((script) => [script, readRecording(script)]));
  if (!hasAllCases) {
    for (const [script, cases] of answers) {
      answers.set(script, cases.map((one) => (isDeepStrictEqual(one.get(2), one.get(3)) ? new Map() : one)));
    }
  }
  const judge = new Judge();
  const modes = shardCount === 1 ? modesOfOneShard : modesOfSeveral;

  for (const group of groupByConfig(scripts)) {
    // A start costs more than the few scripts that have directives of their own, so the short run has one for them.
    const isSmall = !isLong && Object.keys(group[0]!.config).length > 0;
    if (isSmall && shardCount === 1) continue;
    describe(`started with ${JSON.stringify(group[0]!.config)}`, () => {
      let server: Server;
      beforeAll(async () => {
        const config = { ...(isLong && { 'io-threads': shardCount === 1 ? '1' : '2' }), ...group[0]!.config };
        server = await startSubject({ shards: shardCount, tls: true, config, asOperatorsDo: isLong && shardCount === 1 });
      });
      afterAll(async () => {
        await server.stop();
      });

      for (const script of group) {
        const protocols = new Set(answers.get(script)!.flatMap((one) => [...one.keys()]));
        const fitting = modes.filter(({ protocol }) => protocols.has(protocol));
        const short = fitting.slice(isSmall ? 0 : -1)
          .map((mode): Mode => (concernsConnections(script) ? mode : { ...mode, transport: 'tcp' }));
        test.each(sized(short, fitting))(
          `${script.name} over $transport with RESP$protocol`,
          async (mode) => {
            expect(await findDifferences(server, script, mode, answers, judge)).toEqual('');
          },
        );
      }
    });
  }

  test('every deliberate difference still makes one', ({ skip }) => {
    skip(!hasAllCases, 'needs isLong');
    expect(subjectIsRedis() ? [] : judge.unmet(scripts)).toEqual([]);
  });
}

function concernsConnections({ cases }: Script): boolean {
  return cases.some(({ steps }) => steps.some(({ kind, line }) => !['command', 'scan', 'sleep'].includes(kind) || /^(AUTH|CLIENT|CLUSTER|HELLO|QUIT)\b/i.test(line)));
}

async function findDifferences(server: Server, script: Script, mode: Mode, answers: Answers, judge: Judge): Promise<string> {
  const found: string[] = [];
  for (const [i, judged] of script.cases.entries()) {
    const expected = answers.get(script)?.[i]?.get(mode.protocol);
    if (expected === undefined) continue;
    try {
      const actual = await performCase(server, script, judged, mode);
      found.push(...judge.compare(script, judged, expected, actual));
    } catch (error) {
      found.push(`${judged.title}\n  ${(error as Error).message}`);
    }
  }
  const more = found.length > 25 ? `\n… and ${found.length - 25} more` : '';
  return found.slice(0, 25).join('\n') + more;
}
