#include <boost/asio/ip/host_name.hpp>

#include "connectors/redis/endpoint.hpp"
#include "connectors/redis/message.hpp"
#include "connectors/redis/user_script.hpp"
#include "spi/capabilities.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/option_sides.hpp"
#include "spi/span_names.hpp"
#include "spi/traits.hpp"
#include "spi/with_call_ids.hpp"

namespace drom::redis {
namespace {

constexpr int64_t kDayMs = 86'400'000;
constexpr broker::SourceOptionNames kSourceNames{.dead_letter = "deadLetterKey"};

std::vector<OptionSpec> own_options() {
  using enum OptionType;
  return {
      for_target(option("transacted", boolean,
                        "Whether a write inside `transacted` can wait for the commit.", "true")),
      for_both(
          option("bodyField", text, "The field of a stream entry that holds the body.", "body")),
      option("channels", list, "The channels or patterns to subscribe to.", "", "news,sport"),
      option("group", text, "The consumer group of a stream.", "", "shipping"),
      option("consumerName", text,
             "The name under which unfinished messages are kept, and resumed after a "
             "restart; by default the host name and the route id, with a number for a "
             "further process on the host."),
      enum_option("autoOffsetReset", {"earliest", "latest"}, "Where a new group starts.",
                  "earliest"),
      option("keyField", text, "Stream entries keep their order if this field is equal.",
             std::string(kKeyField)),
      option("trim", boolean, "Deletes entries that all groups have acknowledged.", "false"),
      enum_option("side", {"LEFT", "RIGHT"},
                  "The end of the list to take from; RIGHT if writers use LPUSH.", "LEFT"),
      bounded(option("claimIdle", duration,
                     "How long a consumer can be silent before others take its messages.", "30s"),
              100, kDayMs),
      option("deadLetterKey", text, "The stream or list for messages that cannot succeed.", "",
             "orders.dead"),
      for_both(enum_option("bridgeErrorHandler", {"false"},
                           "Only false: a source logs its own errors and reconnects.")),
  };
}

ConfigSpec endpoint_spec() {
  ConfigSpec spec;
  spec.name = "redis";
  spec.title = "Redis";
  spec.doc =
      "Runs Redis commands, and consumes channels, streams and lists. An argument comes from its "
      "option, else from the header that a step has set, such as CamelRedis.Key. The reply becomes "
      "the body. `spring-redis:` is the same component.";
  spec.syntax = "redis:host";
  spec.consumes = spec.produces = true;
  add_server_options(spec);
  spec.options.front().path = true;
  end_group(spec.options, OptionSide::both);
  add_command_options(spec);
  add_group(spec.options, OptionSide::source, own_options());
  broker::add_source_options(spec.options, kSourceNames);
  spec.foreign = {{"exceptionHandler", "use `onException`"}};
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: redis:localhost:6379?command=XREADGROUP&key=orders&group=cache\n"
      "      steps:\n"
      "        - to: \"redis:localhost:6379?command=SET&key=order:${header.orderId}\"\n";
  return spec;
}

Error wrong_endpoint(std::string what, std::string hint) {
  return Error(ErrorKind::config, std::move(what), std::move(hint));
}

class RedisEndpoint final : public Endpoint, public EndpointSpans {
 public:
  RedisEndpoint(Config config, Access access, BuildContext& context)
      : config_(std::move(config)),
        access_(std::move(access)),
        command_(*find_command(config_.text("command"))),
        context_(context) {}

  // A send that is kept in an outbox finds its endpoint by this name.
  std::string uri() const override {
    std::string out = "redis:" + access_.name + "/" + std::string(command_.name);
    for (const char* const name : {"key", "keys", "field", "channel", "group"})
      if (config_.given(name)) out += "/" + config_.text(name);
    for (const std::string& channel : config_.list("channels")) out += "/" + channel;
    if (config_.given("script")) out += "/" + user_script_name(config_);
    return out;
  }
  std::string stable_name() const {
    std::string out = "redis:" + config_.text("key");
    for (const std::string& channel : config_.list("channels")) out += "/" + channel;
    return config_.text("group").empty() ? out : out + "?group=" + config_.text("group");
  }
  DeliverySemantics semantics() const {
    const std::string_view name = command_.name;
    const auto is = [&](std::initializer_list<std::string_view> names) {
      return std::ranges::count(names, name) > 0;
    };
    DeliverySemantics out;
    if (name.ends_with("SUBSCRIBE")) out.source = DeliverySemantics::Source::forgets;
    out.keeps_sends = !name.ends_with("PUBLISH");
    if (is({"XADD", "XREADGROUP", "LPUSH", "RPUSH", "BLMOVE"}))
      out.channel = "redis:" + config_.text("key");
    if (is({"XADD", "XREADGROUP"})) {
      out.in_order = true;
      out.key_header = "redis.messageKey";
      out.key = config_.expression("messageKey");
    }
    if (is({"SET", "SETEX", "SETNX", "MSET", "HSET", "HMSET", "HSETNX", "HDEL", "SADD", "SREM",
            "ZADD", "ZREM", "DEL", "EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT", "PERSIST"}))
      out.effect = SendEffect::repeatable;
    if (config_.flag("idempotent")) out.effect = SendEffect::repeatable;
    if (command_.effect == Effect::reads || command_.effect == Effect::surveys)
      out.effect = SendEffect::none;
    return out;
  }
  EndpointTraits traits() const override {
    return {.stable_name = stable_name(), .semantics = semantics()};
  }
  // Streams, channels and the lists that routes consume are messaging; the rest is a database.
  SpanFacts fixed_facts(SpanLevel level) const override {
    const std::string command(command_.name);
    if (level == SpanLevel::route || command == "XADD" || command == "PUBLISH") {
      std::string name = config_.text(command == "PUBLISH" ? "channel" : "key");
      if (config_.list("channels").size() == 1) name = config_.list("channels").front();
      return messaging::facts(level, {"redis", name, config_.text("group")});
    }
    SpanFacts out{command, SpanKind::client};
    out.attributes.set("db.system.name", "redis");
    out.attributes.set("db.operation.name", command);
    out.attributes.set("db.namespace", std::to_string(access_.server.database));
    return out;
  }
  void note(SpanLevel level, const Exchange& exchange, SpanNotes& notes) const override {
    if (level == SpanLevel::route) notes.header(messaging::kMessageId, exchange, "redis.id");
  }

  Result<std::unique_ptr<Producer>> make_producer() override {
    TargetOptions options{access_, &command_, Arguments(config_), config_.flag("transacted")};
    options.names_command = config_.given("command") || !options.arguments.options.empty();
    Result<std::string> script = read_user_script(config_);
    if (!script) return script.error();
    options.arguments.script = std::move(*script);
    Result<void> usable = check_target(command_, options);
    if (usable) usable = check_options();
    if (!usable) return usable.error();
    Result<std::unique_ptr<Producer>> made = redis::make_producer(std::move(options), context_);
    if (command_.name != "XADD") return made;
    return with_call_ids(std::move(made), context_, {.endpoint = uri(), .message_ids = false});
  }

  Result<std::unique_ptr<Consumer>> make_consumer() override {
    const std::string name(command_.name);
    if (command_.effect != Effect::source)
      return wrong_endpoint(
          "the command " + name + " cannot start a route",
          "set command to SUBSCRIBE, PSUBSCRIBE, XREADGROUP (a stream) or BLMOVE (a list)");
    if (const Result<void> usable = check_options(); !usable) return usable.error();
    SourceOptions options = source_options();
    if (name.ends_with("SUBSCRIBE")) {
      if (options.channels.empty())
        return wrong_endpoint(name + " needs channels", "write channels=a,b");
      return make_subscriber(std::move(options), context_);
    }
    if (options.key.empty() || options.key.contains("${") || options.key.contains(','))
      return wrong_endpoint(name + " needs one constant key",
                            "write key=orders, and a route for each key");
    if (name == "XREADGROUP" && options.group.empty())
      return wrong_endpoint("XREADGROUP needs a group",
                            "write group=NAME; each group gets every entry");
    if (options.dead_letter_key == options.key)
      return wrong_endpoint("deadLetterKey is the key of the source",
                            "write " + options.key + ".dead");
    if (config_.given("maxDeliveries") && options.dead_letter_key.empty())
      return wrong_endpoint("maxDeliveries needs a place for the messages", "set deadLetterKey");
    return make_queue_consumer(std::move(options), context_);
  }

 private:
  // An option that the command would ignore promises something that does not happen.
  Result<void> check_options() const {
    const std::string name(command_.name);
    for (const std::string given : {"group", "trim", "autoOffsetReset", "keyField"})
      if (config_.given(given) && name != "XREADGROUP")
        return wrong_endpoint(name + " does not use the option " + given,
                              "it belongs to XREADGROUP");
    if (config_.given("deadLetterKey") && name != "XREADGROUP" && name != "BLMOVE")
      return wrong_endpoint(name + " does not use deadLetterKey",
                            "give the route a dead letter channel");
    return Arguments(config_).check(command_);
  }

  SourceOptions source_options() const {
    SourceOptions out;
    out.uri = uri();
    out.access = access_;
    out.command = command_.name;
    out.channels = config_.list("channels");
    out.key = config_.text("key");
    out.group = config_.text("group");
    out.consumer = config_.text("consumerName");
    out.default_name = out.consumer.empty();
    if (out.default_name)
      out.consumer = boost::asio::ip::host_name() + "/" + std::string(context_.route_id());
    out.body_field = config_.text("bodyField");
    out.key_field = config_.text("keyField");
    out.dead_letter_key = config_.text("deadLetterKey");
    out.route = context_.route_id();
    out.side = config_.text("side");
    out.from_start = config_.text("autoOffsetReset") == "earliest";
    out.trim = config_.flag("trim");
    out.common = broker::read_source_options(config_, kSourceNames);
    out.claim_idle = config_.duration("claimIdle");
    return out;
  }

  Config config_;
  Access access_;
  const CommandInfo& command_;
  BuildContext& context_;
};

Result<std::unique_ptr<Endpoint>> make_endpoint(const Config& config, BuildContext& context) {
  Result<Access> access = read_access(config, context);
  if (!access) return access.error();
  return std::unique_ptr<Endpoint>(
      std::make_unique<RedisEndpoint>(config, std::move(*access), context));
}

}  // namespace
}  // namespace drom::redis

namespace drom {

void register_redis_connector(Registry& registry) {
  ComponentInfo info{"redis", redis::endpoint_spec, redis::make_endpoint, {"spring-redis"}};
  info.pipelining = [](std::string_view) { return Pipelining{.ordered_options = true}; };
  info.message_id_headers = {"redis.id"};
  info.attempts = {"redis.deliveryCount", 1};
  registry.add(std::move(info));
  redis::register_server_beans(registry);
  redis::register_aggregation_repository(registry);
  redis::register_idempotent_repository(registry);
}

}  // namespace drom
