/** For `setupFiles` of vitest and `node --import`: each test file begins with a clean server, and all clients of ioredis connect to it. */
import startFile from './ioredis-setup.ts';

await startFile();
