/** A thread that sleeps elsewhere learns of each kind of work for Node's loop from its memory, without asking libuv. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { linuxFfi } from '../../../../src/base/ffi.ts';
import { NodeLoop } from '../../../../src/socket/wire/node-loop.ts';

/** At this uptime no timer is due, so that only the loop's memory can tell. */
const longAgo = { readAtMs: -Infinity };

/** Calls `look` at a moment when the loop has nothing to do for a while. */
async function whenIdle<Result>(look: (loop: NodeLoop) => Result): Promise<Result> {
  const loop = new NodeLoop(linuxFfi()!);
  for (;;) {
    await nextTurn();
    loop.begin();
    const nowMs = performance.now();
    if (!loop.hasWork({ readAtMs: nowMs }) && loop.dueMs > nowMs + 50) return look(loop);
  }
}

describe.runIf(linuxFfi() !== undefined)("Node's loop", () => {
  it('is not asked while nobody gives it work', async () => {
    const seen = await whenIdle((loop) => {
      loop.dueMs = 12_345;
      return [loop.hasWork(longAgo), loop.dueMs];
    });
    expect(seen).toEqual([false, 12_345]);
  });

  it('has work once an immediate is set', async () => {
    const hasWork = await whenIdle((loop) => {
      setImmediate(() => undefined);
      return loop.hasWork(longAgo);
    });
    expect(hasWork).toBe(true);
  });

  it('is due when a new timer is', async () => {
    const leftMs = await whenIdle((loop) => {
      loop.dueMs = Infinity;
      setTimeout(() => undefined, 20);
      loop.hasWork(longAgo);
      return loop.dueMs - performance.now();
    });
    expect(leftMs).toBeLessThanOrEqual(21);
  });

  it('has work once a handle is closed', async () => {
    const socket = createSocket('udp4').bind(0, '127.0.0.1');
    await once(socket, 'listening');
    expect(await whenIdle((loop) => socket.close() && loop.hasWork(longAgo))).toBe(true);
  });

  it('has work once a descriptor is to be watched', async () => {
    const socket = createSocket({ type: 'udp4', lookup: (host, _, found) => found(null, host, 4) });
    onTestFinished(() => void socket.close());
    expect(await whenIdle((loop) => socket.bind(0, '127.0.0.1') && loop.hasWork(longAgo))).toBe(true);
  });
});
