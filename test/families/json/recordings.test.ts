/** JSON commands against the replies, events and payloads of Redis 8.8. Effects have to make the same documents. */
import { isDeepStrictEqual } from 'node:util';
import { expect, test } from 'vitest';
import { decodeReply } from '../../support/resp-reply.ts';
import { CommandBench } from '../../unit/commands/command-bench.ts';
import { readScenes, type Step } from '../replay.ts';

/** Scenes that show a bug of Redis, by a command in them. docs/json.md lists them. */
const bugs = [
  /^JSON\.(MERGE|CLEAR) k \$\.i\[(::2|\?\(@>1\))\]/,
  /^JSON\.CLEAR k \$\.\.\*$/,
  /^JSON\.ARRINSERT k (\$?\.\*|\$\.\.\*) 1 8$/,
  /^JSON\.SET k \$ (123456789012345680000|0\.333251953125)$/,
];
const all = readScenes('redis-8.8-json');
const scenes = all.filter((scene) => !scene.some(({ c }) => bugs.some((bug) => bug.test(c.join(' ')))));
const keys = ['k', 'k2', 'a', 'b', 'c', 'm'];
const documents = (of: CommandBench): string[] => keys.map((key) => of.run(['JSON.GET', key]));

test('leaves out 12 of the 1,804 scenes', () => {
  expect([all.length, all.length - scenes.length]).toEqual([1804, 12]);
});

test.each([2, 3] as const)('answers as Redis does in RESP%i', (protocol) => {
  const [bench, replica] = [new CommandBench({ shards: 2 }), new CommandBench()];
  bench.reply.resp = replica.reply.resp = protocol;
  const differences: unknown[] = [];
  for (const scene of scenes) {
    for (const step of scene.filter(({ c }) => c[0] !== 'DUMP')) {
      const recorded = protocol === 3 ? step.r3 ?? step.r2 : step.r2;
      const reply = bench.run(step.c);
      if (reply !== recorded && !isDeepStrictEqual(unordered(reply, step), unordered(recorded, step))) differences.push([step.c, recorded, reply]);
      const events = bench.events().map((event) => event.split(' ').slice(1));
      if (protocol === 2 && String(events) !== String(step.events ?? [])) differences.push([step.c, step.events, events]);
    }
    replica.replay(bench.takeEffects());
    if (String(documents(replica)) !== String(documents(bench))) differences.push([scene, documents(replica)]);
    for (const each of [bench, replica]) each.run(['DEL', ...keys]);
    bench.takeEffects();
    bench.events();
  }
  expect(differences).toEqual([]);
  bench.checkAndFlush();
});

test("restores Redis's payloads to the documents that it has printed", () => {
  const bench = new CommandBench();
  let count = 0;
  for (const scene of all) {
    for (const [i, { c, r2 }] of scene.entries()) {
      if (c[0] !== 'DUMP' || r2 === '$-1\r\n') continue;
      const printed = scene.slice(0, i).findLast((step) => step.c.join(' ') === `JSON.GET ${c[1]}`)!.r2;
      expect(bench.run(['RESTORE', 'k', '0', r2.slice(r2.indexOf('\n') + 1, -2), 'REPLACE'])).toBe('+OK\r\n');
      bench.run('COPY k copy REPLACE');
      expect([bench.run('JSON.GET k'), bench.run('JSON.GET copy')]).toEqual([printed, printed]);
      count++;
    }
  }
  expect(count).toBeGreaterThan(80);
  bench.checkAndFlush();
});

/** Redis gives the answers to several paths, and the members of an expanded object, in random order. */
function unordered(reply: string, { c }: Step): unknown {
  if (c[0] !== 'JSON.GET' || c.length < 4 || reply.startsWith('-')) return reply;
  if (c.includes('FORMAT')) return reply.split('\r\n').toSorted();
  const text = decodeReply(Buffer.from(reply, 'latin1')) as string;
  return [text.length, JSON.parse(c.includes('INDENT') ? text.replaceAll(/[_|~]/g, '') : text)];
}
