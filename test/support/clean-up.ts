/** Runs with each test file. Ends what the file has left running and removes its directories: the next file may run in the same process. */
import { configureGlobal } from 'fast-check';
import { afterAll } from 'vitest';
import { seed } from '../unit/base/seed.ts';
import { cleanUp } from './at-exit.ts';

// Without a seed, fast-check would try other values in each run.
configureGlobal({ seed });
afterAll(cleanUp);
