/** The first server of a new bundle leaves V8's code cache for all later ones (src/boot/kept-program.ts). This one does what most tests do. */
import { connect, startTessera } from './start-server.ts';

const commands = [
  'PING', 'SET a 1 EX 100', 'GET a', 'INCR a', 'MSET b 1 c 2', 'HSET h f v', 'RPUSH l x', 'SADD s x', 'ZADD z 1 x', 'XADD x * f v', 'BLPOP l 0',
  'MULTI', 'DEL b', 'EXEC', 'KEYS *', 'DBSIZE', 'INFO everything', 'CLIENT LIST', 'CONFIG GET port', 'CONFIG SET timeout 0', 'DEBUG DIGEST',
  'SAVE', 'DEBUG LOADAOF', 'FLUSHALL',
];

const server = await startTessera({ asOperatorsDo: false, shards: 2, config: { appendonly: 'yes', 'io-threads': '1' } });
const client = await connect(server);
for (const line of commands) await client.call(...line.split(' '));
client.close();
await server.stop();
