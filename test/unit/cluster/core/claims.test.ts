import { expect, test } from 'vitest';
import { resetNode } from '../../../../src/cluster/epoch-operations.ts';
import { NodeFlag } from '../../../../src/cluster/node-info.ts';
import { bitmapOf } from '../../../../src/cluster/slot-bitmap.ts';
import type { ClusterState } from '../../../../src/cluster/state.ts';
import { idOf, me, owning, stateWith } from '../support.ts';
import { peerOf, Play } from './play.ts';

const state = { ...stateWith(peerOf('b', { configEpoch: 9n }), peerOf('c')), currentEpoch: 9n };

test('a slot that its owner no longer claimed goes to whoever claims it', () => {
  const play = new Play(owning(state, { 5: idOf('b'), 6: idOf('b') }));
  play.from('b', 'ping', { configEpoch: 9n, currentEpoch: 9n, slots: [6] });
  play.from('c', 'ping', { configEpoch: 1n, currentEpoch: 9n, slots: [5] });
  expect(play.state.owners.at(5)).toBe(idOf('c'));
});

test('once it has been assigned to another owner, an older claim does not get it', () => {
  const play = new Play(owning(state, { 5: idOf('b'), 6: idOf('b') }));
  play.from('b', 'ping', { configEpoch: 9n, currentEpoch: 9n, slots: [6] });
  const assigned = owning(play.state, { 5: me });
  const nodes = new Map(assigned.nodes);
  nodes.set(me, { ...nodes.get(me)!, configEpoch: 12n });
  play.core.adopt(play.nowMs, { ...assigned, nodes, currentEpoch: 12n });
  play.outputs();
  play.from('c', 'ping', { configEpoch: 1n, currentEpoch: 12n, slots: [5] });
  expect(play.state.owners.at(5)).toBe(me);
});

test.each([
  ['goes to the successor of its owner', { shardId: idOf('2') }, 'c'],
  ['goes to whoever replaces a failed owner, whose shard an older Redis does not tell', { flags: NodeFlag.primary | NodeFlag.failed }, 'c'],
  ['stays with its owner when another shard claims it', { shardId: idOf('3') }, 'b'],
])('a slot that is being imported %s', (_, owner, expected) => {
  const members = stateWith(peerOf('b', { configEpoch: 9n, ...owner }), peerOf('c', { shardId: idOf('2') }));
  const play = new Play({ ...owning(members, { 5: idOf('b') }), importingFrom: new Map([[5, idOf('b')]]) });
  play.from('c', 'ping', { configEpoch: 10n, currentEpoch: 10n, slots: [5] });
  expect(play.state.owners.at(5)).toBe(idOf(expected));
  expect([...play.state.importingFrom.keys()]).toEqual([5]);
});

test('a slot that is being imported and has no owner goes to whoever claims it', () => {
  const play = new Play({ ...state, importingFrom: new Map([[5, idOf('b')]]) });
  play.from('c', 'ping', { configEpoch: 10n, currentEpoch: 10n, slots: [5] });
  expect(play.state.owners.at(5)).toBe(idOf('c'));
});

test('a primary of the shard that follows this node, with an old notion of its epoch, changes nothing of it', () => {
  const nodes = new Map(state.nodes);
  nodes.set(me, { ...nodes.get(me)!, configEpoch: 12n });
  nodes.set(idOf('b'), { ...nodes.get(idOf('b'))!, shardId: nodes.get(me)!.shardId });
  const play = new Play({ ...state, nodes, currentEpoch: 12n });
  play.from('b', 'ping', { configEpoch: 10n, currentEpoch: 12n, primaryId: me, flags: 4 });
  expect(play.state.nodes.get(me)!.configEpoch).toBe(12n);
  expect(play.node('b')!.primaryId).toBe(me);
});

test('a replica with an old notion of its primary\'s slots is told who has them', () => {
  const replica = peerOf('d', { flags: NodeFlag.replica, primaryId: idOf('c') });
  const play = new Play(owning({ ...stateWith(peerOf('b', { configEpoch: 9n }), peerOf('c', { configEpoch: 2n }), replica), currentEpoch: 9n }, { 5: idOf('b'), 6: idOf('c') }));
  play.pass(100, 'd');
  play.from('d', 'ping', { configEpoch: 2n, currentEpoch: 9n, primaryId: idOf('c'), flags: NodeFlag.replica, slots: [5, 6] });
  expect(play.lastSent('d', 'update')).toMatchObject({ nodeId: idOf('b'), configEpoch: 9n, slots: Buffer.from(bitmapOf([5])) });
  expect(play.state.owners.at(5)).toBe(idOf('b'));
});

test('a replica that knows its primary\'s slots is told nothing', () => {
  const replica = peerOf('d', { flags: NodeFlag.replica, primaryId: idOf('c') });
  const play = new Play(owning(stateWith(peerOf('b', { configEpoch: 9n }), peerOf('c', { configEpoch: 2n }), replica), { 5: idOf('b'), 6: idOf('c') }));
  play.pass(100, 'd');
  play.from('d', 'ping', { configEpoch: 2n, currentEpoch: 9n, primaryId: idOf('c'), flags: NodeFlag.replica, slots: [6] });
  expect(play.lastSent('d', 'update')).toBeUndefined();
});

test('of two primaries with one epoch, the one with the smaller id takes the next, unless it is the last of all', () => {
  const epochMax = 2n ** 64n - 1n;
  for (const [epoch, next] of [[7n, 8n], [epochMax - 1n, epochMax], [epochMax, epochMax]] as const) {
    const play = new Play(collided(epoch));
    play.from('b', 'ping', { configEpoch: epoch, currentEpoch: epoch });
    expect(play.state).toMatchObject({ currentEpoch: next });
    expect(play.state.nodes.get(me)!.configEpoch).toBe(next);
  }
});

test('a config epoch beyond the current epoch takes that along', () => {
  const play = new Play(state);
  play.from('b', 'ping', { configEpoch: 20n, currentEpoch: 3n });
  expect(play.state.currentEpoch).toBe(20n);
});

/** This node and b, both under one config epoch. */
function collided(epoch: bigint): ClusterState {
  const both = stateWith({ id: me, flags: NodeFlag.myself | NodeFlag.primary, configEpoch: epoch }, peerOf('b', { configEpoch: epoch }));
  return { ...both, currentEpoch: epoch };
}

test('of two that have one epoch, a new claimant gets the slots only when their owner has failed', () => {
  const play = new Play(owning(state, { 5: idOf('b'), 6: idOf('b') }));
  const claim = { configEpoch: 9n, currentEpoch: 9n, slots: [5, 6] };
  play.from('c', 'ping', claim);
  expect(play.state.owners.at(5)).toBe(idOf('b'));
  play.from('c', 'fail', claim, { nodeId: idOf('b') });
  play.from('c', 'ping', claim);
  expect([play.state.owners.at(5), play.state.owners.at(6)]).toEqual([idOf('c'), idOf('c')]);
});

/** Returns a shard whose primary has the slots 1 and 2, and the replica b. c is of another shard. */
function shardLedBy(primaryId: string, allowReplicaMigration: boolean): Play {
  const shardId = idOf('f');
  const replica = { flags: NodeFlag.replica, primaryId, shardId };
  const own = primaryId === me
    ? [{ id: me, shardId }]
    : [{ ...replica, id: me, flags: NodeFlag.myself | NodeFlag.replica }, peerOf('d', { shardId })];
  const members = stateWith(...own, peerOf('b', replica), peerOf('c', { shardId: idOf('3') }));
  return new Play(owning(members, { 1: primaryId, 2: primaryId, 3: idOf('c') }), { allowReplicaMigration });
}

const claims = {
  b: { currentEpoch: 9n, configEpoch: 9n, slots: [1] },
  c: { currentEpoch: 9n, configEpoch: 8n, slots: [2, 3] },
};

test.each([
  ['a', false], ['a', true], ['d', false], ['d', true],
])('the successor of %s is followed whichever claim takes the last slot (replica migration: %s)', (former, allows) => {
  for (const order of [['b', 'c'], ['c', 'b']] as const) {
    const play = shardLedBy(idOf(former), allows);
    for (const letter of order) play.from(letter, 'ping', claims[letter]);
    expect([order, play.node('a')!.primaryId]).toEqual([order, idOf('b')]);
  }
});

test.each(['a', 'd'])('the successor of %s is followed if it has none of the known slots', (former) => {
  const play = shardLedBy(idOf(former), false);
  play.from('c', 'ping', { ...claims.c, slots: [1, 2, 3] });
  play.pass(100);
  expect(play.node('a')!.primaryId).toBe(former === 'a' ? '' : idOf(former));
  play.from('b', 'ping', { ...claims.b, slots: [4] });
  expect(play.node('a')!.primaryId).toBe(idOf('b'));
});

test('a replaced primary that gives its last slot away follows its successor, once it imports no keys', () => {
  const play = shardLedBy(me, false);
  play.from('b', 'ping', claims.b);
  play.core.adopt(play.nowMs, { ...owning(play.state, { 2: idOf('c') }), importingFrom: new Map([[3, idOf('c')]]) });
  play.pass(100);
  expect(play.node('a')!.primaryId).toBe('');
  play.core.adopt(play.nowMs, { ...play.state, importingFrom: new Map() });
  play.pass(100);
  expect(play.node('a')!.primaryId).toBe(idOf('b'));
});

test('a primary without slots keeps the keys that it imports when its replica claims a slot', () => {
  const play = shardLedBy(me, false);
  play.from('c', 'ping', { ...claims.c, slots: [1, 2, 3] });
  play.core.adopt(play.nowMs, { ...play.state, importingFrom: new Map([[3, idOf('c')]]) });
  play.from('b', 'ping', { ...claims.b, slots: [4] });
  expect(play.node('a')!.primaryId).toBe('');
});

test('a primary that is reset leaves the shard in which it may have a successor', () => {
  const reset = resetNode(shardLedBy(me, false).state, false, { nodeId: idOf('8'), shardId: idOf('9') }, 0);
  expect(typeof reset === 'string' ? reset : reset.nodes.get(me)!.shardId).toBe(idOf('9'));
});
