/** The oldest platform that docs/operations.md names: an x64 CPU with nothing beyond SSE2, where V8 has no SIMD. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { belowFloor } from '../../src/memory/platform-floor.ts';
import { claimPort } from '../support/free-port.ts';
import { isLong } from '../support/long-run.ts';
import type { RespClient } from '../support/resp-client.ts';
import { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';

const program = new URL('../../dist/src/main.js', import.meta.url).pathname;
const nodeOptions = readFileSync(new URL('../../src/node-options.txt', import.meta.url), 'utf8')
  .trim()
  .split(' ');
const isX64 = process.arch === 'x64';
const hasQemu = spawnSync('qemu-x86_64', ['--version']).status === 0;
const features = ['sse3', 'ssse3', 'sse4-1', 'sse4-2', 'avx', 'avx2', 'fma3', 'bmi1', 'bmi2', 'lzcnt', 'popcnt'];
const withoutFeatures = [process.execPath, ...features.map((feature) => `--no-enable-${feature}`)];
const emulated = ['qemu-x86_64', '-cpu', 'qemu64', process.execPath];
const emulatedMs = 600_000;

/** Repeats patterns of each length up to 40, since LZF copies those in different ways. */
const text = Array.from({ length: 40 }, (_, i) => 'abcdefghijklmnopqrstuvwxyz0123456789ABCD'.slice(i).repeat(9)).join();
const forms = ['Q8', 'NOQUANT', 'BIN'];
const vectorOf = (seed: number): number[] => Array.from({ length: 37 }, (_, i) => Math.sin(seed * 37 + i));

async function start([command, ...args]: readonly string[], dir: string): Promise<Server> {
  const port = await claimPort();
  const directives = ['--bind', '127.0.0.1', '--port', `${port}`, '--dir', dir, '--cores', '1', '--rehearsal', 'no'];
  const launch = { command: command!, args: [...args, ...nodeOptions, program, ...directives], dir };
  return await new Server({ ...launch, address: { host: '127.0.0.1', port }, readyTimeoutMs: emulatedMs }).ready();
}

async function fill(client: RespClient, prefix: string): Promise<void> {
  await client.call('SET', `${prefix}text`, text);
  for (const form of forms) {
    await client.pipeline([1, 2, 3, 4].map((i) => ['VADD', prefix + form, 'VALUES', 37, ...vectorOf(i), i, form]));
  }
  expect(await client.call('SAVE')).toBe('OK');
}

function read(client: RespClient, prefix: string): Promise<unknown[]> {
  const searches = forms.map((form) => ['VSIM', prefix + form, 'VALUES', 37, ...vectorOf(9), 'WITHSCORES']);
  const bits = [
    ['BITOP', 'ONE', 'bits', `${prefix}text`, 'none'],
    ['BITCOUNT', 'bits'],
    ['DIGEST', 'bits'],
  ];
  return client.pipeline([['GET', `${prefix}text`], ...searches, ['EVAL', 'return math.floor(7.5)', 0], ...bits]);
}

/** Passes a snapshot from this CPU to the old one and back. Returns what was read on the way. */
async function passAround(oldCpu: readonly string[]): Promise<unknown[][]> {
  const dir = makeTempDir('cpu');
  const first = await startTessera({ dir });
  const firstClient = await connect(first);
  await fill(firstClient, 'new:');
  const expected = await read(firstClient, 'new:');
  expect(expected.slice(0, -2)).toEqual([
    text,
    ...forms.map(() => expect.objectContaining({ length: 8 })),
    7,
    text.length,
  ]);
  await first.kill();

  const old = await start(oldCpu, dir);
  const oldClient = await connect(old);
  await fill(oldClient, 'old:');
  const onOldCpu = [await read(oldClient, 'new:'), await read(oldClient, 'old:')];
  await old.kill();

  return [expected, ...onOldCpu, await read(await connect(await startTessera({ dir })), 'old:')];
}

describe('a server loads and saves snapshots, and works on vectors and bits as on any other CPU', () => {
  test.runIf(isX64)('when V8 uses nothing beyond SSE2', async () => {
    const [expected, ...others] = await passAround(withoutFeatures);
    expect(others).toEqual([expected, expected, expected]);
  });

  test.runIf(isLong && isX64 && hasQemu)("on QEMU's default CPU", { timeout: emulatedMs }, async () => {
    const [expected, ...others] = await passAround(emulated);
    expect(others).toEqual([expected, expected, expected]);
  });
});

test('a start without WebAssembly ends with one sentence', () => {
  const words = ['--jitless', program, '--bind', '127.0.0.1', '--port', '0', '--dir', makeTempDir('jitless')];
  const { status, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' });
  expect(status).toBe(1);
  expect(stderr).toMatch(/^(Warning: .*\n)?tessera: needs WebAssembly, .* remove --jitless from its options\n$/);
});

test.each([
  [{ arch: 'arm' }, /^needs a 64-bit little-endian CPU, .* is for arm$/],
  [{ arch: 's390x', isLittleEndian: false }, /^needs a 64-bit little-endian CPU, .* is for s390x$/],
  [{ wasm: { validate: () => false } }, /^needs WebAssembly with 64-bit memories/],
])('the platform %o is refused', (lack, sentence) => {
  expect(belowFloor({ arch: 'x64', isLittleEndian: true, wasm: { validate: () => true }, ...lack })).toMatch(sentence);
});
