// The options of a `redis:` endpoint, and the parts that are made from them. Event loop thread only.
#pragma once

#include "broker/source.hpp"
#include "connectors/redis/commands.hpp"

namespace drom::redis {

struct TargetOptions {
  Access access;
  const CommandInfo* command = nullptr;
  Arguments arguments;
  bool transacted = true;
  bool names_command = false;  // false: the route probably chooses it by header
};

// Fails for a command that cannot be sent to this server with these options.
Result<void> check_target(const CommandInfo& command, const TargetOptions& options);
std::unique_ptr<Producer> make_producer(TargetOptions options, BuildContext& context);

struct SourceOptions {
  std::string uri;
  Access access;
  std::string_view command;
  std::vector<std::string> channels;
  std::string key;
  std::string group;
  std::string consumer;
  bool default_name = false;  // `consumer` is only the base; see default_name.hpp
  std::string body_field;
  std::string key_field;
  std::string dead_letter_key;
  std::string route;
  std::string side;  // LEFT or RIGHT
  bool from_start = true;
  bool trim = false;
  broker::SourceOptions common;
  milliseconds claim_idle{};

  // How often a source renews its entries, looks for abandoned ones, and hears from the server.
  milliseconds period() const { return std::min(claim_idle / 4, milliseconds(5000)); }
};

std::unique_ptr<Consumer> make_subscriber(SourceOptions options, BuildContext& context);
std::unique_ptr<Consumer> make_queue_consumer(SourceOptions options, BuildContext& context);

void register_aggregation_repository(Registry& registry);
void register_idempotent_repository(Registry& registry);

}  // namespace drom::redis
