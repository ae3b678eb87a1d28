/** When a replica of a synchronous cluster forces a failover, because its primary's stream has stopped. */
import { expect, test } from 'vitest';
import { DiskHandOver } from '../../../src/server/replication/hand-slots-over.ts';

/** Returns the seconds of five silent minutes in which the replica tries a failover. */
function attempts({ diskTimeout = 10_000, linkedSeconds = 60, isBusy = false, loading = false, isInSync = true }) {
  const seconds: number[] = [];
  let second = 0;
  const failOver = () => {
    seconds.push(second);
    return isInSync ? undefined : 'ERR';
  };
  const host = {
    cluster: { term: {}, failOver },
    clock: { uptimeMs: () => second * 1000 },
    config: { values: { 'disk-timeout': diskTimeout, 'cluster-node-timeout': 15_000 } },
    disk: { isSlow: false, isStalled: false },
    door: { loading, refusals: { ofWrites: '' } },
    logControl: { refusal: 0 },
    logger: { warning() {} },
    persistence: { directory: { loss: '' } },
    stuckShards: { areAny: false },
  };
  const handOver = new DiskHandOver(host as never, undefined as never);
  while (++second <= 300) {
    handOver.watchPrimary({ isLinked: second <= linkedSeconds, promisedUntilMs: 0 } as never, isBusy);
  }
  return seconds;
}

test('it tries after two disk timeouts, also if the link has timed out by then', () => {
  expect(attempts({})[0]).toBe(21);
  expect(attempts({ diskTimeout: 60_000 })).toEqual([121, 241]);
});

test('without a link it gives up once it is out of sync', () => {
  expect(attempts({ diskTimeout: 60_000, isInSync: false })).toEqual([121]);
});

test.each([{ isBusy: true }, { loading: true }, { linkedSeconds: 0 }, { diskTimeout: 0 }])(
  'it never tries with %o',
  (state) => expect(attempts(state)).toEqual([]),
);
