import { setTimeout as delay } from 'node:timers/promises';
import { describe, it } from 'vitest';
import type { SocketDriver } from '../../src/socket/wire/socket-driver.ts';
import { Wire } from '../../src/socket/wire/wire.ts';
import { listenOn } from '../unit/socket/wire/wire-rig.ts';
import { elapsedMsOf, expectBelow, mediansOf } from './medians.ts';

const timerMs = (ms: number) => () => elapsedMsOf(() => delay(ms));

/** A thread sleeps in one wire only, so each driver has a test file of its own. */
export function describeWireDelays(name: SocketDriver['name']): void {
  const wire = Wire.open(name);
  describe.runIf(wire instanceof Wire)(`a wire over ${name}`, () => {
    const { join, quit, leaveWorkBehind } = listenOn(wire as Wire);
    const quitMs = () => join().then((joined) => elapsedMsOf(() => quit(joined)));

    it('does not wait for its next timer to close a connection', async () => {
      // The thread looks after its timers once a second at least.
      expectBelow(await mediansOf(quitMs, timerMs(1)), 100);
    });

    it("does not delay Node's own work", async () => {
      expectBelow(await mediansOf(() => elapsedMsOf(leaveWorkBehind), timerMs(35)), 5000);
    });
  });
}
