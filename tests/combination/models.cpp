#include "combination/models.hpp"

#include <map>

#include "drom/spi/build_context.hpp"
#include "spi/call_id.hpp"
#include "spi/capabilities.hpp"
#include "spi/placement.hpp"
#include "spi/traits.hpp"
#include "spi/with_call_ids.hpp"

namespace drom::combination {
namespace {

constexpr const char* kIdHeader = "drom.modelId";
constexpr size_t kAtOnce = 4;
constexpr milliseconds kLatency{10};
constexpr milliseconds kPollInterval{250};

class Source final : public prove::ModelSource {
 public:
  Source(Link& link, std::string kind, BuildContext& context)
      : ModelSource(context.clock(), {.in_order = kind != "caller",
                                      .together = kind == "batches" ? kAtOnce : 0,
                                      .looks_every = kPollInterval}),
        link_(link),
        kind_(std::move(kind)),
        placement_(Placement::of(context)),
        route_(context.route_id()) {
    placement_.shares_source();
  }

  ConsumerTraits traits() const override {
    const size_t at_once = kind_ == "partitions" || caller() ? kAtOnce : 1;
    return {.in_flight_max = at_once,
            .keyed = !caller(),
            .poll_max = at_once,
            .window = at_once,
            .unsettled_max = caller() ? 0 : kInputs * 2};
  }
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    if (!link_.alive) receipts.clear();
    return ModelSource::settle(std::move(receipts));
  }

 private:
  bool caller() const { return kind_ == "caller"; }

  // Each request, and each key of the other sources, belongs to one shard.
  std::vector<Input*> inputs() override {
    const ShardShare share = placement_.share(Placement::Kind::route, route_);
    std::vector<Input*> out;
    for (Input& input : link_.world.inputs) {
      const size_t number = static_cast<unsigned char>(input.item.back());
      if (link_.alive && (caller() ? number : 1 + number % 2) % share.count == share.index)
        out.push_back(&input);
    }
    return out;
  }
  milliseconds now() const override { return link_.world.now(); }

  Exchange exchange_of(std::span<Input* const> inputs) override {
    const bool batch = kind_ == "batches";
    List bodies;
    for (const Input* const input : inputs) bodies.emplace_back(input->item);
    Exchange exchange(Message{batch ? Value(bodies) : bodies.front(), {}});
    exchange.message.headers.set("tokenId", Value("7"), HeaderOrigin::parameter);
    if (caller() || batch) {  // these have no id that names each delivery alike
      link_.world.call({"fresh", exchange.message.body.to_text()});
    } else {
      exchange.message.headers.set(kIdHeader, Value(inputs.front()->item));
    }
    if (caller()) {
      exchange.pattern = ExchangePattern::in_out;
      exchange.message.headers.set("Idempotency-Key", Value("key-of-" + inputs.front()->item),
                                   HeaderOrigin::request);
    } else {
      (batch ? exchange.sequence : exchange.key) = batch ? "batch" : inputs.front()->key;
      exchange.kept = true;
    }
    return exchange;
  }

  async<> acknowledge(Input& input, const Exchange&) override {
    link_.world.acknowledge(input);
    co_return;
  }
  void failed(Input& input, const Error& error) override {
    link_.world.note(input.item + (input.settled() ? " is given up: " : " fails: ") + error.what);
  }

  Link& link_;
  std::string kind_;
  Placement& placement_;
  std::string route_;
};

class Target : public Producer {
 public:
  Target(Link& link, std::string name) : link_(link), name_(std::move(name)) {}

  async<> run(Batch& batch, Scope& scope) override {
    co_await scope.clock.sleep(kLatency);
    for (Exchange& exchange : batch) {
      std::optional<Error> error = Error(ErrorKind::cancelled, "the process is dead");
      if (link_.alive) error = link_.world.call(call_of(exchange, scope));
      prove::end_call(exchange, std::move(error));
    }
  }

 protected:
  virtual Call::Ids ids_of(const Exchange& exchange, const Scope& scope) const = 0;

 private:
  Call call_of(Exchange& exchange, Scope& scope) const {
    const Headers& headers = exchange.message.headers;
    std::map<std::string, std::string> sites;
    for (const auto& [name, value] : headers)
      if (name.starts_with("site")) sites[name] = value.to_text();
    std::string site;
    for (const auto& [name, value] : sites) site += "/" + value;
    return {name_, exchange.message.body.to_text(), site, ids_of(exchange, scope),
            std::string(headers.text("tokenId"))};
  }

  Link& link_;
  std::string name_;
};

// It takes a message id as webhook: sends it, and an Idempotency-Key as http: does.
class Service final : public Target, public RemoteCall, public Receiver {
 public:
  Service(Link& link, const std::string& name, BuildContext& context)
      : Target(link, name), Receiver(context, {.endpoint = "model:" + name, .service = name}) {}
  bool defers_when_in_only() const override { return true; }
  bool repeatable(const Exchange&) const override { return true; }
  std::string service() const override { return "model"; }

 private:
  Call::Ids ids_of(const Exchange& exchange, const Scope& scope) const override {
    std::string key = idempotency_key(exchange, scope, *this);
    const Headers::Entry* const passed = sent_header(exchange.message.headers, kIdempotencyKey);
    if (key.empty() && passed) key = passed->second.to_text();
    return {call_id(exchange, scope, *this), key};
  }
};

class Broker final : public Target {
 public:
  using Target::Target;
  bool defers_in_transaction() const override { return true; }
  bool pipelines() const override { return true; }

 private:
  Call::Ids ids_of(const Exchange& exchange, const Scope&) const override {
    return {message_id(exchange.message.headers), ""};
  }
};

class ModelEndpoint final : public Endpoint {
 public:
  ModelEndpoint(const Config& config, BuildContext& context)
      : link_(*context.registry().find<Link>("link")),
        name_(config.text("name")),
        broker_(config.flag("broker")),
        context_(context) {}

  std::string uri() const override { return "model:" + name_; }
  EndpointTraits traits() const override {
    if (name_ != "caller") return {};
    return {.semantics = DeliverySemantics{.source = DeliverySemantics::Source::caller}};
  }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    return std::unique_ptr<Consumer>(std::make_unique<Source>(link_, name_, context_));
  }
  Result<std::unique_ptr<Producer>> make_producer() override {
    if (!broker_)
      return std::unique_ptr<Producer>(std::make_unique<Service>(link_, name_, context_));
    return with_call_ids(std::unique_ptr<Producer>(std::make_unique<Broker>(link_, name_)),
                         context_, {.endpoint = uri()});
  }

 private:
  Link& link_;
  std::string name_;
  bool broker_;
  BuildContext& context_;
};

ConfigSpec model_spec() {
  ConfigSpec spec;
  spec.name = "model";
  spec.consumes = spec.produces = true;
  spec.options = {{.name = "name", .required = true, .path = true},
                  {.name = "broker", .type = OptionType::boolean, .fallback = "false"}};
  return spec;
}

Result<std::unique_ptr<Endpoint>> make_model(const Config& config, BuildContext& context) {
  return std::unique_ptr<Endpoint>(std::make_unique<ModelEndpoint>(config, context));
}

}  // namespace

void register_models(Registry& registry, Link& link) {
  registry.bind("link", std::shared_ptr<Link>(std::shared_ptr<void>(), &link));
  ComponentInfo info{"model", model_spec, make_model};
  info.message_id_headers = {kIdHeader};
  registry.add(std::move(info));
  registry.allow_copies(PartKind::component, "model");
  registry.bind_processor("nothing", [](Exchange&) {});
}

}  // namespace drom::combination
