/** The servers of a test run all remove its folder when the run ends, often at the same moment. */
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { expect, test } from 'vitest';
import { makeTempDir } from '../../support/temp-dir.ts';

const remover = `
  const { workerData: { leash, folders, arrivals, own } } = require('node:worker_threads');
  const { removeSharedFolder } = require(leash);
  for (const [i, folder] of folders.entries()) {
    Atomics.add(arrivals, i, 1);
    Atomics.notify(arrivals, i);
    // A thread that spins goes on at the same moment as the other.
    for (let spins = 0; spins < 20_000 && Atomics.load(arrivals, i) === 1; spins++);
    Atomics.wait(arrivals, i, 1);
    removeSharedFolder(folder);
    // A server removes its own directory when it exits.
    require('node:fs').rmSync(folder + '/' + own + '-data', { recursive: true, force: true });
  }`;

test('nothing is left of a folder that two threads remove at once', async () => {
  const root = makeTempDir('runs');
  const folders = Array.from({ length: 300 }, (_, i) => join(root, String(i)));
  for (const folder of folders) {
    for (const worker of [1, 2, 3, 4]) {
      mkdirSync(join(folder, `${worker}-data`), { recursive: true });
      writeFileSync(join(folder, `${worker}.port`), '');
    }
  }
  const workerData = { leash: join(import.meta.dirname, '../../../src/lifecycle/leash.ts'), folders, arrivals: new Int32Array(new SharedArrayBuffer(4 * folders.length)) };
  await Promise.all([1, 2].map((own) => once(new Worker(remover, { eval: true, workerData: { ...workerData, own } }), 'exit')));
  expect(folders.filter((folder) => existsSync(folder))).toEqual([]);
});
