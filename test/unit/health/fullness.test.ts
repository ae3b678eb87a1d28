/** Health goes by the one figure of fullness, and knows when the data fits only because it is compressed. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { healthOf } from '../../../src/health/health.ts';
import { fieldsOf } from '../../../src/health/info-fields.ts';
import { rollbackRefusal } from '../../../src/server/group/rollback.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const infoOf = (fields: string): string => `maxmemory_policy:noeviction ${fields}`.replaceAll(' ', '\r\n');
const compressed = 'used_memory:600 compression_saved_bytes:900';

test.each([
  ['used_memory:990 maxmemory:1000 maxmemory_fullness:0.5', []],
  ['used_memory:500 maxmemory:1000 maxmemory_fullness:0.95', ['memory-nearly-full']],
  ['used_memory:990 maxmemory:1000 maxmemory_fullness:0.95 cold_keys:5', ['memory-nearly-full']],
  [`${compressed} maxmemory:1000`, []],
  [`${compressed} maxmemory:2000 replicas_without_compression:a:1`, []],
  [`${compressed} maxmemory:1000 replicas_without_compression:a:1`, ['replica-does-not-compress']],
  [`${compressed} maxmemory_effective:1000 replicas_without_compression:a:1`, ['replica-does-not-compress']],
])('%s gives the advice %j', (fields, codes) => {
  const { problems, isWell } = healthOf({ info: infoOf(fields) });
  expect([problems.map(({ code }) => code), isWell]).toEqual([codes, true]);
});

test.each([
  ['1.0.0-rc.4', 1000, true],
  ['1.0.0-rc.4', 2000, false],
  ['1.0.0-rc.5', 1000, false],
  ['1.0.0-rc.10', 1000, false],
  ['1.0.0', 1000, false],
])('with %s installed and a limit of %i, a restart is refused: %s', (version, maxmemory, isRefused) => {
  const root = makeTempDir();
  mkdirSync(join(root, 'dist/src'), { recursive: true });
  writeFileSync(join(root, 'package.json'), JSON.stringify({ name: 'tessera-server', version }));
  const info = fieldsOf(infoOf(`${compressed} maxmemory:${maxmemory}`));
  const refusal = /^the installed version is 1\.0\.0-rc\.4, .* 1\.46K without compression, and maxmemory is 1000B/;
  expect(rollbackRefusal(info, join(root, 'dist/src/main.js'))).toMatch(isRefused ? refusal : /^$/);
});
