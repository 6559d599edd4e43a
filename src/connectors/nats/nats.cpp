#include "connectors/nats/jetstream.hpp"
#include "spi/capabilities.hpp"
#include "spi/checkup.hpp"
#include "spi/load/usage_rules.hpp"
#include "spi/span_names.hpp"
#include "spi/traits.hpp"

namespace drom::nats {
namespace {

async<> examine_stream(Client& client, const Options& options, EndpointUse use, Findings& out) {
  const Result<std::string> stream = co_await find_stream(client, options.subject);
  if (!stream && stream.error().type == kNotFound && !options.stream.empty()) {
    const bool exists = co_await has_stream(client, options.stream);
    if (!exists) co_return out.ok("creates the stream " + options.stream);
    co_return out.error(
        ailment::kMissing,
        "the stream " + options.stream + " does not store '" + options.subject + "'",
        "add the subject to it: an existing stream is never changed");
  }
  if (!stream) co_return out.error(ailment::kMissing, stream.error().what, stream.error().hint);
  out.ok("the stream " + *stream + " stores the subject");
  if (use != EndpointUse::source) co_return;
  const Result<ConsumerInfo> consumer =
      co_await consumer_info(client, options, options.stream.empty() ? *stream : options.stream);
  if (consumer)
    out.ok("the consumer " + options.group + " keeps each message until it is acknowledged");
  else if (consumer.error().type == kNotFound)
    out.ok("creates the consumer " + options.group);
  else
    out.error(ailment::kSetting, consumer.error().what, consumer.error().hint);
}

async<> examine(Shard shard, Options options, std::shared_ptr<LazyLane> lane, EndpointUse use,
                Findings& out) {
  if (skips_computed_host(options.server.addresses.front().host, out)) co_return;
  const auto client = std::make_shared<Client>(shard, options.server, lane);
  const Result<void> connected = co_await client->connect();
  if (!connected) co_return out.cannot_connect(connected.error());
  out.ok("accepts the login");
  if (options.jetstream && use != EndpointUse::computed)
    co_await examine_stream(*client, options, use, out);
}

class NatsEndpoint final : public Endpoint, public Examined, public EndpointSpans {
 public:
  NatsEndpoint(Config config, Options options, BuildContext& context)
      : config_(std::move(config)), o_(std::move(options)), context_(context) {}

  std::string uri() const override { return o_.uri; }

  // A stream forgets an id after its duplicate window, so the model drops no repeats.
  DeliverySemantics semantics() const {
    DeliverySemantics out;
    // The model knows no wildcards, so a source with one takes all of its stream.
    out.channel = "nats:" + (o_.stream.empty() ? o_.subject : o_.stream);
    if (o_.subject.find_first_of("*>") == std::string::npos) out.subjects = {o_.subject};
    if (!o_.jetstream) {
      out.source = DeliverySemantics::Source::forgets;
      out.keeps_sends = false;
      return out;
    }
    out.in_order = true;
    out.key_header = "nats.messageKey";
    out.key = o_.key;
    return out;
  }
  EndpointTraits traits() const override {
    return {.stable_name = "nats:" + o_.subject + (o_.group.empty() ? "" : "?group=" + o_.group),
            .has_subscriber = !o_.group.empty(),
            .semantics = semantics()};
  }

  DoctorCheck check(EndpointUse use) override {
    const auto lane = std::make_shared<LazyLane>(context_.io());
    return {"nats " + o_.server.id(), std::bind_front(examine, context_.shard(), o_, lane, use)};
  }

  SpanFacts fixed_facts(SpanLevel level) const override {
    SpanFacts out = messaging::facts(level, {"nats", o_.subject, o_.group});
    add_server(out, o_.server.addresses.front().host, o_.server.addresses.front().port);
    return out;
  }
  void note(SpanLevel level, const Exchange& exchange, SpanNotes& notes) const override {
    if (level == SpanLevel::route) notes.header(messaging::kMessageId, exchange, "nats.id");
  }

  Result<std::unique_ptr<Producer>> make_producer() override {
    if (const Result<void> usable = check_target(o_, config_); !usable) return usable.error();
    return make_publisher(o_, context_);
  }

  Result<std::unique_ptr<Consumer>> make_consumer() override {
    if (const Result<void> usable = check_source(o_, config_); !usable) return usable.error();
    Options options = o_;
    options.route = context_.route_id();
    return (o_.jetstream ? make_stream_source : make_subscriber)(options, context_);
  }

 private:
  Config config_;
  Options o_;
  BuildContext& context_;
};

Result<std::unique_ptr<Endpoint>> make_endpoint(const Config& config, BuildContext& context) {
  Result<Options> options = read_options(config, context);
  if (!options) return options.error();
  return std::unique_ptr<Endpoint>(
      std::make_unique<NatsEndpoint>(config, std::move(*options), context));
}

}  // namespace
}  // namespace drom::nats

namespace drom {

void register_nats_connector(Registry& registry) {
  ComponentInfo info{"nats", nats::endpoint_spec, nats::make_endpoint};
  info.pipelining = [](std::string_view) {
    return Pipelining{.ordered_paths = true, .ordered_options = true};
  };
  info.message_id_headers = {"nats.id"};
  add_usage_rules(
      registry, "nats",
      {.keeping_options = {"jetstreamEnabled"},
       .keeping_cure =
           "write jetstreamEnabled=true, so that a stream keeps it; jetstreamEnabled=false accepts the loss"});
  info.stubbed_by_star = true;
  info.attempts = {"nats.deliveryCounter", 1};
  registry.add(std::move(info));
}

}  // namespace drom
