import { expect, test } from 'vitest';
import { type FsyncPolicyName, LogControl } from '../../../src/effects/log-control.ts';
import { DiskMonitor } from '../../../src/server/persistence/disk-monitor.ts';
import { samplePeriodMs } from '../../../src/server/threads/thread-rule.ts';

function monitor(policy: FsyncPolicyName, timeoutMs = 1000) {
  const logs = [{ written: 0, consumed: 0, durable: 0 }, { written: 0, consumed: 0, durable: 0 }];
  const logControl = LogControl.create(policy);
  const disk = new DiskMonitor({ values: { 'disk-timeout': timeoutMs }, logs, logControl, logger: { notice() {}, warning() {} } });
  const after = (ms: number, step?: () => unknown) => {
    for (let passedMs = 0; passedMs < ms; passedMs += samplePeriodMs) {
      step?.();
      disk.sample();
    }
    return (['isSlow', 'isStalled', 'holdsReplies'] as const).filter((name) => disk[name]).join(' ');
  };
  return { log: logs[0]!, other: logs[1]!, logControl, after };
}

test('a log that is always behind but moves is no stall, and hides none of another log', () => {
  const { log, other, after } = monitor('everysec');
  const move = () => { log.consumed = log.written++; };
  expect(after(5000, move)).toBe('');
  other.written = 1;
  expect([after(1000, move), after(100, move)]).toEqual(['isSlow', 'isSlow isStalled holdsReplies']);
  other.consumed = 1;
  expect([after(5000, move), after(1000, move)]).toEqual(['isSlow', '']);
});

test.each([
  ['always', 1000, 'isSlow isStalled holdsReplies'], ['everysec', 1000, 'isSlow isStalled'], ['always', 0, ''],
] as const)('a sync that hangs under %s with a timeout of %i', (policy, timeoutMs, expected) => {
  const { log, logControl, after } = monitor(policy, timeoutMs);
  log.written = log.consumed = 1;
  logControl.keeper.setSyncing(true);
  expect(after(2000)).toBe(expected);
});

test('a disk that answers with errors is not stalled', () => {
  const { log, logControl, after } = monitor('always');
  log.written = 1;
  logControl.setError(5);
  expect(after(2000)).toBe('');
});
