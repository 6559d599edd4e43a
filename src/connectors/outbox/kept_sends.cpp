#include "connectors/outbox/kept_sends.hpp"

#include "connectors/outbox/kept_headers.hpp"
#include "drom/spi/endpoint.hpp"
#include "drom/spi/route_spec.hpp"
#include "outbox/operate/stores.hpp"
#include "outbox/table/message.hpp"
#include "outbox/table/sql.hpp"
#include "spi/call_id.hpp"
#include "spi/deliveries.hpp"
#include "spi/kept_form.hpp"
#include "spi/load/send_targets.hpp"
#include "spi/passed_headers.hpp"
#include "spi/step_ids.hpp"
#include "spi/step_support.hpp"
#include "spi/trace/observed_producer.hpp"
#include "spi/trace/places.hpp"
#include "sql/send_keeper.hpp"

namespace drom {
namespace {

class OutboxSends final : public SendStore {
 public:
  OutboxSends(Producer& outbox, const SendTargets& targets, const Scope& scope)
      : outbox_(outbox), targets_(targets), scope_(scope) {}

  async<Result<void>> store(UnitOfWork& unit, std::vector<KeptSend> sends) override {
    Batch batch;
    batch.reserve(sends.size());
    for (KeptSend& send : sends) {
      Exchange exchange = std::move(send.exchange);
      exchange.unit = &unit;
      // Messages without a key keep the order of their endpoint.
      if (exchange.key.empty()) lend_key(exchange, send.target);
      Result<void> kept = keep_local_headers(exchange, targets_.expressions(send.target));
      if (!kept) co_return kept;
      exchange.properties.set(kKeptTarget, std::move(send.target));
      batch.push_back(std::move(exchange));
    }
    Scope scope = scope_;
    co_await outbox_.run(batch, scope);
    for (Exchange& exchange : batch)
      if (exchange.failed()) co_return std::move(*exchange.error);
    co_return Result<void>();
  }

 private:
  Producer& outbox_;
  const SendTargets& targets_;
  Scope scope_;
};

void keep_sends(const std::string& data_source, const std::string& outbox, const Location& where,
                sql::Database& database, BuildContext& context) {
  // Its relay is found by this name.
  if (!SendTargets::of(context).keep(outbox)) {
    context.diagnostics().error(
        "E0409", where,
        "another data source keeps its sends in an outbox of the name '" + outbox + "'",
        "give each data source an outbox of its own");
    return;
  }
  const std::string uri = "outbox:" + outbox;
  const std::vector<OptionText> source{option_text("dataSource", "#" + data_source, where)};
  std::vector<OptionText> target = source;
  target.push_back(
      option_text("type", std::string("${exchangeProperty.") + kKeptTarget + "}", where));
  target.push_back(option_text("keepEnvelope", "true", where));
  Producer* const producer = context.producer(uri, target, where);
  if (!producer) return;
  if (const Result<std::string> table = outbox::default_table(outbox))
    outbox::mark_deferred_sends(context, database, *table);
  const Scope scope{context.clock(), context.log(), context.rng(), context.env(), "", ""};
  database.keep_sends(std::make_unique<OutboxSends>(*producer, SendTargets::of(context), scope));

  RouteSpec relay;
  relay.id = "outbox-" + outbox;
  relay.where = where;
  relay.from.name = "from";
  relay.from.where = where;
  relay.from.set("uri", uri);
  relay.from.parameters = source;
  StepSpec send;
  send.name = "sendCaptured";
  send.where = where;
  relay.steps.push_back(std::move(send));
  context.add_route(std::move(relay));
}

constexpr std::string_view kTargetHeader = "outbox.type";  // an engine header: no peer can set it
constexpr std::string_view kTypeHeader = "eventType";

class SendCaptured final : public AsyncProcessor {
 public:
  SendCaptured(SendTargets& targets, Probe* probe, std::shared_ptr<const SendWay> way)
      : targets_(targets), probe_(probe), way_(std::move(way)) {}

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) co_await send_one(exchange, scope);
  }

 private:
  async<> send_one(Exchange& exchange, Scope& scope) {
    const Value* const name = exchange.message.headers.find(kTargetHeader);
    const std::string target = name ? name->to_text() : std::string();
    Producer* const producer = targets_.find(target);
    if (!producer) {
      exchange.fail(Error(
          ErrorKind::rejected, "no route sends to '" + target + "' inside a transaction",
          "if the endpoint was renamed, put it back until its rows are sent; if another service "
          "has stored the send, give each service's data source an `outbox` of its own"));
      co_return;
    }
    exchange.message.headers.erase(kTypeHeader);  // ours, not the receiver's
    // Every kept send has an envelope, unless its release has forwarded the caller's headers.
    if (exchange.message.headers.find(outbox::kWithoutEnvelope))
      exchange.message.headers.set(PassedHeaders::kForwardsAll, true);
    Result<void> restored = restore_local_headers(exchange);
    if (restored) restored = restore_body(exchange.message);
    if (!restored) co_return exchange.fail(std::move(restored.error()));
    // A message that comes again writes another row, so an inbox in this process needs the id of the call.
    if (const std::string id(exchange.message.headers.text(kStoredEvent)); !id.empty())
      exchange.message.headers.set(kEventId, id);
    begin_calls(exchange, scope.env);
    watch_headers(exchange);
    mark_delivery(exchange, scope);
    const bool is_keyless = exchange.key == target;
    co_await run_one(here(*producer), exchange, scope);
    if (is_keyless && exchange.failed()) exchange.properties.set(outbox::kHoldsNoKey, true);
  }

  // The spans belong to this step, and not to the first one that names the target.
  Producer& here(Producer& target) {
    std::unique_ptr<Producer>& known = placed_[&target];
    const auto* const observed = known ? nullptr : interface_of<ObservedProducer>(target);
    if (observed && probe_) known = observed->at(*probe_, way_);
    return known ? *known : target;
  }

  SendTargets& targets_;
  Probe* probe_;
  std::shared_ptr<const SendWay> way_;
  std::map<const Producer*, std::unique_ptr<Producer>> placed_;
};

ConfigSpec send_captured_spec() {
  ConfigSpec spec;
  spec.name = "sendCaptured";
  spec.title = "Send captured";
  spec.doc =
      "Sends a message that a transaction has stored in the outbox of its data source (option "
      "outbox) to the endpoint that it was meant for. A data source brings such a route with it; "
      "write one from the same outbox only to choose its options.";
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: outbox:sends\n"
      "      parameters: {maximumAttempts: 0}\n"
      "      steps:\n"
      "        - sendCaptured: {}\n";
  return spec;
}

Step make_send_captured(const StepSpec&, const Config&, BuildContext& context) {
  RouteGraph::current(context).relays_sends = true;
  return Step(std::make_unique<SendCaptured>(
      SendTargets::of(context), Places::of(context).computed_send(),
      Deliveries::add_way(context, {.chooses_server = true, .written_server = true})));
}

}  // namespace

void register_kept_sends(Registry& registry) {
  registry.add(StepInfo{"sendCaptured", send_captured_spec, make_send_captured});
  registry.bind(sql::SendKeeper::kName,
                std::make_shared<sql::SendKeeper>(sql::SendKeeper{keep_sends}));
}

}  // namespace drom
