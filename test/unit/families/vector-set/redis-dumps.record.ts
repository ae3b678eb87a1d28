/**
 * Writes redis-dumps.jsonl: vector sets as redis-server 8.6 dumps them, and what it answers about them. Each line has a title, the payload in
 * base64, and commands with their replies.
 *
 *   node test/unit/families/vector-set/redis-dumps.record.ts
 */
import { writeFileSync } from 'node:fs';
import { Random } from '../../../../src/base/random.ts';
import { connect, startRedis } from '../../../support/start-server.ts';

const elementCount = 14;
const dimension = 6;
const everywhere = ['VRANGE d - +', 'VCARD d', 'VGETATTR d 7', 'VSIM d VALUES 6 1 2 3 4 5 6 FILTER .n==9'];
/** The last digits of scores depend on the processor where vectors are floats, and many are equal where they are bits. */
const byBytes = [...everywhere, 'VSIM d ELE 7 COUNT 3 WITHSCORES WITHATTRIBS'];
const shapes: readonly (readonly [title: string, reduced: readonly string[], form: string, commands: readonly string[]])[] = [
  ['bytes', [], 'Q8', byBytes],
  ['floats', [], 'NOQUANT', everywhere],
  ['bits', [], 'BIN', everywhere],
  ['reduced bytes', ['REDUCE', '3'], 'Q8', byBytes],
];

const server = await startRedis();
const client = await connect(server);
const random = new Random(11);
const lines: string[] = [];
for (const [title, reduced, form, commands] of shapes) {
  for (let i = 0; i < elementCount; i++) {
    const components = Array.from({ length: dimension }, () => random.below(19) - 9);
    const attribute = i % 2 === 0 ? [] : ['SETATTR', `{"n":${i}}`];
    await client.call('VADD', 'd', ...reduced, 'VALUES', dimension, ...components, i % 3 === 0 ? `element ${i}` : i, form, 'M', 4, ...attribute);
  }
  await client.call('VREM', 'd', 4);
  const reply = await client.callRaw('DUMP', 'd');
  const payload = reply.subarray(reply.indexOf('\n') + 1, -2).toString('base64');
  const answers: [string, string][] = [];
  for (const command of commands) answers.push([command, (await client.callRaw(...command.split(' '))).toString('latin1')]);
  lines.push(JSON.stringify([title, payload, answers]));
  await client.call('DEL', 'd');
}
writeFileSync(new URL('redis-dumps.jsonl', import.meta.url), `${lines.join('\n')}\n`);
client.close();
await server.stop();
