// The table of commands and of their arguments.
#include <algorithm>

#include "connectors/redis/commands.hpp"
#include "spi/envelope.hpp"
#include "spi/option_sides.hpp"
#include "spi/step_support.hpp"

namespace drom::redis {
namespace table {  // keeps the enumerators to itself

using enum Shape;
using enum Effect;

constexpr std::string_view kAdminister = "administer the server with redis-cli";
// `#` is the number of keys that follow.
constexpr CommandInfo kCommands[] = {
    {"PING", "", plain, reads},
    {"ECHO", "value", plain, reads},
    {"QUIT", "", none, session},
    {"MULTI", "", none, session},
    {"EXEC", "", none, session},
    {"DISCARD", "", none, session},
    {"WATCH", "keys", none, session},
    {"UNWATCH", "", none, session},
    {"DBSIZE", "", plain, surveys},
    {"INFO", "", plain, surveys},
    {"LASTSAVE", "", plain, surveys},
    {"KEYS", "pattern", plain, surveys},
    {"RANDOMKEY", "", plain, surveys},
    {"DEL", "keys", none, sends},
    {"EXISTS", "key", flag, reads},
    {"EXPIRE", "key timeout", flag, changes},
    {"PEXPIRE", "key timeout", flag, changes},
    {"EXPIREAT", "key timestamp", flag, changes},
    {"PEXPIREAT", "key timestamp", flag, changes},
    {"MOVE", "key db", flag, changes},
    {"PERSIST", "key", flag, changes},
    {"RENAME", "key value", none, sends},
    {"RENAMENX", "key value", flag, changes},
    {"SORT", "key", plain, reads},
    {"TTL", "key", plain, reads},
    {"TYPE", "key", upper, reads},
    {"SET", "key value", none, sends},
    {"SETEX", "key timeout value", none, sends},
    {"SETNX", "key value", flag, changes},
    {"SETRANGE", "key offset value", none, sends},
    {"SETBIT", "key offset value", none, sends},
    {"GET", "key", plain, reads},
    {"GETSET", "key value", plain, changes},
    {"GETRANGE", "key start end", plain, reads},
    {"SUBSTR", "key start end", plain, reads},
    {"GETBIT", "key offset", flag, reads},
    {"APPEND", "key value", plain, changes},
    {"STRLEN", "key", plain, reads},
    {"INCR", "key", plain, changes},
    {"DECR", "key", plain, changes},
    {"INCRBY", "key value", plain, changes},
    {"DECRBY", "key value", plain, changes},
    {"MGET", "fields", plain, reads},
    {"MSET", "values", none, sends},
    {"MSETNX", "values", none, sends},
    {"HSET", "key field value", none, sends},
    {"HSETNX", "key field value", flag, changes},
    {"HMSET", "key values", none, sends},
    {"HDEL", "key field", none, sends},
    {"HINCRBY", "key field value", plain, changes},
    {"HGET", "key field", plain, reads},
    {"HMGET", "key fields", plain, reads},
    {"HGETALL", "key", map, reads},
    {"HEXISTS", "key field", flag, reads},
    {"HKEYS", "key", plain, reads},
    {"HVALS", "key", plain, reads},
    {"HLEN", "key", plain, reads},
    {"LPUSH", "key value", plain, sends},
    {"RPUSH", "key value", plain, sends},
    {"LPUSHX", "key value", plain, changes},
    {"RPUSHX", "key value", plain, changes},
    {"LPOP", "key", plain, changes},
    {"RPOP", "key", plain, changes},
    {"RPOPLPUSH", "key destination", plain, changes},
    {"BLPOP", "key timeout", popped, blocks},
    {"BRPOP", "key timeout", popped, blocks},
    {"BRPOPLPUSH", "key destination timeout", plain, blocks},
    {"LINDEX", "key index", plain, reads},
    {"LINSERT", "key position pivot value", plain, changes},
    {"LLEN", "key", plain, reads},
    {"LRANGE", "key start end", plain, reads},
    {"LREM", "key count value", plain, changes},
    {"LSET", "key index value", none, sends},
    {"LTRIM", "key start end", none, sends},
    {"SADD", "key value", plain, changes},
    {"SREM", "key value", plain, changes},
    {"SPOP", "key", plain, changes},
    {"SMOVE", "key destination value", flag, changes},
    {"SCARD", "key", plain, reads},
    {"SISMEMBER", "key value", flag, reads},
    {"SMEMBERS", "key", plain, reads},
    {"SRANDMEMBER", "key", plain, reads},
    {"SDIFF", "key keys", plain, reads},
    {"SINTER", "key keys", plain, reads},
    {"SUNION", "key keys", plain, reads},
    {"SDIFFSTORE", "destination key keys", none, sends},
    {"SINTERSTORE", "destination key keys", none, sends},
    {"SUNIONSTORE", "destination key keys", none, sends},
    {"ZADD", "key score value", flag, changes},
    {"ZINCRBY", "key increment value", number, changes},
    {"ZREM", "key value", plain, changes},
    {"ZREMRANGEBYRANK", "key start end", none, sends},
    {"ZREMRANGEBYSCORE", "key start end", none, sends},
    {"ZCARD", "key", plain, reads},
    {"ZCOUNT", "key min max", plain, reads},
    {"ZSCORE", "key value", number, reads},
    {"ZRANK", "key value", plain, reads},
    {"ZREVRANK", "key value", plain, reads},
    {"ZRANGE", "key start end withScore", plain, reads},
    {"ZREVRANGE", "key start end withScore", plain, reads},
    {"ZRANGEBYSCORE", "key min max", plain, reads},
    {"ZREVRANGEBYSCORE", "key max min", plain, reads},
    {"ZINTERSTORE", "destination # key keys", none, sends},
    {"ZUNIONSTORE", "destination # key keys", none, sends},
    {"GEOADD", "key longitude latitude value", plain, changes},
    {"GEODIST", "key values", number, reads},
    {"GEOHASH", "key value", plain, reads},
    {"GEOPOS", "key value", points, reads},
    {"GEORADIUS", "key longitude latitude radius M WITHDIST WITHCOORD ASC count", places, reads},
    {"GEORADIUSBYMEMBER", "key value radius M WITHDIST WITHCOORD ASC count", places, reads},
    {"PUBLISH", "channel message", none, sends},
    {"XADD", "key maxLen * values messageKey", id, sends},
    {"XLEN", "key", plain, reads},
    {"EVAL", "script keys args", plain, changes},
    {"SUBSCRIBE", "", none, source},
    {"PSUBSCRIBE", "", none, source},
    {"XREADGROUP", "key", none, source},
    {"BLMOVE", "key", none, source},
    {"AUTH", "set the options username and password", none, refused},
    {"SELECT", "set the option database", none, refused},
    {"RENAMEX", "use RENAMENX", none, refused},
    {"UNSUBSCRIBE", "stop the route with controlbus", none, refused},
    {"PUNSUBSCRIBE", "stop the route with controlbus", none, refused},
    {"EVALSHA", "give EVAL the script", none, refused},
    {"SCRIPT", kAdminister, none, refused},
    {"FUNCTION", kAdminister, none, refused},
    {"FLUSHDB", kAdminister, none, refused},
    {"FLUSHALL", kAdminister, none, refused},
    {"SAVE", kAdminister, none, refused},
    {"BGSAVE", kAdminister, none, refused},
    {"BGREWRITEAOF", kAdminister, none, refused},
    {"SHUTDOWN", kAdminister, none, refused},
    {"MONITOR", kAdminister, none, refused},
    {"SLAVEOF", kAdminister, none, refused},
    {"CONFIG", kAdminister, none, refused},
    {"SYNC", kAdminister, none, refused},
    {"DEBUG", kAdminister, none, refused},
};

constexpr std::pair<const char*, const char*> kArguments[] = {
    {"key", "The key; in `from`, the name of the stream or list."},
    {"keys", "Further keys, as a list or with commas; for EVAL, one key or a list."},
    {"args",
     "The arguments of EVAL: a list such as ${list(a,b)}, or any other value as the only one."},
    {"field", "The field of a hash."},
    {"fields", "The fields of HMGET or the keys of MGET, as a list or with commas."},
    {"value", "The value or member, by default the body; for RENAME, the new key."},
    {"values", "The map of MSET, HMSET and XADD, or the two members of GEODIST."},
    {"start", "The start of a range."},
    {"end", "The end of a range."},
    {"timeout", "Seconds to live or to block; for PEXPIRE, milliseconds."},
    {"offset", "The offset in a string."},
    {"destination", "The key that receives the result."},
    {"channel", "The channel of PUBLISH."},
    {"message", "The message of PUBLISH, by default the body."},
    {"index", "The index in a list."},
    {"position", "BEFORE or AFTER, for LINSERT."},
    {"pivot", "The element beside which LINSERT inserts."},
    {"count", "How many elements LREM removes or GEORADIUS returns."},
    {"timestamp", "Seconds since 1970; for PEXPIREAT, milliseconds."},
    {"pattern", "The pattern of KEYS."},
    {"db", "The database that MOVE moves to."},
    {"score", "The score of ZADD."},
    {"min", "The lowest score."},
    {"max", "The highest score."},
    {"increment", "What ZINCRBY adds."},
    {"withScore", "Whether ZRANGE and ZREVRANGE return the scores too."},
    {"latitude", "The latitude in degrees."},
    {"longitude", "The longitude in degrees."},
    {"radius", "The radius in metres."},
    {"maxLen", "XADD trims the stream to about this length, even if entries are unread."},
    {"messageKey", "The key by which readers of a stream keep order; by default the source's."},
};

}  // namespace table

const CommandInfo* find_command(std::string_view name) {
  for (const CommandInfo& command : table::kCommands)
    if (iequals(command.name, name)) return &command;
  return nullptr;
}

void add_command_options(ConfigSpec& spec) {
  std::vector<std::string> names;
  for (const CommandInfo& command : table::kCommands) names.emplace_back(command.name);
  spec.options.push_back(for_both(enum_option(
      "command", std::move(names),
      "The command. Sources are SUBSCRIBE, PSUBSCRIBE, XREADGROUP (a stream) and BLMOVE (a list).",
      "SET")));
  spec.options.push_back(for_target(
      option("script", OptionType::text,
             "The Lua script of EVAL, or resource:classpath:FILE for a file beside the route.", "",
             "return redis.call('GETDEL', KEYS[1])")));
  spec.options.push_back(for_target(
      option("idempotent", OptionType::boolean,
             "Tells `drom prove` that a second run of the script for one message changes nothing.",
             "false")));
  spec.options.push_back(for_target(envelope::keep_option(
      "False says that a record may lose what this target cannot hold, such as the mark of a tombstone.")));
  for (const auto& [name, doc] : table::kArguments) {
    OptionSpec& added = spec.options.emplace_back(option(name, OptionType::expression, doc));
    added.side = added.name == "key" ? OptionSide::both : OptionSide::target;
  }
}

Arguments::Arguments(const Config& config)
    : body_field(config.text("bodyField")), keeps_envelope(config.flag("keepEnvelope")) {
  for (const auto& [name, doc] : table::kArguments)
    if (config.has(name)) options[name] = config.expression(name);
}

Result<void> Arguments::check(const CommandInfo& command) const {
  const std::string syntax = " " + std::string(command.syntax) + " ";
  const std::string name(command.name);
  for (const auto& [given, expression] : options) {
    if (syntax.contains(" " + std::string(given) + " ")) continue;
    if (given == "key" && command.syntax == "keys" && !options.contains("keys")) continue;
    return Error(ErrorKind::config, name + " does not use the option " + std::string(given),
                 "remove it, or choose another command than `" + name +
                     (command.syntax.empty() ? "" : " ") + std::string(command.syntax) + "`");
  }
  return {};
}

}  // namespace drom::redis
