import { expect, it } from 'vitest';
import type { Session } from '../../../src/door/clients/session.ts';
import { WaitState } from '../../../src/door/clients/wait-state.ts';
import { Wait } from '../../../src/door/clients/wait.ts';
import { Waiting } from '../../../src/door/clients/waiting.ts';
import { stepsOf } from '../../support/steps.ts';

const client = (): Session => ({ wait: new WaitState() }) as Session;

it('a client that blocks again and again among many is as quick as a new one, and joins at the end', () => {
  const waiting = new Waiting(
    { admits: () => true, isReadingFor: () => false },
    () => {},
    () => {},
  );
  const [first, ...others] = Array.from({ length: 10_000 }, client);
  for (const each of [first!, ...others]) waiting.begin(each, Wait.keys);
  const cost = (next: () => Session): number =>
    stepsOf(() => {
      for (let i = 0; i < 20_000; i++) {
        const session = next();
        waiting.end(session);
        waiting.begin(session, Wait.keys);
        waiting.end(session);
      }
    });
  expect(cost(() => first!)).toBeLessThan(2 * cost(client) + 10);
  waiting.begin(first!, Wait.keys);
  const line = [...waiting.for(Wait.keys)];
  expect([line.length, line.indexOf(others[0]!), line.indexOf(first!)]).toEqual([10_000, 0, 9999]);
});
