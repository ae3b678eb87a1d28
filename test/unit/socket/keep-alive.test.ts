/** Tests what the system does with a client that is silent, by asking the system itself. */
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { claimPort } from '../../support/free-port.ts';
import { until } from '../../support/until.ts';
import { listenValues, makeListening, onBothPaths } from './listening.ts';

const [tcpLevel, noDelayOption, idleOption, intervalOption, countOption] = [6, 1, 4, 5, 6];

onBothPaths(() => {
  test.runIf(process.platform === 'linux')('a silent client is asked three times within one more tcp-keepalive, and no reply waits', async () => {
    const { listeners, sockets } = makeListening();
    const port = await claimPort();
    for (const [idleSeconds, intervalSeconds] of [[300, 100], [2, 1]] as const) {
      await listeners.reconfigure(listenValues({ port, 'tcp-keepalive': idleSeconds }));
      // On the wire the first client after a change is given its options, and the second inherits them.
      for (const index of [sockets.length, sockets.length + 1]) {
        const client = connect(port, '127.0.0.1');
        onTestFinished(() => void client.destroy());
        const { descriptor } = await until('the client is there', () => sockets[index]);
        const values = [noDelayOption, idleOption, intervalOption, countOption].map((name) => option(descriptor!, name));
        expect(values).toEqual([1, idleSeconds, intervalSeconds, 3]);
      }
    }
  });
});

function option(fd: number, name: number): number {
  using library = process.getBuiltinModule('node:ffi').dlopen(null, {
    getsockopt: { arguments: ['int32', 'int32', 'int32', 'buffer', 'buffer'], return: 'int32' },
  });
  const [value, length] = [Buffer.alloc(4), Buffer.from([4, 0, 0, 0])];
  expect(library.functions.getsockopt(fd, tcpLevel, name, value, length)).toBe(0);
  return value.readInt32LE();
}
