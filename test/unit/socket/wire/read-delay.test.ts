/** The wait of requests in the kernel, against a model of its queue that hands out 20 events a turn. */
import { expect, test } from 'vitest';
import { ReadDelay } from '../../../../src/socket/wire/read-delay.ts';

function makeDoor(clientCount: number) {
  const queue = Array.from({ length: clientCount }, () => 'request');
  const delay = new ReadDelay(() => queue.push('marker'));
  let nowMs = 0;
  /** Runs turns of `ms` each, and returns the estimated wait after each. Clients send again at once, unless they `leave`. */
  const run = (count: number, { ms = 1, leave = false } = {}) => Array.from({ length: count }, () => {
    delay.readAtMs = nowMs;
    for (const event of queue.splice(0, 20)) {
      if (event === 'marker') delay.takeMarker();
      else delay.readCount++;
      if (event === 'request' && !leave) queue.push(event);
    }
    nowMs += ms;
    delay.endTurn({ now: () => nowMs });
    return delay.readAtMs - delay.arrivalMs;
  });
  return { queue, run };
}

test('a backlog counts while it lasts, and the markers end with it', () => {
  const { queue, run } = makeDoor(500);
  expect(run(100).at(-1)).toBe(25);
  expect([run(30, { leave: true }).at(-1), queue]).toEqual([0, []]);
});

test('a stall is charged to the requests that were queued, and not to later ones', () => {
  const { run } = makeDoor(500);
  run(90);
  run(1, { ms: 1000 });
  expect(run(25)[0]).toBeGreaterThan(1000);
  expect(Math.max(...run(100))).toBe(25);
});

test('a few clients cause no marker, however long their commands take', () => {
  const { queue, run } = makeDoor(3);
  expect([run(3, { ms: 100 }), queue.length]).toEqual([[0, 0, 0], 3]);
});
