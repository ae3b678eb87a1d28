import { expect, it } from 'vitest';
import { AnswerTime } from '../../../src/replication/answer-time.ts';
import { timeoutTicks } from '../../../src/replication/in-sync.ts';
import { type Field, Laggards } from '../../../src/replication/laggards.ts';

function fieldOf(delaysMs: Record<string, number>, keptCount = 1): Field {
  return { delaysMs: new Map(Object.entries(delaysMs)), keptCount };
}

function droppedIn(laggards: Laggards, field: Field, tickCount = timeoutTicks + 1): string[] {
  return Array.from({ length: tickCount }, () => laggards.tick(field)).flat();
}

it.each<[Record<string, number>, number, string[]]>([
  [{ a: 2, b: 400 }, 1, ['b']],
  [{ a: 2, b: 160 }, 1, []],
  [{ a: 400, b: 400 }, 1, []],
  [{ a: 3000, b: 4500 }, 1, []],
  [{ a: 5000 }, 1, []],
  [{ a: 2, b: 400 }, 2, []],
  [{ a: 2, b: 2, c: 400, d: 400 }, 2, ['c', 'd']],
  [{ a: 2, b: 400, c: 400, d: 2000 }, 2, ['d']],
])('of the delays %j, of which %i have to stay, drops %j', (delaysMs, keptCount, dropped) => {
  expect(droppedIn(new Laggards(1000), fieldOf(delaysMs, keptCount))).toEqual(dropped);
});

it('a replica that is late now and then stays', () => {
  const laggards = new Laggards(1000);
  for (let round = 0; round < 10; round++) {
    expect(droppedIn(laggards, fieldOf({ a: 2, b: 900 }), 5)).toEqual([]);
    expect(droppedIn(laggards, fieldOf({ a: 2, b: 2 }), 5)).toEqual([]);
  }
});

it('a dropped replica stays out twice as long each time, unless it is needed', () => {
  const laggards = new Laggards(1000);
  const barredTicks = [1, 2, 3].map(() => {
    droppedIn(laggards, fieldOf({ a: 2, b: 400 }));
    expect(laggards.admits('b', 400, fieldOf({}))).toBe(true);
    let count = 0;
    for (; !laggards.admits('b', 2, fieldOf({ a: 2 })); count++) laggards.tick(fieldOf({ a: 2 }));
    return count;
  });
  expect(barredTicks).toEqual([10, 20, 40]);
  expect(laggards.admits('b', 400, fieldOf({ a: 2 }))).toBe(false);
});

it('a dropped replica returns only when it has kept up for a timeout', () => {
  const laggards = new Laggards(1000);
  const answers = (count: number, delayMs: number, otherMs: number): boolean[] =>
    Array.from({ length: count }, () => {
      laggards.tick(fieldOf({ a: otherMs }));
      return laggards.admits('b', delayMs, fieldOf({ a: otherMs }));
    });
  droppedIn(laggards, fieldOf({ a: 2, b: 400 }));
  expect([...answers(50, 400, 2), ...answers(3, 400, 100), ...answers(1, 400, 2)]).not.toContain(true);
  expect(answers(timeoutTicks, 2, 2).indexOf(true)).toBe(timeoutTicks - 1);
});

it('a replica that answers notes at once is as slow as its acknowledgements, while it owes some', () => {
  const time = new AnswerTime();
  time.noteAnswered(1);
  time.tick(100, 50, 40);
  time.tick(200, 60, 40);
  expect(time.delayMs(400)).toBe(300);
  time.noteAcknowledged(700, 50);
  expect(time.delayMs(750)).toBe(600);
  time.tick(800, 60, 60);
  expect(time.delayMs(800)).toBe(1);
});
