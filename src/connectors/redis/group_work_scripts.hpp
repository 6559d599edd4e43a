// The Lua scripts by which operators read and change groups. Each runs after kPrelude and kDescribe,
// on the keys of group_scripts.hpp.
#pragma once

#include <string_view>

namespace drom::redis::work_scripts {

// describe() gives id, key, phase, by, size, failures, error, due time and blocker; nil for no group.
inline constexpr std::string_view kDescribe = R"(
local function describe(id)
  local key, by, size, failures, dead, why, owner = unpack(run('HMGET', 'group:' .. id,
    'key', 'by', 'size', 'failures', 'error', 'why', 'owner'))
  if not key then return nil end
  local due, phase, first = tonumber(run('ZSCORE', 'ready', id)) or 0, 'due', false
  if dead then
    if run('SISMEMBER', 'dead', id) == 1 then phase = 'dead' end
  elseif owner then phase = 'running'
  elseif due > now_us then phase = 'retrying'
  else first = run('LINDEX', 'line:' .. key, 0) end
  return {id, key, phase, by or '', tonumber(size) or 0, tonumber(failures) or 0, dead or why or '',
          math.floor(due / 1000), first ~= id and first or ''}
end
)";

// Open, due, running, retrying and dead groups, and since when one is due. A running or retrying
// group is due in the future.
inline constexpr std::string_view kCountPhases = R"(
local later, running = run('ZRANGEBYSCORE', 'ready', now_us + 1, '+inf', 'LIMIT', 0, word()), 0
for _, id in ipairs(later) do running = running + run('HEXISTS', 'group:' .. id, 'owner') end
local waiting = (tonumber(run('HGET', 'counts', 'waiting')) or 0) + run('SCARD', 'retry')
return {run('ZCARD', 'open'), waiting - run('ZCOUNT', 'ready', now_us + 1, '+inf'), running,
        #later - running, run('SCARD', 'dead'), run('ZRANGE', 'ready', 0, 0)[1]})";

// A thousand groups are sorted by their ids, which begin with the time. More come in the order of a
// scan, bucket by bucket, so that a page can end between two. Returns the order, where to go on
// ('' at the end), and the groups.
inline constexpr std::string_view kListComplete = R"(
local order, after, limit, phase, text, key = word(), word(), number(), word(), word(), word()
local out = {}
local function wanted(ids)
  local found = {}
  for _, id in ipairs(ids) do
    local one = describe(id)
    if one and (phase == '' or one[3] == phase) and (key == '' or one[2] == key) and
       (text == '' or id == text or one[2] == text) then found[#found + 1] = one end
  end
  return found
end
if order == '' and run('EXISTS', 'group:' .. text) == 1 then return {'s', '', wanted({text})} end
local live = phase ~= 'dead' and (tonumber(run('HGET', 'counts', 'waiting')) or 0) or 0
local dead = (phase == '' or phase == 'dead') and run('SCARD', 'dead') or 0
if order == '' then order = live + dead <= 1000 and 's' or 'c' end
if order == 's' then
  local ids = {}
  local function add(more) for _, id in ipairs(more) do if id > after then ids[#ids + 1] = id end end end
  if dead > 0 then add(run('SMEMBERS', 'dead')) end
  if phase ~= 'dead' then
    add(run('SMEMBERS', 'retry'))
    for _, id in ipairs(run('ZRANGE', 'ready', 0, -1)) do
      add(run('LRANGE', 'line:' .. (run('HGET', 'group:' .. id, 'key') or ''), 0, -1))
    end
  end
  table.sort(ids)
  for _, id in ipairs(ids) do
    local one = wanted({id})[1]
    if one and #out == limit then return {order, out[#out][1], out} end
    out[#out + 1] = one
  end
  return {order, '', out}
end
local cursor, head = after == '' and '0' or after, KEYS[1] .. 'group:'
local pattern = string.gsub(head, '%p', '\\%0') .. '*'
for _ = 1, 5000 do
  local step = phase == 'dead' and run('SSCAN', 'dead', cursor, 'COUNT', 1)
    or redis.call('SCAN', cursor, 'MATCH', pattern, 'COUNT', 1)
  for i, name in ipairs(phase == 'dead' and {} or step[2]) do step[2][i] = string.sub(name, #head + 1) end
  local found = wanted(step[2])
  if #out > 0 and #out + #found > limit then break end
  for _, one in ipairs(found) do out[#out + 1] = one end
  cursor = step[1]
  if cursor == '0' then return {order, '', out} end
end
return {order, cursor, out})";

// Keys and their heads, alternating.
inline constexpr std::string_view kListOpen = R"(
local out = {}
for _, key in ipairs(run('ZRANGEBYLEX', 'open', word(), word(), 'LIMIT', 0, word())) do
  out[#out + 1] = key
  out[#out + 1] = run('HGET', 'heads', key) or ''
end
return out)";

// The complete group, the head of the key, the messages and the orders.
inline constexpr std::string_view kShowGroup = R"(
local id = word()
return {describe(id) or false, run('HGET', 'heads', word()), run('LRANGE', 'members:' .. id, 0, 99),
        run('LRANGE', 'orders:' .. id, -500, -1)})";

// Takes the action, its phases and its record, then the id and the open key of each group. Returns
// the phase in which each was; '' if there is none.
inline constexpr std::string_view kAct = R"(
local action, phases, record, out = word(), word(), word(), {}
local function act_on_open(id, key, numbers)
  if action == 'complete' then
    numbers[5], numbers[7] = -1, 1
    run('HSET', 'heads', key, table.concat(numbers, ' '))
    return run('ZADD', 'wake', 1, key)
  end
  run('HDEL', 'heads', key)
  for _, index in ipairs({'open', 'opened', 'wake'}) do run('ZREM', index, key) end
  run('HINCRBY', 'counts', 'messages', '-' .. numbers[2])
end
local function act_on_complete(id, key, phase, why)
  run('SREM', 'dead', id)
  run('SREM', 'retry', id)
  if action == 'discard' then
    leave_line(id, key)
    run('DEL', 'group:' .. id)
  elseif phase == 'dead' then
    run('HDEL', 'group:' .. id, 'error')
    run('HSET', 'group:' .. id, 'why', why)
    line_up(id, key, now_us)
  else
    run('HSET', 'group:' .. id, 'failures', 0)
    run('ZADD', 'ready', now_us, id)
  end
end
while at < #ARGV do
  local id, key, numbers, phase = word(), word(), {}, ''
  local one = key == '' and describe(id)
  for part in string.gmatch(run('HGET', 'heads', key) or '', '%S+') do numbers[#numbers + 1] = part end
  if one then phase = one[3] elseif numbers[8] == id and numbers[2] ~= '0' then phase = 'open' end
  out[#out + 1] = phase
  if phase ~= '' and string.find(phases, phase, 1, true) then
    if one then act_on_complete(id, one[2], phase, one[7]) else act_on_open(id, key, numbers) end
    if action == 'discard' then run('DEL', 'members:' .. id) end
    run('RPUSH', 'orders:' .. id, now .. ' ' .. record)
    run('EXPIRE', 'orders:' .. id, 30 * 86400)
  end
end
return out)";

}  // namespace drom::redis::work_scripts
