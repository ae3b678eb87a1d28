/** Runs with each test file. Ends what the file has left running and removes its directories: the next file may run in the same process. */
import { flushCompileCache } from 'node:module';
import { configureGlobal } from 'fast-check';
import { afterAll, afterEach, expect } from 'vitest';
import { chargeTo, nobody } from '../../src/memory/payer.ts';
import { seed } from '../unit/base/seed.ts';
import { cleanUp, fileEndings } from './at-exit.ts';
import { useHeadStartOf } from './head-start.ts';
import { treeCpuSeconds } from './process-tree.ts';
import { Server } from './server.ts';
import { varyThreadsOf } from './thread-mix.ts';

// Without a seed, fast-check would try other values in each run.
configureGlobal({ seed });
varyThreadsOf(expect.getState().testPath!, seed);
useHeadStartOf(expect.getState().testPath!, seed);
// The last command of the file before may have named a database that this file's keyspaces lack.
chargeTo(nobody);
const cpuSecondsBefore = treeCpuSeconds();
// Hooks run in reverse order, so this one is the last. run-report.ts reads the figure.
// oxlint-disable-next-line no-empty-pattern
afterAll(({}, file) => void Object.assign(file.meta, { cpuSeconds: treeCpuSeconds() - cpuSecondsBefore }));
afterAll(() => Promise.all(fileEndings.map((end) => end())).finally(cleanUp));
// Node would write its cache only at exit, and until then each process would compile all sources for itself.
afterAll(() => flushCompileCache());

// A client only sees that its connection has closed. The reason is in the log of one of the newest servers.
afterEach(async ({ task }) => {
  const error = task.result?.errors?.[0];
  if (error === undefined) return;
  const reports = [...Server.inUse].slice(-6).map(async (server) => `\n\nThe server on port ${server.address.port} (TESSERA_HEAD_START=${server.headStart}) said last:\n${await server.lastWords()}`);
  error.message += (await Promise.all(reports)).join('');
});
