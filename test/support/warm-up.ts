/** The first server of a new bundle leaves V8's code cache for all later ones (src/boot/kept-program.ts). These do what most tests do. */
import { globSync } from 'node:fs';
import { TestServer } from '../../src/testing/test-server.ts';
import { useHeadStartOf } from './head-start.ts';
import { RespClient } from './resp-client.ts';
import type { Server, ServerAddress } from './server.ts';
import { startTessera } from './start-server.ts';
import { until } from './until.ts';

const commands = [
  'PING', 'SET a 1 EX 100', 'GET a', 'INCR a', 'MSET b 1 c 2', 'HSET h f v', 'RPUSH l x', 'SADD s x', 'ZADD z 1 x', 'XADD x * f v', 'BLPOP l 0',
  'MULTI', 'DEL b', 'EXEC', 'KEYS *', 'DBSIZE', 'INFO everything', 'CLIENT LIST', 'CONFIG GET port', 'CONFIG SET timeout 0', 'DEBUG DIGEST',
  'SAVE', 'DEBUG LOADAOF', 'FLUSHALL',
];

const programs = new URL('../../dist/src/shared', import.meta.url).pathname;
const countCaches = (): number => globSync('program-*.js.v*', { cwd: programs }).length;
/** `npm test` has too few servers with several doors, or of the library, to gain from their caches. */
const isQuick = process.env['TEST_TIER'] === 'quick';
/** Each server has a program for its main thread, and one for its workers. */
const cacheCount = countCaches() + (isQuick ? 2 : 4);

process.env['TESSERA_JUST_BUILT'] = 'yes';
// A head start changes an option of V8 before the workers begin, as it does in the tests' servers.
useHeadStartOf('test/support/warm-up.ts', 1);
const config = { appendonly: 'yes', 'io-threads': isQuick ? '1' : '2' };
// Node keeps the code of doors only after an orderly stop, and most tests kill their servers.
// The library's servers have other options of V8, and so a cache of their own.
await Promise.all([
  startTessera({ asOperatorsDo: false, shards: isQuick ? 1 : 2, config }).then((server) => use(server, server.address)),
  isQuick || TestServer.start({ shards: 2, appendonly: true }).then((server) => use(server, server)),
]);

async function use(server: Pick<Server, 'stop'>, { host, port }: ServerAddress): Promise<void> {
  const client = await RespClient.connect({ host, port });
  for (const line of commands) await client.call(...line.split(' '));
  client.close();
  // A worker that is stopped early leaves none.
  await until('all caches are written', () => countCaches() >= cacheCount);
  await server.stop();
}
