/** Values that contradict themselves are taken where redis-server takes them, and put right; damaged ones are refused. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { Counter } from '../../../../src/channel/shard-stats.ts';
import { RdbType } from '../../../../src/persistence/rdb/rdb-types.ts';
import { hasRedis } from '../../../support/redis-binary.ts';
import type { RespClient } from '../../../support/resp-client.ts';
import type { Server } from '../../../support/server.ts';
import { connect, startRedis } from '../../../support/start-server.ts';
import { CommandBench } from '../../../unit/commands/command-bench.ts';
import { carriedValues, damagedValues, emptyValues } from '../../../unit/persistence/rdb/carried-values.ts';
import { sealed, text } from '../../../unit/persistence/rdb/payloads.ts';

const refused = '-ERR Bad data format\r\n';
/** Whether redis-server 7.0 knows the payload's version. It refuses newer ones, whatever is in them. */
const isKnown = ({ payload }: { readonly payload: Buffer }): boolean => payload.readUInt16LE(payload.length - 10) <= 10;
const bench = new CommandBench();
afterEach(() => bench.checkAndFlush());

test.each(carriedValues)('$name is taken', ({ payload, reads: [command, reply] }) => {
  expect(bench.run(['RESTORE', 'k', '0', payload])).toBe('+OK\r\n');
  expect(bench.read(command)).toEqual(reply);
  // What replicas and logs are given makes the same value, and nothing has to be put right again.
  const other = new CommandBench();
  other.replay(bench.takeEffects());
  expect(other.stats.get(Counter.mendedValues)).toBe(0);
  expect(other.runBytes('DUMP k')).toEqual(bench.runBytes('DUMP k'));
  expect(other.read(command)).toEqual(reply);
});

test.each([...emptyValues, ...damagedValues])('$name is refused', ({ payload }) => {
  expect(bench.run(['RESTORE', 'k', '0', payload])).toBe(refused);
  expect(bench.read('EXISTS k')).toBe(0);
});

test('what follows a value in its payload means nothing', () => {
  const payload = sealed(RdbType.string, (writer) => {
    text(writer, 'v');
    text(writer, 'more');
  });
  expect(bench.run(['RESTORE', 'k', '0', payload])).toBe('+OK\r\n');
  expect(bench.read('GET k')).toBe('v');
});

test('a payload may have zeros in place of a checksum', () => {
  const payload = sealed(RdbType.string, (writer) => text(writer, 'v'));
  const restored = (checksum: number): string => bench.run(['RESTORE', 'k', '0', payload.fill(checksum, payload.length - 8), 'REPLACE']);
  expect(restored(0)).toBe('+OK\r\n');
  expect(restored(1)).toBe('-ERR DUMP payload version or checksum are wrong\r\n');
});

describe.runIf(hasRedis())('redis-server', () => {
  let server: Server;
  let redis: RespClient;
  beforeAll(async () => {
    server = await startRedis();
    redis = await connect(server);
  });
  afterAll(async () => {
    redis.close();
    await server.stop();
  });

  test.each(carriedValues.filter((value) => isKnown(value) && value.inRedis === undefined))('does so with $name', async ({ payload, reads: [command, reply] }) => {
    expect((await redis.callRaw('RESTORE', 'k', 0, payload, 'REPLACE')).toString()).toBe('+OK\r\n');
    expect(await redis.call(...command.split(' '))).toEqual(reply);
  });

  test.each([
    ...[...emptyValues, ...damagedValues].filter((value) => isKnown(value) && value.inRedis === undefined),
    ...carriedValues.filter(({ inRedis }) => inRedis === 'refused'),
  ])('refuses $name', async ({ payload }) => {
    expect((await redis.callRaw('RESTORE', 'k', 0, payload, 'REPLACE')).toString()).toBe(refused);
  });
});
