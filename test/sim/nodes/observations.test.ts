/** The checks of subscribers, caches and monitors, on small histories that are right and wrong in known ways. */
import { expect, test } from 'vitest';
import { checkHistory, type Operation, type Step } from './history.ts';
import { Observations } from './observations.ts';

let count = 0;

function done(sentMs: number, answeredMs: number, ...steps: Step[]): Operation {
  return { name: `#${count}`, connection: `c${count++}`, steps, sentMs, answeredMs, outcome: 'done', server: 'n1' };
}

const publish = (token: string, seen = 1): Step => ({ kind: 'publish', key: 'news', token, seen });
const append = (key: string, token: string): Step => ({ kind: 'append', key, token, seen: 1 });
const read = (key: string, ...seen: string[]): Step => ({ kind: 'read', key, seen });
const pipelined = (...operations: Operation[]): Operation[] => operations.map((operation) => Object.assign(operation, { connection: 'pipeline' }));

function check(operations: Operation[], observe: (observations: Observations) => void): () => void {
  const appends = operations.flatMap(({ steps }) => steps).filter(({ kind }) => kind === 'append');
  const ends = new Map(appends.map(({ key, token }) => [key, [token!]]));
  const observations = new Observations();
  observe(observations);
  return () => checkHistory(operations, [], ends, { observe: (order) => observations.check(operations, ends, order) });
}

/** Checks subscribers that each get some tokens between the times 1 and 20. */
function subscribed(operations: Operation[], ...inboxes: string[][]): () => void {
  const [begin, end] = [done(0, 1), done(20, 21)];
  return check([begin, ...operations, end], (observations) => {
    for (const tokens of inboxes) {
      const subscription = { name: 'news', covers: (key: string) => key === 'news', begin, end };
      observations.inboxes.push({ name: 's1', server: 'n1', subscriptions: [subscription], messages: tokens.map((token) => ({ subscription, token })) });
    }
  });
}

test('a subscriber gets each message once that its server has executed while it was subscribed', () => {
  expect(subscribed([done(2, 3, publish('x'))], ['x'])).not.toThrow();
  expect(subscribed([done(2, 3, publish('x'))], [])).toThrow(/x has not reached s1/);
  expect(subscribed([done(2, 3, publish('x'))], ['x', 'x'])).toThrow(/gets x twice/);
  expect(subscribed([done(22, 23, publish('x'))], ['x'])).toThrow(/^messages/);
  expect(subscribed([done(2, 3, publish('x', 0))], ['x'])).toThrow(/x has reached 1 subscriptions/);
  expect(subscribed([done(0.5, 3, publish('x')), done(19, 22, publish('y')), { ...done(2, 3, publish('z')), server: 'n2' }], [])).not.toThrow();
});

test('messages come in an order that fits the history, and in the same for all subscribers', () => {
  const together = [done(2, 5, publish('x', 2)), done(2, 5, publish('y', 2))];
  expect(subscribed(together, ['y', 'x'], ['y', 'x'])).not.toThrow();
  expect(subscribed(together, ['x', 'y'], ['y', 'x'])).toThrow(/reaches s1 later/);
  expect(subscribed(pipelined(...together), ['y', 'x'])).toThrow(/reaches s1 later/);
  expect(subscribed([done(2, 5, publish('x'), publish('y'))], ['y', 'x'])).toThrow(/behind a later one/);
});

test('a client is told to forget a value before it sees any later write', () => {
  const cachedAt = (witness: Operation): (() => void) => {
    const first = done(0, 1, read('data'));
    const operations = [first, ...pipelined(done(2, 9, append('data', 'x')), done(2, 9, append('version', 'y'))), witness];
    return check(operations, ({ cacheEntries }) => cacheEntries.push({ read: first, key: 'data', version: 0, witness }));
  };
  expect(cachedAt(done(3, 4, read('version')))).not.toThrow();
  expect(cachedAt(done(3, 4, read('version', 'y')))).toThrow(/changes data/);
  expect(cachedAt(done(10, 11))).toThrow(/changes data/);
});

test('a monitor is shown the writes of a connection once, in order and without a gap', () => {
  const operations = pipelined(done(2, 3, publish('x')), done(4, 5, publish('y')), done(6, 7, publish('z')));
  const shown = (toMs: number, ...tokens: string[]): (() => void) =>
    check(operations, ({ monitorLogs }) => monitorLogs.push({ name: 'm1', server: 'n1', fromMs: 1, toMs, tokens, scriptTokens: [] }));
  expect(shown(0, 'x', 'y')).not.toThrow();
  expect(shown(9, 'x', 'y')).toThrow(/not shown z/);
  expect(shown(0, 'x', 'z')).toThrow(/not shown y/);
  expect(shown(0, 'y', 'x')).toThrow(/x behind y/);
  expect(shown(0, 'x', 'x')).toThrow(/x twice/);
});
