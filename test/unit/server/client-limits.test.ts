/** A client that is closed at its output limit counts once, however long its socket takes to close. */
import { expect, test } from 'vitest';
import type { Session } from '../../../src/door/clients/session.ts';
import { ClientLimits } from '../../../src/server/doors/client-limits.ts';

test('a client at its output limit is counted and logged once', () => {
  const session = { connection: { isClosed: false, output: { pendingBytes: 200 } }, replies: { earlyBytes: 0 }, who: {}, modes: {}, isListed: true, noteTaken: () => {} } as unknown as Session;
  const events: string[] = [];
  const limits = new ClientLimits({
    config: { values: { timeout: 0, 'client-output-buffer-limit': { normal: { hardBytes: 100, softBytes: 0, softSeconds: 0 } } } },
    pool: { control: { memory: { process: { limitBytes: 0 } } } },
    stats: { add: () => events.push('counted') },
    logger: { warning: () => events.push('logged') },
    door: { sessions: [session], closeNow: () => Object.assign(session.connection, { isClosed: true }) },
  } as unknown as ConstructorParameters<typeof ClientLimits>[0]);
  for (const nowMs of [1000, 2000]) limits.everySecond(nowMs);
  expect([events, session.connection.isClosed]).toEqual([['counted', 'logged'], true]);
});

test.each([
  [1, 1, 'closingBytes', false, 280],
  [1, 20, 'closingBytes', true, 280],
  [20, 0, 'closingBytes', true, 280],
  [1, 1, 'ceilingBytes', true, 280],
  // The data alone has used up the reserve.
  [1, 1, 'ceilingBytes', false, 320],
  [1, 20, 'ceilingBytes', true, 320],
])('a client with %i MB, while all hold %i, above %s is closed: %s', (ownMb, allMb, mark, isClosed, closingMb) => {
  const connection = { isClosed: true, output: { pendingBytes: ownMb * 2 ** 20 } };
  const session = { connection, who: {}, modes: {}, isListed: true } as unknown as Session;
  const process = {
    clientBytesMin: 10 * 2 ** 20, closingBytes: closingMb * 2 ** 20, ceilingBytes: 300 * 2 ** 20,
    exceeds: (asked: string) => [mark, 'closingBytes'].includes(asked),
  };
  const limits = new ClientLimits({
    config: { values: { 'client-output-buffer-limit': { normal: { hardBytes: 0, softBytes: 0 } } } },
    pool: { control: { figures: { sum: () => allMb * 2 ** 20 }, memory: { process } } },
  } as unknown as ConstructorParameters<typeof ClientLimits>[0]);
  expect(limits.isOver(session)).toBe(isClosed);
});
