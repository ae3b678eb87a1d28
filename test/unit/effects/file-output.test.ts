import { expect, it, vi } from 'vitest';
import { EffectLog } from '../../../src/effects/effect-log.ts';
import { FileOutput } from '../../../src/effects/file-output.ts';
import { LogControl } from '../../../src/effects/log-control.ts';

/** Publishes `one`, and has another thread act during its write. Returns the writes, with their offsets. */
function writeWhile(action: (log: EffectLog) => void) {
  const control = LogControl.create();
  const writes: string[] = [];
  const output = new FileOutput(control, (_, ring, at, length, offset) => {
    if (writes.push(`${offset} ${Buffer.from(ring.subarray(at, at + length))}`) === 1) action(log);
    return length;
  });
  const log: EffectLog = EffectLog.create(1024, control, output);
  const onWritten = vi.spyOn(output, 'onWrittenForOthers');
  control.keeper.lend();
  publish(log, 'one');
  return { writes, wakeUps: onWritten.mock.calls.length, isLent: control.keeper.isLent };
}

function publish(log: EffectLog, text: string) {
  log.startOver();
  log.append(Buffer.from(text), 0, text.length);
  log.publish();
}

it('the thread that writes a file also writes what others publish meanwhile, and wakes their doors', () => {
  const result = writeWhile((log) => ['two', 'three'].forEach((text) => publish(log, text)));
  expect(result).toEqual({ writes: ['0 one', '3 twothree'], wakeUps: 1, isLent: true });
});

it('effects behind a switch of files are left to the log thread', () => {
  const result = writeWhile((log) => {
    log.switchFile(1, 2);
    publish(log, 'two');
  });
  expect(result).toMatchObject({ writes: ['0 one'], isLent: false });
});
