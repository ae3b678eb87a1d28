/** How soon a silent primary is found out, and how often a dead node is dialled. a is this node; b, c and e vote. */
import { expect, test } from 'vitest';
import { MessageFlag, type PingMessage } from '../../../../src/cluster/bus/message.ts';
import { NodeFlag } from '../../../../src/cluster/node-info.ts';
import { idOf, me, owning, stateWith } from '../support.ts';
import { Play, gossipOf, gossiping, peerOf, quiet } from './play.ts';

const nodeTimeoutMs = 10_000;
const slotsOf = { b: [1], c: [2], e: [3] };

/** Returns a replica of c that has just heard all three. */
function replica(): Play {
  const members = stateWith(
    { id: me, flags: NodeFlag.myself | NodeFlag.replica, primaryId: idOf('c') },
    ...[...'bce'].map((letter) => peerOf(letter)),
  );
  const play = new Play(owning(members, { 1: idOf('b'), 2: idOf('c'), 3: idOf('e') }), {
    nodeTimeoutMs,
    pingIntervalMs: Infinity,
  });
  play.pass(100, 'bce');
  for (const letter of ['b', 'c', 'e'] as const) answer(play, letter);
  return play;
}

function answer(play: Play, letter: keyof typeof slotsOf, body: object = {}): string[] {
  return play.backFrom(letter, 'pong', { slots: slotsOf[letter] }, body);
}

test('a replica pings its primary after a tenth of the timeout, and tells all once that it misses the pong', () => {
  const play = replica();
  expect(play.pass(1100)).toEqual(['c <- ping']);
  expect(play.pass(600)).toEqual(['b <- pong', 'c <- pong', 'e <- pong']);
  const { header, gossip } = play.lastSent('b', 'pong') as PingMessage;
  expect(header.messageFlags & MessageFlag.alarm).not.toBe(0);
  expect(gossip.filter(({ pingSentSeconds }) => pingSentSeconds > 0).map(({ nodeId }) => nodeId)).toEqual([idOf('c')]);
  expect(play.pass(2000)).toEqual([]);
});

test('an alarm has the missed node pinged, and ordinary gossip does not', () => {
  const play = replica();
  const missed = gossiping(gossipOf('e', { pingSentSeconds: 1 }));
  expect(play.from('b', 'pong', { slots: [1] }, missed)).toEqual([]);
  expect(play.from('b', 'pong', { slots: [1], messageFlags: MessageFlag.alarm }, missed)).toEqual(['e <- ping']);
});

test('a replica asks voters that do not report its primary by themselves, and tells all of the failure', () => {
  const play = replica();
  const reported = gossiping(gossipOf('c', { flags: NodeFlag.primary | NodeFlag.maybeFailed }));
  while (play.flags('c') === 'master') {
    play.pass(100, 'bce');
    for (const letter of ['b', 'e'] as const) answer(play, letter);
  }
  expect(play.pass(700, 'bce')).toEqual(expect.arrayContaining(['b <- ping', 'e <- ping']));
  answer(play, 'b', reported);
  expect(quiet(answer(play, 'e', reported))).toEqual(expect.arrayContaining(['b <- fail', 'e <- fail']));
});

test('a dead node is dialled every third of a timeout, and at once when it is heard', () => {
  const play = new Play(stateWith(peerOf('b')), { nodeTimeoutMs });
  const dials = (ms: number): number => play.pass(ms).filter((line) => line === 'connect b').length;
  expect(dials(500)).toBe(5);
  dials(nodeTimeoutMs);
  expect(dials(nodeTimeoutMs + 200)).toBe(3);
  play.from('b', 'ping');
  expect(dials(100)).toBe(1);
});

test('a node at rest ticks every fifteenth of a timeout, and ten times a second once a pong is overdue', () => {
  const play = replica();
  play.pass(1000);
  expect(play.core.tickDelayMs).toBe(666);
  expect(play.pass(100)).toEqual(['c <- ping']);
  expect(play.core.tickDelayMs).toBe(666);
  play.pass(100);
  expect(play.core.tickDelayMs).toBe(100);
});
