/**
 * Replies of clients that have gone are not made to their end; what a command changes, it changes all the same. A shard that waits
 * for room keeps back nothing that the door waits for.
 */
import { expect, test } from 'vitest';
import { RequestFlag } from '../../../src/channel/records.ts';
import { ShardRig } from './shard-rig.ts';

/** A command whose reply would take minutes to make. */
const endless = 'HRANDFIELD h -999999999';

function open(): ShardRig {
  const rig = new ShardRig();
  rig.request(['HSET h field value', `SADD s ${Array.from({ length: 3000 }, (_, i) => `member:${i}`).join(' ')}`]);
  rig.drain();
  rig.take();
  return rig;
}

test.each([['', 0], [', though it asked for none', RequestFlag.silent]])('a command that reads ends when its client has gone%s', (_, flags) => {
  const rig = open();
  rig.control.goneClients[7] = 1;
  rig.request([endless, 'SET k v', endless], { connection: 7, flags });
  rig.request(['GET k']);
  rig.drain();
  const replies = rig.take();
  expect(replies.at(-1)!.text).toBe('$1\r\nv\r\n');
  expect(replies.filter(({ connection }) => connection === 7)).toHaveLength(1);
});

test('a command that writes comes to its end', () => {
  const rig = open();
  rig.control.goneClients[7] = 1;
  rig.request(['SPOP s 2990'], { connection: 7 });
  rig.request(['SCARD s']);
  rig.drain();
  expect(rig.take().at(-1)!.text).toBe(':10\r\n');
});

test('effects are handed on before the shard waits for room, since what fills the ring may wait for them', () => {
  const rig = new ShardRig(true);
  const { onFullReplies } = rig;
  const handedOn: number[] = [];
  rig.onFullReplies = () => {
    handedOn.push(rig.log.written);
    onFullReplies();
  };
  rig.request(['SETRANGE k 3000000 x', 'GET k']);
  rig.drain();
  expect(rig.log.written).toBeGreaterThan(0);
  expect(new Set(handedOn)).toEqual(new Set([rig.log.written]));
});

test('what a client that has gone leaves in a record takes nothing from the others in its part', () => {
  const rig = open();
  rig.control.goneClients[7] = 1;
  rig.request(['HGET h field']);
  rig.request([endless], { connection: 7 });
  rig.request(['SCARD s'], { connection: 1 });
  rig.drain();
  expect(rig.take().filter(({ connection }) => connection !== 7).map(({ text }) => text)).toEqual(['$5\r\nvalue\r\n', ':3000\r\n']);
});
