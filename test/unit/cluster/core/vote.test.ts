/** This node's vote for a replica of a failed primary. a is this node; d and e replicate c. */
import { expect, test } from 'vitest';
import { MessageFlag } from '../../../../src/cluster/bus/message.ts';
import { NodeFlag } from '../../../../src/cluster/node-info.ts';
import { bitmapOf } from '../../../../src/cluster/slot-bitmap.ts';
import { idOf, me, owning, stateWith } from '../support.ts';
import { peerOf, Play, quiet } from './play.ts';

const failed = NodeFlag.primary | NodeFlag.failed;

function voter(cEpoch = 2n, cFlags: number = failed): Play {
  const members = stateWith(peerOf('b', { configEpoch: 9n }), peerOf('c', { configEpoch: cEpoch, flags: cFlags }), ...['d', 'e'].map((letter) => peerOf(letter, { flags: NodeFlag.replica, primaryId: idOf('c') })));
  const play = new Play({ ...owning(members, { 1: me, 5: idOf('c'), 6: idOf('c'), 7: idOf('b') }), currentEpoch: 9n });
  play.pass(100, 'bde');
  return play;
}

const asks = (play: Play, header: object = {}, letter = 'd'): string[] => quiet(play.from(letter, 'auth-req', {
  currentEpoch: 10n, configEpoch: 2n, primaryId: idOf('c'), flags: NodeFlag.replica, slots: [5, 6], ...header,
}));

test('a replica of a failed primary gets this node\'s vote, once an epoch', () => {
  const play = voter();
  expect(asks(play)).toEqual(['d <- auth-ack']);
  expect(play.state).toMatchObject({ currentEpoch: 10n, lastVoteEpoch: 10n });
  expect(asks(play)).toEqual([]);
});

test('the same replica gets another vote at once, and its rival after two node timeouts', () => {
  const play = voter();
  asks(play);
  expect(asks(play, { currentEpoch: 11n })).toEqual(['d <- auth-ack']);
  play.pass(1900, 'bde');
  expect(asks(play, { currentEpoch: 12n }, 'e')).toEqual([]);
  play.pass(200, 'bde');
  expect(asks(play, { currentEpoch: 13n }, 'e')).toEqual(['e <- auth-ack']);
});

test('a rival that an operator has chosen waits for a second, and not at all once the primary leads anew', () => {
  const play = voter(2n, NodeFlag.primary);
  const forced = { messageFlags: MessageFlag.forceAck };
  asks(play, forced);
  expect(asks(play, { ...forced, currentEpoch: 11n }, 'e')).toEqual([]);
  play.pass(1000, 'bde');
  expect(asks(play, { ...forced, currentEpoch: 12n }, 'e')).toEqual(['e <- auth-ack']);
  play.from('c', 'ping', { currentEpoch: 13n, configEpoch: 13n, slots: [5, 6] });
  expect(asks(play, { ...forced, currentEpoch: 14n, configEpoch: 13n })).toEqual(['d <- auth-ack']);
});

test('a replica of a primary that runs gets it only when an operator forces that', () => {
  const play = voter(2n, NodeFlag.primary);
  expect(asks(play)).toEqual([]);
  expect(asks(play, { messageFlags: MessageFlag.forceAck })).toEqual(['d <- auth-ack']);
});

test('an older epoch, and a node that is a primary or without slots itself, get and give none', () => {
  expect(asks(voter(), { currentEpoch: 8n })).toEqual([]);
  const slotless = new Play({ ...voter().state, owners: voter().state.owners.without(me) });
  slotless.pass(100, 'd');
  expect(asks(slotless)).toEqual([]);
});

test('a replica with an old epoch of its primary is refused, and told the newer one', () => {
  const play = voter(3n);
  expect(asks(play)).toEqual(['d <- update']);
  expect(play.lastSent('d', 'update')).toMatchObject({ nodeId: idOf('c'), configEpoch: 3n, slots: Buffer.from(bitmapOf([5, 6])) });
  expect(play.state.lastVoteEpoch).toBe(0n);
  expect(asks(play, { configEpoch: 3n })).toEqual(['d <- auth-ack']);
});

test('a slot that its owner no longer claims is no reason to refuse', () => {
  const play = voter();
  expect(asks(play, { slots: [5, 6, 7] })).toEqual(['d <- update']);
  play.from('b', 'ping', { configEpoch: 9n, currentEpoch: 10n, slots: [] });
  expect(asks(play, { slots: [5, 6, 7] })).toEqual(['d <- auth-ack']);
});
