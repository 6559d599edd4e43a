#include "combination/models.hpp"

#include <map>
#include <set>

#include "drom/spi/build_context.hpp"
#include "machines/verdict.hpp"
#include "spi/call_id.hpp"
#include "spi/call_record.hpp"
#include "spi/capabilities.hpp"
#include "spi/placement.hpp"
#include "spi/with_call_ids.hpp"

namespace drom::combination {
namespace {

using State = Input::State;

constexpr const char* kIdHeader = "drom.modelId";
constexpr size_t kAtOnce = 4;
constexpr milliseconds kLatency{10};
constexpr milliseconds kPollInterval{250};

class Source final : public Consumer {
 public:
  Source(Link& link, std::string kind, BuildContext& context)
      : link_(link),
        kind_(std::move(kind)),
        clock_(context.clock()),
        changed_(clock_.make_alarm()),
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
  async<Result<void>> open() override {
    stopped_ = false;
    co_return Result<void>();
  }
  async<Result<Batch>> poll(size_t max) override {
    while (!stopped_) {
      Batch batch = link_.alive ? fetch(max) : Batch();
      if (!batch.empty()) co_return batch;
      co_await changed_->wait(kPollInterval);
    }
    co_return Batch();
  }
  bool wants(const Exchange& exchange) const override {
    return !overtaking_.contains(exchange.delivery);
  }
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    for (const Receipt& receipt : receipts)
      if (link_.alive) settle(receipt);
    changed_->ring();
    co_return Result<void>();
  }
  void stop() override {
    stopped_ = true;
    changed_->ring();
  }
  async<> close() override { co_return; }

 private:
  bool caller() const { return kind_ == "caller"; }

  // Each request, and each key of the other sources, belongs to one shard.
  bool is_own(const Input& input) const {
    const ShardShare share = placement_.share(Placement::Kind::route, route_);
    const size_t number = static_cast<unsigned char>(input.item.back());
    return (caller() ? number : 1 + number % 2) % share.count == share.index;
  }

  // The longest due first, and none before an earlier one of its key.
  std::vector<Input*> due(size_t max) const {
    std::vector<Input*> out;
    std::set<std::string> waiting_keys;
    for (Input& input : link_.world.inputs) {
      if (!is_own(input)) continue;
      if (input.state != State::waiting || (!caller() && waiting_keys.contains(input.key)))
        continue;
      if (input.due > link_.world.now()) {
        waiting_keys.insert(input.key);
      } else if (out.size() < max) {
        out.push_back(&input);
      }
    }
    return out;
  }

  Batch fetch(size_t max) {
    Batch batch;
    if (!overtaking_.empty()) return batch;
    if (kind_ != "batches") {
      for (Input* const input : due(max)) batch.push_back(deliver({input}, Value(input->item)));
    } else if (const std::vector<Input*> inputs = due(kAtOnce); !inputs.empty()) {
      List bodies;
      for (const Input* const input : inputs) bodies.emplace_back(input->item);
      batch.push_back(deliver(inputs, Value(std::move(bodies))));
      batch.back().key.clear();
      batch.back().sequence = "batch";
    }
    return batch;
  }

  Exchange deliver(const std::vector<Input*>& inputs, Value body) {
    for (Input* const input : inputs) input->state = State::delivered;
    Exchange exchange(Message{std::move(body), {}});
    exchange.message.headers.set("tokenId", Value("7"), HeaderOrigin::parameter);
    if (caller() || kind_ == "batches") {  // these have no id that names each delivery alike
      link_.world.call({"fresh", exchange.message.body.to_text()});
    } else {
      exchange.message.headers.set(kIdHeader, Value(inputs.front()->item));
    }
    exchange.delivery = ++last_delivery_;
    delivered_[exchange.delivery] = inputs;
    if (caller()) {
      exchange.pattern = ExchangePattern::in_out;
      exchange.message.headers.set("Idempotency-Key", Value("key-of-" + inputs.front()->item),
                                   HeaderOrigin::request);
    } else {
      exchange.key = inputs.front()->key;
      exchange.kept = true;
    }
    return exchange;
  }

  void settle(const Receipt& receipt) {
    World& world = link_.world;
    const uint64_t delivery = receipt.exchange.delivery;
    const std::vector<Input*> inputs = std::move(delivered_.extract(delivery).mapped());
    overtaking_.erase(delivery);
    if (receipt.outcome == Outcome::done) {
      watch_.sent(clock_.steady());
      for (Input* const input : inputs) world.acknowledge(*input);
      return;
    }
    Verdict verdict{.counts = false};
    if (receipt.outcome == Outcome::failed)
      verdict = judge(*receipt.exchange.error,
                      {message_number(inputs.front()->item), inputs.front()->attempts},
                      {.attempts_max = 3}, watch_, clock_.steady(), delivery);
    for (Input* const input : inputs) {
      input->state = verdict.give_up ? State::given_up : State::waiting;
      input->attempts += verdict.counts ? 1 : 0;
      input->due = world.now() + verdict.delay + kLatency;
      if (receipt.outcome == Outcome::failed)
        world.note(input->item + (verdict.give_up ? " is given up: " : " fails: ") +
                   receipt.exchange.error->what);
    }
    for (const auto& [later, others] : delivered_)
      if (!caller() && later > delivery && (kind_ == "batches" || others[0]->key == inputs[0]->key))
        overtaking_.insert(later);
  }

  Link& link_;
  std::string kind_;
  Clock& clock_;
  std::unique_ptr<Alarm> changed_;
  Placement& placement_;
  std::string route_;
  TargetWatch watch_{Backoff()};
  std::map<uint64_t, std::vector<Input*>> delivered_;
  std::set<uint64_t> overtaking_;  // deliveries behind one of their key that came back
  uint64_t last_delivery_ = 0;
  bool stopped_ = false;
};

class Target : public Producer {
 public:
  Target(Link& link, std::string name) : link_(link), name_(std::move(name)) {}

  async<> run(Batch& batch, Scope& scope) override {
    co_await scope.clock.sleep(kLatency);
    for (Exchange& exchange : batch) {
      std::optional<Error> error = Error(ErrorKind::cancelled, "the process is dead");
      if (link_.alive) error = link_.world.call(call_of(exchange, scope));
      if (const auto record = attached<CallRecord>(exchange)) {
        ++(error && error->kind == ErrorKind::not_connected ? record->unsent : record->sent);
        if (error && error->refused()) ++record->refused;
      }
      if (error) exchange.fail(std::move(*error));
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
