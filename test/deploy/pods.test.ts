/** The chart's pods as processes, under the rules of a StatefulSet (play-pods.ts). */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { isLong } from '../support/long-run.ts';
import { canIsolate, has, isolated } from './tools.ts';

const timeout = 600_000;

test.runIf(isLong && has('helm', 'nsenter', 'redis-cli') && canIsolate()).each(['group', 'witness-tls', 'cluster', 'growing'])('a release of the kind %s loses no write in its life', { timeout }, async (kind) => {
  const { stdout } = await promisify(execFile)('unshare', [...isolated, process.execPath, `${import.meta.dirname}/play-pods.ts`, kind], { timeout, killSignal: 'SIGKILL' });
  expect(stdout).toMatch(/lost volume: \d{3,} acknowledged, 0 lost/);
});
