/** Which clients a door stops reading from as the process fills, and that it always reads them again. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Control } from '../../../src/channel/control.ts';
import { Pressure } from '../../../src/channel/process-memory.ts';
import { ReadPause } from '../../../src/server/doors/read-pause.ts';
import { InputBuffer } from '../../../src/socket/input-buffer.ts';

const mib = 2 ** 20;

function sessionWith(inputBytes: number, traits: object = {}) {
  const input = new InputBuffer();
  if (inputBytes > 0) input.append(new Uint8Array(inputBytes), 0, inputBytes, 0, Infinity);
  const connection = {
    input,
    output: { chunkBytes: 0, queuedBytes: 0 },
    heldBytes: 0,
    isPaused: false,
    pause: (isPaused: boolean) => (connection.isPaused = isPaused),
  };
  const idle = { isListed: true, who: {}, modes: {}, wait: {}, replies: { earlyBytes: 0 }, watchedBytes: 0 };
  return { connection, ...idle, ...traits };
}

/** The clients are an idle one, one in the middle of a command, a protected one, and a group's member. */
function open(unfinishedBytes: number) {
  const control = Control.create(1);
  const marks = { goalBytes: 100, closingBytes: 120, clientShareBytes: 3 * mib, clientBytesMin: mib };
  const threads = { spareThreadCount: 0, spareThreadCountWhenFull: 0 };
  control.memory.process.setMarks({ ...marks, ...threads, criticalBytes: 120, ceilingBytes: 130, dataBytesMax: 50 });
  control.memory.process.limitBytes = 140;
  const sessions = [
    sessionWith(0),
    sessionWith(unfinishedBytes),
    sessionWith(0, { modes: { noEvict: true } }),
    sessionWith(0, { who: { isMember: true } }),
  ];
  const world = { residentBytes: 0 };
  const node = { clock: { uptimeMs: () => Date.now() }, door: { sessions, links: { door: 0 } }, pool: { control } };
  const pause = new ReadPause(node as never, () => world.residentBytes);
  const paused = (): number[] => sessions.flatMap(({ connection }, i) => (connection.isPaused ? i : []));
  return { world, pause, paused, sessions, process: control.memory.process };
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it.each([
  [100, 4, []],
  [110, 2, []],
  [110, 4, [0]],
  [115, 2, [0]],
  [125, 2, [0, 1]],
  [125, 0.25, []],
])('at a resident size of %i, with %d MB of input, pauses the clients %j', (residentBytes, inputMb, expected) => {
  const { world, pause, paused } = open(inputMb * mib);
  world.residentBytes = residentBytes;
  pause.check();
  expect(paused()).toEqual(expected);
});

it('counts a large request that waits for a worker', () => {
  const { world, pause, paused, sessions } = open(0);
  Object.assign(sessions[1]!.replies, { batch: { lent: { bytes: new Uint8Array(4 * mib) } } });
  world.residentBytes = 105;
  pause.check();
  expect(paused()).toEqual([0, 1]);
});

it.each([
  [Pressure.short, []],
  [Pressure.waiting, [0, 1]],
])('with half of the reserve used and the pressure %i, a megabyte pauses the clients %j', (pressure, expected) => {
  const { world, pause, paused, process } = open(mib);
  process.setMarks({ clientBytesMin: 10 * mib } as never);
  [world.residentBytes, process.pressure] = [125, pressure];
  pause.check();
  expect(paused()).toEqual(expected);
});

it.each([
  ['once there is room', 90, 10],
  ['after a second in any case', 125, 1000],
])('reads again %s', (_, residentBytes, ms) => {
  const { world, pause, paused } = open(4 * mib);
  world.residentBytes = 125;
  pause.check();
  world.residentBytes = residentBytes;
  vi.advanceTimersByTime(ms - 1);
  expect(paused()).toEqual([0, 1]);
  vi.advanceTimersByTime(1);
  expect([paused(), vi.getTimerCount()]).toEqual([[], 0]);
});
