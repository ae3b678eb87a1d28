/** The checker of histories, on small ones that are right and wrong in known ways. */
import { expect, test } from 'vitest';
import { checkHistory, type Loss, type Operation, type Step } from './history.ts';
import { checkJobs } from './jobs.ts';

let count = 0;

function done(sentMs: number, answeredMs: number, ...steps: Step[]): Operation {
  return { name: `#${count}`, connection: `c${count++}`, steps, sentMs, answeredMs, outcome: 'done' };
}

const unanswered = (sentMs: number, ...steps: Step[]): Operation => ({ ...done(sentMs, Infinity, ...steps), outcome: 'unknown' });
const append = (key: string, token: string, seen: number): Step => ({ kind: 'append', key, token, seen });
const read = (key: string, ...seen: string[]): Step => ({ kind: 'read', key, seen });
const cached = (kind: Step['kind'], seen: string | null): Step => ({ kind, key: 'c', seen, mayVanish: true });
const get = (atMs: number, seen: string | null): Operation => done(atMs, atMs + 1, cached('get', seen));
const swap = (atMs: number, token: string, seen: string | null): Operation =>
  done(atMs, atMs + 1, { ...cached('swap', seen), token });

function check(operations: Operation[], ends: Record<string, string[]>, losses: Loss[] = [], streams: string[][] = []): () => number {
  return () => checkHistory(operations, losses, new Map(Object.entries(ends)), { streams });
}

test('a read may miss a write that is under way, but none that was answered', () => {
  expect(check([done(0, 3, append('a', 'x', 1)), done(2, 4, read('a'))], { a: ['x'] })()).toBe(2);
  expect(check([done(0, 1, append('a', 'x', 1)), done(2, 4, read('a'))], { a: ['x'] })).toThrow(/^serial order/);
});

test('nobody sees half a transaction, and no crash leaves half of one', () => {
  const both = [append('a', 'x', 1), append('b', 'y', 1)];
  expect(check([done(0, 9, ...both), done(1, 2, read('a', 'x'), read('b'))], { a: ['x'], b: ['y'] })).toThrow(/^serial order/);
  expect(check([unanswered(0, ...both)], { a: ['x'], b: [] })).toThrow(/^atomic/);
});

test('an answered write may be lost only in the time of an allowed loss, and only if it was not confirmed', () => {
  const write = done(5, 6, append('a', 'x', 1));
  expect(check([write], { a: [] }, [{ kind: 'power', fromMs: 4, toMs: 9 }])()).toBe(0);
  expect(check([write], { a: [] }, [{ kind: 'power', fromMs: 7, toMs: 9 }])).toThrow(/^acknowledged/);
  expect(check([{ ...write, survives: 'power' }], { a: [] }, [{ kind: 'power', fromMs: 4, toMs: 9 }])).toThrow(/^acknowledged/);
});

test('a write takes effect once, and not at all if it was refused', () => {
  expect(check([unanswered(0, append('a', 'x', 1))], { a: ['x', 'x'] })).toThrow(/more often/);
  expect(check([{ ...done(0, 1, append('a', 'x', 1)), outcome: 'refused' }], { a: ['x'] })).toThrow(/^replies/);
});

test('a crash leaves no write of a connection without those before it', () => {
  const pipeline = [append('a', 'x', 1), append('b', 'y', 1)].map((step) => ({ ...unanswered(0, step), connection: 'one', mustPrecede: true }));
  expect(check(pipeline, { a: ['x'], b: [] })()).toBe(0);
  expect(check(pipeline, { a: [], b: ['y'] })).toThrow(/is there without/);
});

test('counters, registers and queues do not go back', () => {
  expect(check([done(0, 1, { kind: 'add', key: 'n', seen: 1 }), done(2, 3, { kind: 'add', key: 'n', seen: 1 })], {})).toThrow(/both are write 1/);
  const sets = ['x', 'y'].map((token, i) => done(2 * i, 2 * i + 1, { kind: 'set', key: 'r', token }));
  expect(check([...sets, done(4, 5, { kind: 'get', key: 'r', seen: 'x' })], {})).toThrow(/^serial order/);
  const pushes = ['x', 'y'].map((token) => done(0, 1, { kind: 'push', key: 'q', token }));
  const pops = ['y', 'x'].map((seen, i) => done(2 + 2 * i, 3 + 2 * i, { kind: 'pop', key: 'q', seen }));
  expect(check([...pushes, ...pops], { q: [], 'q:done': ['x', 'y'] })).toThrow(/^serial order/);
});

test('a register that may be evicted may vanish, but has no older value and does not come back', () => {
  expect(check([swap(0, 'x', null), get(2, 'x'), get(4, null), swap(6, 'y', null), get(8, 'y')], {})()).toBe(5);
  expect(check([swap(0, 'x', null), get(2, null), get(4, 'x')], {})).toThrow(/^serial order/);
  expect(check([swap(0, 'x', null), swap(2, 'y', null), get(4, 'x')], {})).toThrow(/^serial order/);
  expect(check([swap(0, 'x', null), { ...get(2, null), mayBeStale: true }, get(4, 'x')], {})()).toBe(3);
  const lasting = [swap(0, 'x', null), get(2, null)];
  for (const { steps } of lasting) Object.assign(steps[0]!, { mayVanish: false });
  expect(check(lasting, {})).toThrow(/^serial order/);
});

test('replicas get writes in an order that fits what clients have seen', () => {
  const writes = [done(0, 1, append('a', 'x', 1)), done(2, 3, append('b', 'y', 1))];
  expect(check(writes, { a: ['x'], b: ['y'] }, [], [['x', 'y']])()).toBe(2);
  expect(check(writes, { a: ['x'], b: ['y'] }, [], [['y', 'x']])).toThrow(/stream for replicas/);
});

const give = (key: string, token: string): Step => ({ kind: 'give', key, token });
const take = (fromA: string | null, fromB: string | null): Step[] => [{ kind: 'take', key: 'a', seen: fromA }, { kind: 'take', key: 'b', seen: fromB }];

test('a pop on two keys gets the first job, and no job is lost or popped twice', () => {
  const jobs = (left: string[], ...pops: Operation[]) => () => {
    const operations = [done(1, 2, give('a', 'x')), done(3, 4, give('b', 'y')), ...pops];
    return checkHistory(operations, [], new Map(), { constrain: (order) => checkJobs(operations, left, order, () => undefined) });
  };
  expect(jobs(['y'], done(0, 5, ...take('x', null)))()).toBe(3);
  expect(jobs(['x'], done(0, 5, ...take(null, 'y')))).toThrow(/passes over/);
  expect(jobs([], done(0, 5, ...take(null, 'y')), done(6, 7, ...take('x', null)))).toThrow(/would have got that job/);
  expect(jobs(['x', 'y'], done(0, 5, ...take('x', null)))).toThrow(/twice/);
  expect(jobs(['y'])).toThrow(/lost/);
});
