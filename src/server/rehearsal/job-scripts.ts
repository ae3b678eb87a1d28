/**
 * A small job queue in Lua, for the rehearsal. Queue libraries make many calls in one script, build the names of keys,
 * and pass options as JSON or MessagePack. The commands and library functions here are the ones that they share.
 *
 * The first argument is the prefix of the keys, and the second is the time. The queue's keys are those of `jobKeys`.
 */

export const jobKeys: readonly string[] = ['ready', 'taken', 'later', 'done', 'signal', 'log', 'settings', 'serial'];

const common = `
local call, prefix, now = redis.call, ARGV[1], tonumber(ARGV[2])
local ready, taken, later, done, signal, log, settings, serial = unpack(KEYS)
local function record(what, id, ...)
  local most = call('HGET', settings, 'log-length') or 150
  call('XADD', log, 'MAXLEN', '~', most, '*', 'what', what, 'id', id, ...)
end
local function fields(flat)
  local found = {}
  for i = 1, #flat, 2 do found[flat[i]] = flat[i + 1] end
  return found
end
local function offer(id, isUrgent)
  local state = call('HMGET', settings, 'paused', 'limit')
  if isUrgent then call('RPUSH', ready, id) else call('LPUSH', ready, id) end
  if not state[1] and call('LLEN', taken) < tonumber(state[2] or 1000) then call('ZADD', signal, 0, 'work') end
end`;

/** Its third argument is the options as JSON, and the fourth the job. */
export const addJob = `${common}
local options = cmsgpack.unpack(cmsgpack.pack(cjson.decode(ARGV[3])))
local id = call('INCR', serial) .. ''
if call('EXISTS', prefix .. id) == 1 or type(options.tags) ~= 'table' then return -1 end
local values = { 'body', ARGV[4], 'options', cjson.encode(options), 'at', now }
for i, tag in ipairs(options['tags']) do
  table.insert(values, 'tag' .. tostring(i))
  values[#values + 1] = string.format('%s:%d', tag, i)
end
call('HMSET', prefix .. id, unpack(values))
if (options.delay or 0) > 0 then
  call('ZADD', later, (now + options.delay) * 4096 + bit.band(tonumber(id), 4095), id)
  local first = call('ZRANGE', later, 0, 0, 'WITHSCORES')
  record('later', id, 'until', math.floor(tonumber(first[2]) / 4096))
else
  offer(id, options.urgent)
  record('ready', id)
end
return id`;

export const takeJob = `${common}
local due = call('ZRANGEBYSCORE', later, 0, (now + 1000) * 4096, 'LIMIT', 0, 100)
if #due > 0 then call('ZREM', later, unpack(due)) end
for _, id in pairs(due) do offer(id, false) end
local id = call('RPOPLPUSH', ready, taken)
if not id then return { 0, #call('ZPOPMIN', signal), call('PTTL', settings) } end
local key = prefix .. id
call('SET', key .. ':lease', 'worker:' .. now, 'PX', 30000)
call('HSET', key, 'began', now)
call('HINCRBY', key, 'attempts', 1)
call('SADD', prefix .. 'leased', id)
record('taken', id, 'from', 'ready')
return { call('HGETALL', key), id, 0 }`;

/** Ends the job that was taken first. */
export const endJob = `${common}
local id = call('LINDEX', taken, -1)
if not id then return redis.status_reply('IDLE') end
local key = prefix .. id
local job = fields(call('HGETALL', key))
local lease = call('GET', key .. ':lease')
if lease and string.sub(lease, 1, 7) == 'worker:' and string.find(lease, ':', 1, true) then
  call('DEL', key .. ':lease')
end
call('SREM', prefix .. 'leased', id)
if call('LREM', taken, -1, id) < 1 or call('SCARD', key .. ':children') ~= 0 then return -2 end
call('ZADD', done, now + tonumber(id), id)
call('HSET', key, 'result', string.match(job.body, '%a+') or 'null', 'ended', math.max(now, tonumber(job.at)))
for _, old in ipairs(call('ZREVRANGE', done, 30, -1)) do call('DEL', prefix .. old, prefix .. old .. ':notes') end
call('ZREMRANGEBYRANK', done, 0, -31)
call('XTRIM', log, 'MAXLEN', '~', 150)
record('done', id, 'left', call('ZCARD', later))
return table.concat({ id, job.attempts }, ':')`;
