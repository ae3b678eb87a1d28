import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Audience, Interest, Topic } from '../../../src/channel/audience.ts';
import { roundsOf } from '../../support/long-run.ts';
import { twoViews } from './two-views.ts';

const matches = (pattern: Uint8Array, offset: number, length: number, channel: Uint8Array): boolean =>
  Buffer.from(pattern.subarray(offset, offset + length)).equals(channel);

function emptyAudience(): Audience {
  return twoViews((layout) => new Audience(layout))[0];
}

/** Returns the number of clients and their doors. */
function look(audience: Audience, topic: Topic, name: string): [number, number] {
  return [audience.count(topic, Buffer.from(`--${name}--`), 2, name.length, topic === Topic.channel ? matches : undefined), audience.doors];
}

it('knows how many clients each name has and in which doors, whatever comes and goes', () => {
  const audience = emptyAudience();
  const model = new Map<string, number[]>();
  const step = fc.record({ name: fc.integer({ min: 100, max: 999 }).map(String), topic: fc.constantFrom(...Object.values(Topic)), door: fc.nat(3), count: fc.nat(2) });
  const countsOf = (topic: Topic, name: string): number[] => model.get(`${topic} ${name}`) ?? [0, 0, 0, 0];
  fc.assert(fc.property(fc.array(step, { minLength: 100, maxLength: 300 }), (steps) => {
    for (const { name, topic, door, count } of steps) {
      audience.set(topic, name, door, count);
      model.set(`${topic} ${name}`, countsOf(topic, name).with(door, count));
    }
    for (const { name, topic } of steps) {
      const counts = topic <= Topic.pattern ? countsOf(Topic.channel, name).map((count, door) => count + countsOf(Topic.pattern, name)[door]!) : countsOf(topic, name);
      const expected = [counts.reduce((sum, count) => sum + count), counts.reduce((doors, count, door) => doors | (Number(count > 0) << door), 0)];
      expect(look(audience, topic === Topic.pattern ? Topic.channel : topic, name)).toEqual(expected);
    }
    for (const topic of Object.values(Topic)) {
      expect(audience.nameCount(topic)).toBe([...model].filter(([key, counts]) => key.startsWith(`${topic} `) && counts.some((count) => count > 0)).length);
    }
  }), { numRuns: roundsOf(40) });
});

it('finds the prefixes of a key', () => {
  const audience = emptyAudience();
  for (const [door, prefix] of ['', 'user:', 'user:1-', 'users'].entries()) audience.set(Topic.prefix, prefix, door, 1);
  expect([look(audience, Topic.prefix, 'user:1'), look(audience, Topic.prefix, 'x')]).toEqual([[2, 0b11], [1, 0b1]]);
});

it('keeps the interest of a door that shares its bit with another', () => {
  const audience = emptyAudience();
  for (const door of [1, 33, 2]) audience.setInterest(Interest.commands, door, true);
  for (const door of [1, 2]) audience.setInterest(Interest.commands, door, false);
  expect([audience.doorsWith(Interest.commands), audience.doorsWith(Interest.changes)]).toEqual([0b10, 0]);
});

it('uses the room of patterns that have gone again', () => {
  const audience = emptyAudience();
  audience.set(Topic.pattern, 'stays', 0, 3);
  for (let i = 0; i < 60; i++) {
    const pattern = String(i).repeat(500_000);
    expect(audience.hasRoom(Topic.pattern, [pattern])).toBe(true);
    for (const count of [1, 0]) audience.set(Topic.pattern, pattern, 0, count);
  }
  expect(audience.hasRoom(Topic.pattern, ['x'.repeat(9_000_000), 'y'.repeat(9_000_000)])).toBe(false);
  expect(look(audience, Topic.channel, 'stays')).toEqual([3, 1]);
});

it('finds the channels that are left when most have gone', () => {
  const audience = emptyAudience();
  const names = Array.from({ length: 5000 }, (_, i) => `room:${i}`);
  for (const name of names) audience.set(Topic.channel, name, 1, 2);
  for (const name of names.slice(20)) audience.set(Topic.channel, name, 1, 0);
  const counts = names.map((name) => look(audience, Topic.channel, name)[0]);
  expect(counts).toEqual(names.map((_, i) => (i < 20 ? 2 : 0)));
});
