/** A thread that sleeps elsewhere learns of each kind of work for Node's loop from its memory, without asking libuv. */
import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { linuxFfi } from '../../../../src/base/ffi.ts';

const urlOf = (path: string): string => JSON.stringify(new URL(`../../../../src/${path}`, import.meta.url).href);

/**
 * Executes `look` at a moment when the loop has nothing to do, and returns its result. That takes a process of its own,
 * since the test runner's loop may never be idle. At the uptime `longAgo` no timer is due, so only memory can tell.
 */
function whenIdle(look: string, before = ''): unknown {
  const program = `
    import { createSocket } from 'node:dgram';
    import { once } from 'node:events';
    import { setImmediate as nextTurn } from 'node:timers/promises';
    import { linuxFfi } from ${urlOf('base/ffi.ts')};
    import { NodeLoop } from ${urlOf('socket/wire/node-loop.ts')};
    const longAgo = { readAtMs: -Infinity };
    const loop = new NodeLoop(linuxFfi());
    setTimeout(() => undefined, 3_600_000);
    ${before}
    for (let turns = 0; turns < 100_000; turns++) {
      await nextTurn();
      loop.begin();
      const nowMs = performance.now();
      if (loop.hasWork({ readAtMs: nowMs }) || loop.dueMs <= nowMs + 50) continue;
      console.log(JSON.stringify((() => { ${look} })()));
      process.exit(0);
    }
    throw new Error('the loop is never idle');`;
  const args = ['--no-warnings', '--input-type=module', '--eval', program];
  return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }));
}

describe.runIf(linuxFfi() !== undefined)("Node's loop", () => {
  it('is not asked while nobody gives it work', () => {
    expect(whenIdle('loop.dueMs = 12_345; return [loop.hasWork(longAgo), loop.dueMs];')).toEqual([false, 12_345]);
  });

  it('has work once an immediate is set', () => {
    expect(whenIdle('setImmediate(() => undefined); return loop.hasWork(longAgo);')).toBe(true);
  });

  it('is due when a new timer is', () => {
    const leftMs = whenIdle(`
      loop.dueMs = 1e9;
      setTimeout(() => undefined, 20);
      loop.hasWork(longAgo);
      return loop.dueMs - performance.now();`);
    expect(leftMs).toBeLessThanOrEqual(21);
  });

  it('has work once a handle is closed', () => {
    const before = "const socket = createSocket('udp4').bind(0, '127.0.0.1'); await once(socket, 'listening');";
    expect(whenIdle('socket.close(); return loop.hasWork(longAgo);', before)).toBe(true);
  });

  it('has work once a descriptor is to be watched', () => {
    const before = "const socket = createSocket({ type: 'udp4', lookup: (host, _, found) => found(null, host, 4) });";
    expect(whenIdle("socket.bind(0, '127.0.0.1'); return loop.hasWork(longAgo);", before)).toBe(true);
  });
});
