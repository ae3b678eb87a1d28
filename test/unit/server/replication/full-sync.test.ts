/** A full sync ends only for a replica that takes nothing for repl-timeout. */
import { expect, test } from 'vitest';
import { sendDataSet } from '../../../../src/server/replication/full-sync.ts';

/** Sends three pieces. Each leaves the same backlog, which the replica takes at once, or never. */
async function isClosedAfterSync(isReading: boolean): Promise<boolean> {
  let nowMs = 0;
  const output = { pendingBytes: 0, backlogBytes: 2 ** 30 };
  const connection = { output, isClosed: false };
  const now = (): number => {
    if (isReading) output.pendingBytes = 0;
    return (nowMs += 61_000);
  };
  const host = {
    clock: { now },
    config: { values: { 'repl-diskless-sync': true, 'repl-timeout': 60 } },
    logger: { warning: () => undefined },
    stats: { add: () => undefined },
    door: { closeNow: () => (connection.isClosed = true), push: () => undefined },
  };
  async function* pieces(): AsyncIterable<Uint8Array> {
    for (let i = 0; i < 3; i++) {
      output.pendingBytes = output.backlogBytes;
      yield new Uint8Array(1);
    }
  }
  const replica = { knowsEndMark: true, session: { connection } };
  await sendDataSet(host as never, [replica as never], { id: '', offset: 0, bytes: pieces() });
  return connection.isClosed;
}

test.for([
  [true, false],
  [false, true],
])('a replica that reads a slow data set (%s) is closed: %s', async ([isReading, isClosed]) => {
  expect(await isClosedAfterSync(isReading!)).toBe(isClosed);
});
