/** What a primary does about replicas that are slow, and what a replica says in one write. */
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { defaultValues } from '../../../../src/config/options.ts';
import { takeDataSet } from '../../../../src/server/replication/full-sync.ts';
import { askAll, greetingOf } from '../../../../src/server/replication/greeting.ts';
import { PrimaryConnection } from '../../../../src/server/replication/primary-connection.ts';
import { RoundKeeper } from '../../../../src/server/replication/round-keeper.ts';
import { WriteBrake } from '../../../../src/server/replication/write-brake.ts';

const megabyte = 2 ** 20;

it('a round leaves if it was closed under the lease, however late its replicas answer', () => {
  let [nowMs, round, released] = [0, 0, 0];
  const rounds = {
    close: () => ++round,
    commit() {},
    isReleased: () => false,
    release: (last: number) => (released = last),
  };
  const keeper = new RoundKeeper({
    clock: { uptimeMs: () => nowMs },
    door: { links: { batches: { queued: [] }, marks: { all: [] }, replies: { messages: [] } } },
    pool: { control: { rounds, wakeGatedDoors() {} } },
  } as never);
  for (nowMs of [100, 899, 900]) keeper.close((found) => found(10));
  nowMs = 5000;
  keeper.release(9, 900);
  expect(released).toBe(0);
  keeper.release(10, 900);
  expect(released).toBe(2);
  keeper.release(10, 1000);
  expect(released).toBe(3);
});

it('writers pause at half of the output limit of a replica that is waited for, until half of that is left', async () => {
  let isPaused = false;
  const replica = { owed: 0, isAwaited: true };
  const feed = {
    backlogBytes: megabyte,
    replicas: [replica],
    owedBytes: () => replica.owed,
    isAwaited: () => replica.isAwaited,
  };
  const pause = { begin: () => (isPaused = true), end: () => (isPaused = false) };
  const brake = new WriteBrake({ config: { values: defaultValues() }, door: { pause } } as never, feed as never);
  const pauses: boolean[] = [];
  for (const [megabytes, isAwaited] of [
    [32, true],
    [33, true],
    [17, true],
    [16, true],
    [99, true],
    [99, false],
  ] as const) {
    Object.assign(replica, { owed: megabytes * megabyte, isAwaited });
    brake.look();
    await Promise.resolve();
    pauses.push(isPaused);
  }
  expect(pauses).toEqual([false, true, true, false, true, false]);
});

it.each([
  [[true, true], true],
  [[true, false], false],
])('replicas that take uncompressed data %j may get it: %s', async (takes, maySkipCompression) => {
  const snapshots = { savedSettings: () => '', prepare() {}, stream: (options: object) => options };
  const host = { config: { values: defaultValues() }, persistence: { snapshots } };
  const source = { history: {}, atMoment: (_: unknown, action: (db: number) => unknown) => action(0) };
  const replicas = takes.map((takesUncompressed) => ({ takesUncompressed }));
  expect((await takeDataSet(host as never, source as never, replicas as never)).bytes).toMatchObject({
    maySkipCompression,
  });
});

function greet() {
  const writes: string[] = [];
  const socket = Object.assign(new PassThrough(), { setNoDelay() {}, setKeepAlive() {} });
  socket._writev = (chunks, done) => {
    writes.push(chunks.map(({ chunk }) => String(chunk)).join(''));
    done();
  };
  const values = { ...defaultValues(), masterauth: 'secret' };
  const connection = new PrimaryConnection(values, { source: { open: () => socket } } as never, Date.now, () => {});
  const asked = askAll(
    connection,
    greetingOf({ host: { config: { values } }, primary: {} } as never, connection, true),
  );
  return { socket, writes, asked };
}

it('a greeting leaves in one write', async () => {
  const { socket, writes, asked } = greet();
  expect(writes.map((text) => text.match(/PING|AUTH|REPLCONF/g)!.join(' '))).toEqual([
    'PING AUTH REPLCONF REPLCONF REPLCONF',
  ]);
  socket.push('-NOAUTH\r\n+OK\r\n+OK\r\n+OK\r\n-ERR unknown option\r\n');
  await asked;
});

it('a primary that refuses the greeting and closes is quoted', async () => {
  const { socket, asked } = greet();
  socket.push('-DENIED protected mode\r\n');
  setImmediate(() => socket.destroy());
  await expect(asked).rejects.toThrow("it answers PING with '-DENIED protected mode'");
});
