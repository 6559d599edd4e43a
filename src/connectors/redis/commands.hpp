// Camel's Redis commands: where each takes its arguments from, and what its reply becomes. Pure.
#pragma once

#include <map>

#include "connectors/redis/connection.hpp"

namespace drom::redis {

// What a reply makes of the body.
enum class Shape : uint8_t {
  none,   // the body stays
  id,     // the body stays; header redis.id
  plain,  // text, integer, null, or a list of these
  flag,
  number,
  upper,
  map,
  popped,  // the value of [key, value]
  scored,  // [{value, score}]
  points,  // [{x, y}]
  places,  // [{name, distance, point}]
};

enum class Effect : uint8_t {
  reads,
  surveys,  // concerns all keys of one server
  sends,    // a write that can wait for a commit
  changes,  // a write whose reply the route needs
  blocks,
  session,  // changes the state of a connection
  source,
  refused,
};

struct CommandInfo {
  std::string_view name;
  // Words in capitals are literal, the others name arguments. Of a refused command: the hint.
  std::string_view syntax;
  Shape shape;
  Effect effect;
};

const CommandInfo* find_command(std::string_view name);  // in any case; null: unknown
// Adds `command`, and one option for each argument.
void add_command_options(ConfigSpec& spec);

// The arguments that an endpoint has as options.
struct Arguments {
  explicit Arguments(const Config& config);
  // Fails for an option that `command` would ignore.
  Result<void> check(const CommandInfo& command) const;

  std::map<std::string_view, ExpressionPtr> options;
  std::string body_field;
  bool keeps_envelope;
  std::string script;  // of EVAL; see user_script.hpp
};

// The header CamelRedis.NAME, if a step has set it.
const Value* camel_header(const Exchange& exchange, std::string_view name);

struct Request {
  CallPtr call;  // null: there is nothing to send
  Shape shape = Shape::none;
  bool nil_keeps_body = false;  // as in Camel, whose endpoints have no arguments as options
};
// Errors: data.
Result<Request> make_request(const CommandInfo& command, const Arguments& arguments,
                             const Exchange& exchange, const EvalScope& scope);
Result<void> take_reply(const Request& request, Serializer serializer, Message& message);

}  // namespace drom::redis
