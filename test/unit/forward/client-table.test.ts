import { describe, expect, test } from 'vitest';
import { type ClientEvent, type ClientState, type Kept, phaseOf, transitionOf } from '../../../src/forward/group/client-table.ts';

/** The next state and the action; `ignored`; or `never` for what cannot happen. */
type Outcome = string | Record<Kept, string>;
const [ignored, never] = ['ignored', 'never'];
const [strand, giveUp, close] = ['stranded strand', 'stranded giveUp', 'closing close'];

const kinds: readonly Kept[] = ['nothing', 'remote', 'remotePinned', 'local', 'localPinned'];
const by = (usual: string, others: Partial<Record<Kept, string>>): Outcome =>
  ({ nothing: usual, remote: usual, remotePinned: usual, local: usual, localPinned: usual, ...others });

const usual: Record<ClientEvent, Outcome> = {
  needed: ignored, accepted: never, linkEnded: never, handover: 'same retire', failover: 'same retire',
  successorWaits: ignored, primaryServes: ignored, noPrimary: ignored, rejoined: ignored, rejoinedHere: ignored, refused: ignored,
  timeout: never, left: 'unlinked release',
};
const failover = by('same retire', { local: strand, localPinned: strand });
const handover = by('same retire', { remote: 'draining drain', local: 'draining drain', localPinned: strand });

const expected: Record<ClientState, Record<ClientEvent, Outcome>> = {
  unlinked: { ...usual, needed: 'greeting greet', failover, handover: by('same retire', { local: 'draining drain', localPinned: strand }) },
  greeting: { ...usual, accepted: 'linked serve', linkEnded: by(strand, { nothing: 'unlinked retry' }), failover, handover },
  linked: { ...usual, needed: 'greeting greet', linkEnded: by(strand, { nothing: 'unlinked wake' }), failover, handover },
  draining: { ...usual, accepted: 'parked park', linkEnded: giveUp, primaryServes: 'late none', noPrimary: 'late none', timeout: close },
  late: { ...usual, accepted: giveUp, linkEnded: giveUp, timeout: close },
  parked: { ...usual, linkEnded: ignored, successorWaits: 'rejoining rejoin', primaryServes: giveUp, noPrimary: giveUp, timeout: close },
  rejoining: {
    ...usual, accepted: ignored, linkEnded: giveUp, rejoined: 'linked wake', rejoinedHere: 'unlinked wake', refused: giveUp, timeout: close,
  },
  stranded: { ...usual, successorWaits: 'closing announce', primaryServes: 'closing announce', timeout: close },
  closing: { ...usual, accepted: ignored, linkEnded: ignored },
};
const states = Object.keys(expected) as ClientState[];
const events = Object.keys(usual) as ClientEvent[];

describe.each(states)('a client that is %s', (state) => {
  test.each(events)('at %s', (event) => {
    for (const kept of kinds) {
      const outcome = expected[state][event];
      const text = (typeof outcome === 'string' ? outcome : outcome[kept]).replace(ignored, 'same none').replace('same', state);
      const transition = transitionOf(state, event, kept);
      expect(transition === undefined ? never : `${transition.next} ${transition.action}`, `with ${kept}`).toBe(text);
    }
  });
});

/** Whether any events but RESET have a client served again after this one. */
function isServedAfter(state: ClientState, event: ClientEvent, kept: Kept): boolean {
  const reached = new Set([transitionOf(state, event, kept)!.next]);
  for (const from of reached) {
    for (const later of events) for (const kind of kinds) if (later !== 'left') reached.add(transitionOf(from, later, kind)?.next ?? from);
  }
  return [...reached].some((each) => phaseOf[each] === 'serving');
}

test('a listener that may have missed a message is never served again', () => {
  for (const state of ['greeting', 'linked', 'draining', 'rejoining'] as const) expect(isServedAfter(state, 'linkEnded', 'remote')).toBe(false);
  for (const state of ['draining', 'parked'] as const) expect(isServedAfter(state, 'primaryServes', 'remote')).toBe(false);
  expect(isServedAfter('unlinked', 'failover', 'local')).toBe(false);
  expect(isServedAfter('linked', 'handover', 'remote')).toBe(true);
});
