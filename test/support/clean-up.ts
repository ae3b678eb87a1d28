/** Runs with each test file. Ends what the file has left running and removes its directories: the next file may run in the same process. */
import { configureGlobal } from 'fast-check';
import { afterAll, expect } from 'vitest';
import { seed } from '../unit/base/seed.ts';
import { cleanUp } from './at-exit.ts';
import { varyThreadsOf } from './thread-mix.ts';

// Without a seed, fast-check would try other values in each run.
configureGlobal({ seed });
varyThreadsOf(expect.getState().testPath!, seed);
afterAll(cleanUp);
