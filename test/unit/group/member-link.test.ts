import { expect, test, vi } from 'vitest';
import { Config } from '../../../src/config/config.ts';
import { MemberLink } from '../../../src/server/group/member-link.ts';
import { claimPort } from '../../support/free-port.ts';

test('a member that has not started is a cause for a warning only after a minute, and once', async () => {
  const name = `127.0.0.1:${await claimPort()}`;
  const logger = { notice: vi.fn<() => void>(), warning: vi.fn<() => void>() };
  const clock = { now: Date.now, uptimeMs: vi.fn<() => number>(() => 0) };
  const host = { clock, logger, config: new Config(), onFault: vi.fn<() => void>() };
  const link = new MemberLink(host as never, name, { logins: () => [[]] } as never);
  const tryAt = async (ms: number): Promise<unknown[]> => {
    clock.uptimeMs.mockClear().mockReturnValue(ms);
    link.tell();
    await expect.poll(() => clock.uptimeMs.mock.calls.length).toBeGreaterThan(0);
    return [logger.notice.mock.calls.flat(), logger.warning.mock.calls.flat()];
  };
  const waiting = `Waiting for the member ${name} to start: connect ECONNREFUSED ${name}`;
  const silent = `The member ${name} does not answer: connect ECONNREFUSED ${name}`;
  for (const ms of [0, 59_000]) expect(await tryAt(ms)).toEqual([[waiting], []]);
  for (const ms of [60_000, 61_000]) expect(await tryAt(ms)).toEqual([[waiting], [silent]]);
});
