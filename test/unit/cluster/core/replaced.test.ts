/** A member at whose address another node answers. a is this node; a, b and c vote, and d replicates b. */
import { expect, test } from 'vitest';
import { NodeFlag } from '../../../../src/cluster/node-info.ts';
import { idOf, me, owning, stateWith } from '../support.ts';
import { gossiping, gossipOf, nodeTimeoutMs, peerOf, Play } from './play.ts';

const replica = { primaryId: idOf('b'), flags: NodeFlag.replica };
const suspected = NodeFlag.primary | NodeFlag.maybeFailed | NodeFlag.noAddress;

function cluster(): Play {
  const members = stateWith(peerOf('b', { configEpoch: 1n }), peerOf('c', { configEpoch: 2n }), peerOf('d', replica));
  const play = new Play({ ...owning(members, { 1: me, 2: idOf('b'), 3: idOf('c') }), currentEpoch: 2n });
  play.pass(100, 'bcd');
  return play;
}

function replaced(): Play {
  const play = cluster();
  play.backFrom('b', 'pong', { sender: idOf('e') });
  return play;
}

/** Lets time go by, in which c answers. */
function pass(play: Play, ms: number): void {
  for (let passedMs = 0; passedMs < ms; passedMs += 100) {
    play.pass(100, 'cd');
    play.backFrom('c', 'pong', { currentEpoch: 2n, configEpoch: 2n, slots: [3] });
  }
}

test('is suspected after the node timeout, and has failed once a majority says so', () => {
  const play = replaced();
  pass(play, nodeTimeoutMs - 100);
  expect(play.flags('b')).toBe('master,noaddr');
  pass(play, 300);
  expect(play.flags('b')).toBe('master,fail?,noaddr');
  expect(play.lastSent('c', 'pong')).toMatchObject({
    gossip: expect.arrayContaining([expect.objectContaining({ nodeId: idOf('b'), flags: suspected })]),
  });
  const report = gossiping(gossipOf('b', { flags: suspected, ip: '', port: 0, busPort: 0 }));
  play.from('c', 'ping', { currentEpoch: 2n, configEpoch: 2n, slots: [3] }, report);
  expect(play.flags('b')).toBe('master,fail,noaddr');
});

test('has failed after twice that time where the other voters never report it, as Redis does not', () => {
  const play = replaced();
  pass(play, 2 * nodeTimeoutMs - 100);
  expect(play.lastSent('c', 'fail')).toBeUndefined();
  pass(play, 300);
  expect(play.lastSent('c', 'fail')).toMatchObject({ nodeId: idOf('b') });
});

test('is not called failed by a node that is cut off, since it may have moved', () => {
  const play = replaced();
  play.pass(5 * nodeTimeoutMs);
  expect(play.flags('b')).toBe('master,fail?,noaddr');
});

test('is suspected if it had no address at the start', () => {
  const play = new Play(stateWith(peerOf('b', { ip: '', flags: NodeFlag.primary | NodeFlag.noAddress })));
  play.pass(nodeTimeoutMs + 200);
  expect(play.flags('b')).toMatch(/fail/);
});

test('a node names the address at which members reach it, once none uses the one that it knows', () => {
  const play = new Play(stateWith({ id: me, ip: '10.0.0.9', busPort: 17_000 }, peerOf('b'), peerOf('c')));
  play.from('d', 'ping');
  expect(play.node('a')!.ip).toBe('10.0.0.9');
  play.from('c', 'ping');
  expect(play.node('a')!.ip).toBe('10.0.0.1');
});

test('a node that members reach at several addresses keeps the one that it had', () => {
  const play = new Play(stateWith({ id: me, ip: '10.0.0.9', busPort: 17_000 }, peerOf('b'), peerOf('c')));
  play.reachedAt.set('b', '10.0.0.9');
  for (const letter of 'cbc') play.from(letter, 'ping');
  expect(play.node('a')!.ip).toBe('10.0.0.9');
});

test('a vote goes to the candidate, and not to whoever has its address', () => {
  const play = cluster();
  play.from('c', 'fail', {}, { nodeId: idOf('b') });
  play.from('d', 'ping', replica);
  const link = play.core.memberLinks().find(({ nodeId, isInbound }) => isInbound && nodeId === idOf('d'))!;
  const { header } = play.lastSent('d', 'pong')!;
  const request = { ...header!, ...replica, sender: idOf('d'), currentEpoch: 3n, configEpoch: 2n };
  play.core.receive(play.nowMs, link.id, { kind: 'auth-req', header: request });
  const sent = play.core.takeOutputs().filter((output) => output.do === 'send');
  expect(sent).toMatchObject([{ link: link.id, message: { kind: 'auth-ack' } }]);
});

test('only the answer to a later ping shows that a member still has its address', () => {
  const play = cluster();
  const sinceMs = play.nowMs;
  const hasAnswered = (): boolean => play.core.pingUnlessAnswered(++play.nowMs, idOf('b'), sinceMs);
  expect(hasAnswered()).toBe(false);
  play.backFrom('b', 'pong');
  expect(hasAnswered()).toBe(false);
  expect(play.outputs()).toContain('b <- ping');
  play.backFrom('b', 'pong');
  expect(hasAnswered()).toBe(true);
});
