/** Which calls of scripts begin with the shard of their keys alone, by what earlier ones have done. */
import { expect, test } from 'vitest';
import { Control } from '../../../src/channel/control.ts';
import { ScriptTrait } from '../../../src/channel/script-store.ts';
import { lookup } from '../../../src/commands/table/table.ts';
import { NarrowCalls } from '../../../src/door/judge/narrow-calls.ts';
import { Request } from '../../../src/protocol/request.ts';

const [digest, other, rare] = ['a', 'f', '9'].map((digit) => digit.repeat(40)) as [string, string, string];

function door() {
  const { scripts } = Control.create(2);
  for (const each of [digest, other, rare]) scripts.add(each, { text: each, traits: each === rare ? 0 : ScriptTrait.isOftenCalled });
  const batches = { publications: 0 };
  const calls = new NarrowCalls(scripts, batches);
  const command = Buffer.from('EVALSHA');
  const admits = (name: string, home = 0): boolean => calls.admits(Request.of(lookup(command, 0, command.length), [command, Buffer.from(name)]), home);
  /** Has a call widen, and returns how many hold all shards after that. */
  const widen = (): number => {
    scripts.noteWidened(digest);
    let wideCalls = 0;
    while (!admits(digest)) wideCalls++;
    return wideCalls;
  };
  return { scripts, batches, admits, widen };
}

test('only scripts that are called often begin narrow, with keys of one shard', () => {
  const { admits } = door();
  expect([digest, digest.toUpperCase(), rare, 'e'.repeat(40), ''].map((name) => admits(name))).toEqual([true, true, false, false, false]);
  expect(admits(digest, -1)).toBe(false);
});

test('a script that widens again and again is tried ever more rarely', () => {
  expect(Array.from({ length: 8 }, door().widen)).toEqual([16, 64, 256, 1024, 4096, 16_384, 65_536, 65_536]);
});

test('one that widens now and then is soon tried again', () => {
  const { admits, widen } = door();
  expect([widen(), widen()]).toEqual([16, 64]);
  expect(Array.from({ length: 300 }, () => admits(digest))).not.toContain(false);
  expect(widen()).toBe(16);
});

test('calls that were under way together count once, whatever the letter case, and not against other scripts', () => {
  const { scripts, admits } = door();
  const admitted = Array.from({ length: 17 }, (_, i) => {
    if (i < 10) scripts.noteWidened(digest);
    return [admits(digest.toUpperCase()), admits(other)];
  });
  expect(admitted).toEqual([...Array.from({ length: 16 }, () => [false, true]), [true, true]]);
});

test.each([
  ['change their shard all the time', 1, Infinity, false],
  ['come in rows for each shard', 20, Infinity, true],
  ['change their shard, but come alone', 1, 1, true],
])('calls that %s', (_, row, batch, areNarrow) => {
  const { admits, batches } = door();
  const admitted = Array.from({ length: 400 }, (__, i) => {
    batches.publications = Math.floor(i / batch);
    return admits(digest, Math.floor(i / row) % 2);
  });
  expect(new Set(admitted.slice(50))).toEqual(new Set([areNarrow]));
  expect(Array.from({ length: 400 }, () => admits(digest, 1)).at(-1)).toBe(true);
});
