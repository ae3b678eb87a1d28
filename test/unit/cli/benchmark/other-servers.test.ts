/** `tessera benchmark` with an old peer, and with a source that changes while it is read. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { contendedLoads, resetCommands, usualLoads } from '../../../../src/benchmark/loads.ts';
import { readProfile } from '../../../../src/cli/benchmark/profile.ts';
import { Side, StartOver } from '../../../../src/cli/move/side.ts';
import { failureText } from '../../../../src/cli/usage.ts';
import { isLong } from '../../../support/long-run.ts';

test('each CONFIG SET has one directive, as Redis 6 requires', () => {
  const fills = [() => resetCommands, ...[...usualLoads, ...contendedLoads].map(({ fill }) => fill)];
  // Making the data of all loads takes seconds.
  const tried = fills.filter((fill, i) => isLong || i === 0 || String(fill).includes('CONFIG'));
  const commands = tried.flatMap((fill) => fill().filter(([name]) => name === 'CONFIG'));
  expect(new Set(commands.map(({ length }) => length))).toEqual(new Set([4]));
});

test('a failover of the source gives a message without a stack trace', async () => {
  const side: Partial<Side> = { infos: () => Promise.reject(new StartOver('it has failed over')), close: () => {} };
  const open = vi.spyOn(Side, 'open').mockResolvedValue(side as Side);
  onTestFinished(() => open.mockRestore());
  const endpoint = { name: 'source', address: { socketPath: 'unused' }, access: {}, db: undefined };
  expect(await readProfile(endpoint).catch(failureText)).toBe('it has failed over: run it again');
});
