// The Lua scripts of the aggregation repository. Each runs after kPrelude. All keys share the prefix
// KEYS[1], and so one slot:
//
//   heads       hash: correlation key -> "stamp size bytes opened idle interval wake id"
//   open, opened, wake   sorted sets of correlation keys: by name, by age, by next time limit
//   members:ID  list: the messages of a group
//   group:ID    hash: a complete group; only a dead one has `error`, a failing one has `why`
//   orders:ID   list: what operators have done to the group
//   line:KEY    list: the complete groups of a correlation key, in order
//   ready       sorted set: the first group of each line, by when it is due or its lease ends (us)
//   dead, retry sets of ids; an operator moves an id from the first to the second
//   counts      hash: messages, waiting
#pragma once

#include <string_view>

namespace drom::redis::group_scripts {

// The first arguments are the virtual time that has passed, the process, and its lease.
inline constexpr std::string_view kPrelude = R"(
local at = 0
local function word() at = at + 1 return ARGV[at] end
local function number() return tonumber(word()) end
local function run(command, key, ...) return redis.call(command, KEYS[1] .. key, ...) end
local time = redis.call('TIME')
local now_us = time[1] * 1000000 + time[2] + number() * 1000
local now, me = math.floor(now_us / 1000), word()
local lease_end = now_us + number() * 1000
local function lowest(key) return tonumber(run('ZRANGE', key, 0, 0, 'WITHSCORES')[2]) end
local function line_up(id, key, due)
  run('HSET', 'group:' .. id, 'key', key, 'due', due, 'failures', 0)
  run('HINCRBY', 'counts', 'waiting', 1)
  if run('RPUSH', 'line:' .. key, id) == 1 then run('ZADD', 'ready', due, id) end
end
local function leave_line(id, key)
  run('ZREM', 'ready', id)
  if not key or run('LREM', 'line:' .. key, 1, id) == 0 then return end
  run('HINCRBY', 'counts', 'waiting', -1)
  local next = run('LINDEX', 'line:' .. key, 0)
  if next then run('ZADD', 'ready', 'NX', run('HGET', 'group:' .. next, 'due') or 0, next) end
end
)";

inline constexpr std::string_view kRead = R"(
local out = {now}
while at < #ARGV do out[#out + 1] = run('HGET', 'heads', word()) or '' end
return out)";

inline constexpr std::string_view kCommit = R"(
for _ = 1, number() do
  local key = word()
  if (run('HGET', 'heads', key) or '') ~= word() then return 0 end
end
for _ = 1, number() do run('RPUSH', 'members:' .. word(), word()) end
for left = number(), 1, -1 do
  local id = word()
  line_up(id, word(), now_us - left)
  run('HSET', 'group:' .. id, 'by', word(), 'size', word(), 'bytes', word())
end
for _ = 1, number() do run('DEL', 'members:' .. word()) end
for _ = 1, number() do
  local key, head, opened, wake = word(), word(), number(), number()
  local function index(name, present, score)
    if present then run('ZADD', name, score, key) else run('ZREM', name, key) end
  end
  if head == '' then run('HDEL', 'heads', key) else run('HSET', 'heads', key, head) end
  index('open', opened > 0, 0)
  index('opened', opened > 0, opened)
  index('wake', wake > 0, wake)
end
run('HINCRBY', 'counts', 'messages', word())
return 1)";

inline constexpr std::string_view kDue = R"(
local later = run('ZRANGEBYSCORE', 'wake', now + 1, '+inf', 'WITHSCORES', 'LIMIT', 0, 1)[2]
return {run('ZRANGEBYSCORE', 'wake', 0, now, 'LIMIT', 0, word()), later and later - now})";

// SPOP comes first because a full server lets a script continue once it has written.
inline constexpr std::string_view kTake = R"(
for _, id in ipairs(run('SPOP', 'retry', 100)) do
  if run('HDEL', 'group:' .. id, 'error') == 1 then
    line_up(id, run('HGET', 'group:' .. id, 'key'), now_us)
  end
end
local out, room = {}, number()
for _, id in ipairs(run('ZRANGEBYSCORE', 'ready', 0, now_us, 'LIMIT', 0, word())) do
  local name = 'group:' .. id
  local group = run('HMGET', name, 'key', 'by', 'size', 'failures', 'bytes', 'owner', 'crashes')
  room = room - (group[5] or 0) - 100 * (group[3] or 0)
  if room < 0 and #out > 0 then break end
  run('ZADD', 'ready', lease_end, id)
  run('HSET', name, 'owner', me)
  out[#out + 1] = {id, group[1], group[2], tonumber(group[3] or 0), run('HINCRBY', name, 'takes', 1),
                   tonumber(group[4] or 0), run('LRANGE', 'members:' .. id, 0, -1),
                   group[6] and tonumber(group[7] or 1) or 0}
end
local due = lowest('ready')
return {out, due and math.ceil((due - now_us) / 1000)})";

inline constexpr std::string_view kNoteCrashes = R"(
while at < #ARGV do
  local name, crashes = 'group:' .. word(), word()
  if run('HGET', name, 'owner') == me then run('HSET', name, 'crashes', crashes) end
end)";

inline constexpr std::string_view kRenew = R"(
local out = {}
while at < #ARGV do
  local id = word()
  if run('HGET', 'group:' .. id, 'owner') == me then
    run('ZREM', 'ready', id)
    run('ZADD', 'ready', lease_end, id)
    out[#out + 1] = id
  end
end
return out)";

inline constexpr std::string_view kSettle = R"(
while at < #ARGV do
  local id, fate, failures, delay, why = word(), word(), word(), number(), word()
  local name = 'group:' .. id
  local key, owner, due = unpack(run('HMGET', name, 'key', 'owner', 'due'))
  if fate == 'confirmed' then
    leave_line(id, key)
    run('SREM', 'dead', id)
    run('DEL', name)
    run('DEL', 'members:' .. id)
  elseif owner == me then
    run('HDEL', name, 'owner', 'crashes')
    if fate == 'released' then
      run('HINCRBY', name, 'takes', -1)
      run('ZADD', 'ready', due or 0, id)
    elseif fate == 'retry' then
      run('HSET', name, 'failures', failures, 'why', why)
      run('ZADD', 'ready', now_us + delay * 1000, id)
    else
      leave_line(id, key)
      run('HSET', name, 'failures', failures, 'error', why)
      run('SADD', 'dead', id)
    end
  end
end)";

inline constexpr std::string_view kCount = R"(
local counts = run('HMGET', 'counts', 'messages', 'waiting')
return {run('ZCARD', 'open'), tonumber(counts[1] or 0), tonumber(counts[2] or 0), run('SCARD', 'dead'),
        now - (lowest('opened') or now), math.max(0, now_us - (lowest('ready') or now_us)) / 1000})";

}  // namespace drom::redis::group_scripts
