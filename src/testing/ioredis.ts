/**
 * Stands in for ioredis, or for ioredis-mock, where a test replaces the module. It exports the real ioredis; loading it redirects all
 * clients to the server of the test file (redirect/redirect-clients.ts).
 */
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type * as Ioredis from 'ioredis';
import { findJest } from './jest-object.ts';
import { redirectClients } from './redirect/redirect-clients.ts';

redirectClients();

const real = loadIoredis();

export type Redis = Ioredis.Redis;
export type Cluster = Ioredis.Cluster;
// The module of ioredis is the class itself, with all exports as its members.
export const Redis = real as unknown as typeof Ioredis.Redis;

export default Redis;
export const { Cluster, Command, ScanStream, Pipeline, AbstractConnector, SentinelConnector, SentinelIterator, ReplyError, print } = real;

/**
 * Loads the application's ioredis by its path, since test runners give this module to whoever asks for `ioredis` by name. `jest.mock`
 * replaces the path too.
 */
function loadIoredis(): typeof Ioredis {
  for (const base of [join(process.cwd(), 'package.json'), import.meta.url]) {
    const require = createRequire(base);
    try {
      const manifest = require.resolve('ioredis/package.json');
      const path = join(dirname(manifest), (require(manifest) as { main: string }).main);
      return (findJest()?.requireActual(path) ?? require(path)) as typeof Ioredis;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
    }
  }
  throw new Error('ioredis is not installed: the tests need the real one');
}
