/** Has V8 compile the Lua compiler, so that a thread's first script does not wait for that under its locks. */
import { crypto } from '../base/lazy-modules.ts';
import { ScriptEngine } from './script-engine.ts';
import type { RedisLibraryParts } from './redis-library.ts';

const sample = `
local function expire(key, ms) if ms > 0 and redis.call('PTTL', key) < 0 then redis.call('PEXPIRE', key, ms) end end
local options, found = cjson.decode(ARGV[1]), {}
for i, key in ipairs(KEYS) do
  local count = tonumber(redis.call('GET', key .. ':count') or 0)
  if not options.limit or count <= options['limit'] then expire(key, math.floor(count / 2) * 10)
  elseif #found ~= 0 then break
  else found[#found + 1] = { name = string.sub(key, 2), i } end
end
for i = 1, #found do while found[i] == nil do return -1 end end
return unpack(found)`;

/** The script is never run, so it needs no server to call. */
export function compileSample(): void {
  const engine = new ScriptEngine({ version: '0.0.0' } as RedisLibraryParts, undefined, () => 0);
  engine.compile(crypto().hash('sha1', sample, 'hex'), sample);
}
