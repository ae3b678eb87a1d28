/**
 * Clients that search a large vector set for long between other commands. Each has keys of its own, knows what they hold, and has to be answered
 * in the order of its commands, over one shard or several.
 */
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { longOnly, sized } from '../../support/long-run.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';

const [clientCount, batchCount, elementCount] = [4, sized(4, 12), 3000];
/** Every element is compared and judged, which takes a few milliseconds. */
const longSearch = (query: readonly Word[], least: number): Word[] => ['VSIM', 'large', ...query, 'TRUTH', 'COUNT', 1, 'FILTER', `.n >= ${least} and .n * 2 >= 0`];
const columnCount = 55;

/** Returns a direction of its own for each element. */
function vectorOf(n: number): Word[] {
  const [length, width] = [((n % columnCount) / columnCount) * 2 * Math.PI, ((Math.floor(n / columnCount) + 1) / (columnCount + 1)) * Math.PI];
  const components = [Math.cos(length) * Math.sin(width), Math.sin(length) * Math.sin(width), Math.cos(width)];
  return ['VALUES', components.length, ...components.map((component) => component.toFixed(6))];
}

async function fill(client: RespClient): Promise<void> {
  const commands = Array.from({ length: elementCount }, (_, n) => ['VADD', 'large', ...vectorOf(n), `element:${n}`, 'NOQUANT', 'EF', 5, 'M', 4, 'SETATTR', `{"n":${n}}`]);
  for (const reply of await client.pipelineRaw(commands)) expect(reply.toString()).toBe(':1\r\n');
}

/** Returns commands with their replies. What they change belongs to the client alone. */
function* converse(name: string, random: Random): Generator<[command: readonly Word[], reply: unknown]> {
  const [set, counter] = [`set:${name}`, `counter:${name}`];
  const elements = new Set<string>();
  for (let count = 0; ;) {
    const n = random.below(elementCount);
    switch (random.below(7)) {
      case 0:
        yield [longSearch(['ELE', `element:${n}`], n), [`element:${n}`]];
        break;
      case 1:
        yield [['INCR', counter], ++count];
        break;
      case 2:
        yield [['VADD', set, ...vectorOf(n), `mine:${n}`, 'NOQUANT'], elements.has(`mine:${n}`) ? 0 : 1];
        yield [['VCARD', set], elements.add(`mine:${n}`).size];
        yield [['VSIM', set, 'ELE', `mine:${n}`, 'COUNT', 1], [`mine:${n}`]];
        break;
      case 3:
        yield [['MGET', counter, `none:${name}`, 'none'], [count === 0 ? null : String(count), null, null]];
        break;
      case 4:
        yield [['MULTI'], 'OK'];
        yield [longSearch(['ELE', `element:${n}`], n), 'QUEUED'];
        yield [['INCR', counter], 'QUEUED'];
        yield [['EXEC'], [[`element:${n}`], ++count]];
        break;
      case 5:
        yield [['EVAL', 'return redis.call("VSIM", KEYS[1], "ELE", ARGV[1], "TRUTH", "COUNT", 1)', 1, 'large', `element:${n}`], [`element:${n}`]];
        break;
      default:
        yield [['ECHO', String(n)], String(n)];
    }
  }
}

test.each([...longOnly(1), 3])('clients are answered in the order of their commands, with %d shards', async (shards) => {
  const server = await startTessera({ shards });
  const first = await connect(server);
  await fill(first);
  await Promise.all(Array.from({ length: clientCount }, async (_, i) => {
    const random = new Random(i + 1);
    const conversation = converse(String(i), random);
    const client = await connect(server);
    for (let batch = 0; batch < batchCount; batch++) {
      const expected = Array.from({ length: 1 + random.below(12) }, () => conversation.next().value as [readonly Word[], unknown]);
      expect(await client.pipeline(expected.map(([command]) => command))).toEqual(expected.map(([, reply]) => reply));
    }
    client.close();
  }));
  expect(await first.call('VCARD', 'large')).toBe(elementCount);
  first.close();
  await server.stop();
});
