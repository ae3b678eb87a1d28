/** Measures what calls of Lua scripts cost, from those that free a lock to those that compute. */
import { createHash } from 'node:crypto';
import { type Contestant, withClient, withServers } from '../support/contestants.ts';
import type { Report } from '../support/report.ts';
import { benchmark, compare, type Effort, reportCosts, usualLoad, type Workload } from '../support/workloads.ts';

const key = 'key:__rand_int__';
const document = JSON.stringify(Array.from({ length: 12 }, (_, i) => ({ id: i, name: `customer ${i}`, tags: ['new', 'paid'], total: i * 1.5, open: i % 2 === 0 })));
const lock = `redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', 30000)
if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
return 0`;

const workloads: readonly Workload[] = [
  script('one GET', "return redis.call('GET', KEYS[1])", '1', key),
  script('ten calls', `local n = redis.call('INCR', KEYS[1])
if n == 1 then redis.call('PEXPIRE', KEYS[1], 60000) end
for i = 1, 4 do redis.call('SET', KEYS[1], n) redis.call('GET', KEYS[1]) end
if n > tonumber(ARGV[1]) then return 0 end
return n`, '1', `count:${key}`, '100'),
  script('take and free a lock', lock, '1', `lock:${key}`, 'token'),
  {
    ...benchmark('the same with FCALL', ['FCALL', 'bench', '1', `lock:${key}`, 'token']),
    prepare: (server) => withClient(server, async (client) => {
      if (String(await client.call('FUNCTION', 'LIST')) === '') await client.call('FUNCTION', 'LOAD', `#!lua name=bench\nredis.register_function('bench', function(KEYS, ARGV)\n${lock}\nend)`);
    }),
  },
  script('sliding-window rate limit', `local call, now = redis.call, tonumber(redis.call('TIME')[1])
call('ZREMRANGEBYSCORE', KEYS[1], 0, now - 60)
if call('ZCARD', KEYS[1]) >= 10 then return 0 end
call('ZADD', KEYS[1], now, ARGV[1])
return call('EXPIRE', KEYS[1], 60)`, '1', `visits:${key}`, 'visit:__rand_int__'),
  script(`cjson of ${document.length} bytes`, `return #cjson.encode(cjson.decode('${document}'))`, '0'),
  script('sort of 1000', 'local t, n = {}, 1 for i = 1, 1000 do n = (n * 7919) % 104729 t[i] = n end table.sort(t) return t[500]', '0'),
];

export async function measureScripts(contestants: readonly Contestant[], effort: Effort, report: Report): Promise<void> {
  report.section(`EVALSHA: ${usualLoad.clientCount} clients, pipelines of ${usualLoad.pipeline}, ${effort.rounds} rounds`);
  await withServers(contestants, {}, async (servers) => {
    reportCosts(contestants, await compare(contestants, servers, workloads, effort), 'call', report);
  });
}

function script(name: string, text: string, ...args: string[]): Workload {
  return {
    ...benchmark(name, ['EVALSHA', createHash('sha1').update(text).digest('hex'), ...args]),
    prepare: (server) => withClient(server, (client) => client.call('SCRIPT', 'LOAD', text)),
  };
}
