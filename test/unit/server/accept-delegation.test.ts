import { expect, test } from 'vitest';
import { AcceptDelegation } from '../../../src/server/doors/accept-delegation.ts';

/** Returns a function that plays a rate of short connections, and tells who accepts then. */
function nodeWith(doorCount: number) {
  let accepter = 'main';
  const clients = { closedCount: 0 };
  const doors = Array.from({ length: doorCount }, () => ({ now() {}, mailbox: { post() {} } }));
  const door = { throttle: {}, sessions: { count: 0, takeIndex: () => 0 } };
  const delegation = new AcceptDelegation({
    host: { config: { values: { maxclients: 10_000 } }, door },
    logger: { verbose() {} },
    listeners: { delegate: () => (accepter = 'doors'), resume: () => (accepter = 'main') },
    clients,
    memberHosts: new Set(),
    active: () => doors,
    askInPlace: () => [],
  } as never);
  return (perSecond: number, seconds: number) => {
    for (let tick = 0; tick < seconds * 10; tick++) {
      clients.closedCount += perSecond / 10;
      delegation.tick();
    }
    return accepter;
  };
}

test('a single door accepts from a lower rate on than several', () => {
  expect([nodeWith(1)(100, 2), nodeWith(1)(300, 2)]).toEqual(['main', 'doors']);
  expect([nodeWith(2)(1500, 2), nodeWith(2)(3000, 2)]).toEqual(['main', 'doors']);
});

test('doors go on accepting between bursts', () => {
  const play = nodeWith(1);
  expect([play(2000, 1), play(0, 4), play(2000, 0.2), play(0, 4)]).toEqual(['doors', 'doors', 'doors', 'doors']);
  expect(play(0, 2)).toBe('main');
});
