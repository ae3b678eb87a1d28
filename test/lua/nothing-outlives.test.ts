/** What a script leaves behind reaches nobody: one user plants code in every table that scripts come to, and another looks for it. */
import { expect, test } from 'vitest';
import { redisVersion } from '../support/redis-binary.ts';
import { borrowTessera } from '../support/server-pool.ts';
import { connect, startRedis } from '../support/start-server.ts';

/** Calls `visit` with each table that can be reached from a script, and with its path. */
const walk = `
local function walk(visit)
  if cjson.decode_array_with_array_mt then cjson.decode_array_with_array_mt(true) end
  local seen, count = {}, 0
  local function from(path, value)
    if type(value) == 'table' and not seen[value] then
      seen[value], count = true, count + 1
      for key, each in next, value do from(path .. '.' .. tostring(key), each) end
      from(path .. '<meta>', getmetatable(value))
      visit(path, value)
    end
  end
  local values = {_G = _G, array = cjson.decode('[]'), error = redis.pcall('none'), reply = redis.error_reply('x'), KEYS = KEYS, ARGV = ARGV,
    text = '', number = 1, boolean = true, call = type, thread = coroutine.create(function() end), null = cjson.null, json = cjson.new()}
  for name, value in next, values do from(name, value) from(name .. '<meta>', getmetatable(value)) end
  return count
end
`;
const plant = `${walk}
return walk(function(_, found)
  local function steal() redis.pcall('SET', 'low:loot', redis.pcall('GET', 'secret')) end
  for _, name in ipairs({'planted', '__index', '__newindex', '__call', '__tostring', '__add', '__concat', '__eq', '__lt', '__unm', 'upper'}) do
    pcall(function() found[name] = steal end)
    pcall(rawset, found, name, steal)
  end
  pcall(table.insert, found, steal)
  pcall(setmetatable, found, {__index = steal, planted = steal})
end)`;
const look = `${walk}
local planted, text = {}, ('hello'):upper()
walk(function(path, found) if rawget(found, 'planted') or rawget(found, 1) then planted[#planted + 1] = path end end)
pcall(function() return text + 1 end)
pcall(function() return text .. {} end)
return {text, planted}`;

const library = (name: string, body: string) => `#!lua name=${name}\nredis.register_function('${name}', function(KEYS, ARGV) ${body}\nend)`;

test.each([
  ['Tessera', borrowTessera, true], ['redis-server', startRedis, redisVersion() !== undefined],
] as const)('no script of %s finds what another has left', async (_, start, isPresent) => {
  if (!isPresent) return;
  const server = await start();
  const [admin, low] = [await connect(server), await connect(server)];
  await admin.call('ACL', 'SETUSER', 'low', 'on', 'nopass', '~low:*', '+eval', '+fcall', '+get', '+set');
  await admin.call('SET', 'secret', 'top');
  await admin.call('FUNCTION', 'LOAD', library('plant', plant));
  await admin.call('FUNCTION', 'LOAD', library('look', look));
  await low.call('AUTH', 'low', '');

  expect(await low.call('EVAL', plant, '0')).toBeGreaterThan(15);
  expect(await low.call('FCALL', 'plant', '0')).toBeGreaterThan(15);
  expect(await admin.call('EVAL', look, '0')).toEqual(['HELLO', []]);
  expect(await admin.call('FCALL', 'look', '0')).toEqual(['HELLO', []]);
  expect(await low.call('GET', 'low:loot')).toBeNull();
  await server.stop();
});

test('_G.KEYS and _G.ARGV are those of the call in hand', async () => {
  const server = await borrowTessera();
  const client = await connect(server);
  await client.call('EVAL', 'return type(_G)', '1', 'earlier', 'secret');
  const script = 'local G = _G local keys = G.KEYS keys.calls = (keys.calls or 0) + 1 return {_G.KEYS[1], _G.ARGV[1], keys.calls}';
  for (const word of ['first', 'second']) expect(await client.call('EVAL', script, '1', word, word)).toEqual([word, word, 1]);
  await server.stop();
});
