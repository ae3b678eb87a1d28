/** Near the limit of the process a write is refused whole, or comes through. */
import { expect, it } from 'vitest';
import { Setting } from '../../../src/channel/control.ts';
import { applyLimits } from '../../../src/eviction/limits.ts';
import { DoorRig } from './door-rig.ts';

/** Each has another size class, and so needs another slab. */
const texts = Array.from({ length: 60 }, (_, i) => 'x'.repeat(8 * (i + 9) * (i < 30 ? 1 : i - 28)));

it.each([
  ['HSET k', (text: string, i: number) => `${i} ${text}`, 'HLEN k'],
  ['SADD k', (text: string) => text, 'SCARD k'],
  ['MSET', (text: string, i: number) => `{k}${i} ${text}`, 'DBSIZE'],
])('%s', async (head, wordsOf, counting) => {
  const outcomes: string[] = [];
  for (const lastBytes of [11_000_000, 1]) {
    const rig = new DoorRig(1, { doorsExecute: true });
    const { control } = rig;
    control.settings[Setting.maxmemory] = 2 ** 30;
    control.memory.process.commandBytes = 2 ** 18;
    applyLimits({ control, keyspaces: rig.node.keyspaces, clock: rig.door.links.clock });
    const client = rig.connect();
    const words = [
      ...head.split(' '),
      ...[...texts, 'y'.repeat(lastBytes)].flatMap((text, i) => wordsOf(text, i).split(' ')),
    ];
    client.sendBytes(
      Buffer.from(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`),
    );
    client.send(counting, 'PING');
    while (!client.received.endsWith('+PONG\r\n')) await rig.drain();
    const [reply, count] = client.received.split('\r\n');
    outcomes.push(`${reply!.startsWith('-OOM') ? 'refused' : 'done'} ${count}`);
  }
  expect(outcomes).toEqual(['refused :0', 'done :61']);
});
