import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

const source = new URL('../../../src/base/young-garbage.ts', import.meta.url).href;

test("a scavenge does not cut V8's incremental marking short, and works again after it", () => {
  const program = `
    const { scavenge } = await import('${source}');
    const { setImmediate: nextTurn } = await import('node:timers/promises');
    globalThis.kept = Array.from({ length: 300_000 }, (_, i) => ({ i }));
    gc();
    scavenge();
    let isDone = false;
    (await import('node:vm')).measureMemory({ execution: 'eager' }).then(() => { isDone = true; });
    for (; !isDone; await nextTurn()) scavenge();
    scavenge();`;
  const flags = ['--expose-gc', '--trace-gc', '--no-concurrent-marking', '--no-warnings', '--input-type=module'];
  const trace = execFileSync(process.execPath, [...flags, '--eval', program], { encoding: 'utf8' });
  expect(trace).not.toMatch(/testing; Incremental marking forced finalization/);
  expect(trace).toMatch(/finalize incremental marking[^]*Scavenge.*testing;\s*$/);
});

test('young objects are collected again after marking, before the event loop has a turn', () => {
  const program = `
    const { collectYoungGarbage } = await import('${source}');
    const { setImmediate: nextTurn } = await import('node:timers/promises');
    const objects = (count) => Array.from({ length: count }, (_, i) => ({ i }));
    globalThis.kept = objects(1_000_000);
    globalThis.dropped = objects(500_000);
    gc();
    collectYoungGarbage();
    globalThis.dropped = undefined;
    (await import('node:vm')).measureMemory({ execution: 'eager' });
    for (let turns = 0; turns < 3; turns++) await nextTurn();
    // A collection on request ends the marking.
    gc({ type: 'minor' });
    globalThis.young = objects(50_000);
    collectYoungGarbage();`;
  const flags = ['--expose-gc', '--trace-gc', '--no-concurrent-marking', '--no-warnings', '--input-type=module'];
  // Once V8 has compiled `objects`, at a time of its own, it would allocate them among the old ones.
  const words = [...flags, '--min-semi-space-size=8', '--no-allocation-site-pretenuring', '--eval', program];
  const trace = execFileSync(process.execPath, words, { encoding: 'utf8' });
  expect(trace).toMatch(/forced finalization[^]*Scavenge.*testing;\s*$/);
});
