/** Which calls of scripts begin with the shard of their keys alone, by what earlier ones have done. */
import { expect, test } from 'vitest';
import { Control } from '../../../src/channel/control.ts';
import { ScriptTrait } from '../../../src/channel/script-store.ts';
import { NarrowCalls } from '../../../src/door/judge/narrow-calls.ts';
import { Request } from '../../../src/protocol/request.ts';

const [digest, other, rare] = ['a', 'f', '9'].map((digit) => digit.repeat(40)) as [string, string, string];

function door() {
  const { scripts } = Control.create(2);
  for (const each of [digest, other, rare]) scripts.add(each, { text: each, traits: each === rare ? 0 : ScriptTrait.isOftenCalled });
  const calls = new NarrowCalls(scripts);
  const admits = (name: string): boolean => calls.admits(Request.of(0, [Buffer.from('EVALSHA'), Buffer.from(name)]));
  /** Has a call widen, and returns how many hold all shards after that. */
  const widen = (): number => {
    scripts.noteWidened(digest);
    let wideCalls = 0;
    while (!admits(digest)) wideCalls++;
    return wideCalls;
  };
  return { scripts, admits, widen };
}

test('only scripts that are called often begin narrow', () => {
  expect([digest, digest.toUpperCase(), rare, 'e'.repeat(40), ''].map(door().admits)).toEqual([true, true, false, false, false]);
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
