#include "eip/send/send.hpp"

#include "config/uri_text.hpp"
#include "drom/rt/body_stream.hpp"
#include "drom/rt/unit_of_work.hpp"
#include "eip/send/deferred_send.hpp"
#include "expr/variables.hpp"
#include "model/header_nature.hpp"
#include "spi/attachments/caller.hpp"
#include "spi/call_id.hpp"
#include "spi/capabilities.hpp"
#include "spi/delivery_semantics.hpp"
#include "spi/load/final_unit.hpp"
#include "spi/load/send_targets.hpp"
#include "spi/route_graph.hpp"
#include "spi/sent_type.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

// Takes the place of the target behind its interceptors.
class Deferral final : public AsyncProcessor {
 public:
  Deferral(Producer& producer, const SendOptions& options, ProducerLease lease)
      : producer_(producer), lease_(std::move(lease)) {
    options_.pattern = options.pattern;
    options_.target = options.target;
    options_.targets = options.targets;
  }
  async<> run(Batch& batch, Scope& scope) override {
    return send(batch.front(), producer_, options_, scope, lease_);
  }

 private:
  Producer& producer_;
  ProducerLease lease_;
  SendOptions options_;
};

SendTraits::Asks asks_for_reply(const Producer& producer, const SendOptions& options) {
  const bool open = options.reply != ReplyUse::none && !options.pattern;
  return open ? producer.traits().asks : SendTraits::Asks::no;
}

// A stored saga keeps no pattern, and the reply to an action is the input of its next step.
bool is_request(const Exchange& exchange, const Producer& producer, const SendOptions& options) {
  return options.reply == ReplyUse::read &&
         (exchange.pattern == ExchangePattern::in_out ||
          (saga_key(exchange) + "/").contains("/do/")) &&
         may_ask(producer, options);
}

bool deferred(const Exchange& exchange, const Producer& producer, const SendOptions& options) {
  return exchange.unit && may_wait(producer, options) && !is_request(exchange, producer, options);
}

void warn_of_lost_reply(const Producer& producer, const SendOptions& options, const Scope& scope) {
  if (asks_for_reply(producer, options) == SendTraits::Asks::no) return;
  if (std::exchange(options.has_warned, true)) return;
  scope.log.warn(scope.route,
                 "the send of step '" + std::string(scope.step) +
                     "' waits for the commit, so later steps read its message and no reply "
                     "(write `pattern: InOut` for a request, or InOnly to end this warning)");
}

constexpr const char* kLeavesEarly =
    " is a request and leaves before the commit, because a later step reads the body";
constexpr const char* kWritePattern =
    "write `pattern: InOnly` to publish after the commit, or `pattern: InOut` for a request";

bool assumes_request(const Producer& producer, const SendOptions& options) {
  return may_wait(producer, options) && may_ask(producer, options) &&
         asks_for_reply(producer, options) == SendTraits::Asks::assumed;
}

// Other sources can make an exchange InOut too; the first such send then warns.
bool source_has_caller(BuildContext& context) {
  Endpoint* const source = RouteGraph::current(context).endpoint;
  const auto semantics = source ? source->traits().semantics : std::nullopt;
  return semantics && semantics->source == DeliverySemantics::Source::caller;
}

bool delivers(const SendOptions& options) {
  return options.delivering &&
         (options.delivering->carries_body || options.delivering->ends_message);
}

Result<void> can_wait(Exchange& exchange, Producer& producer, const SendOptions& options,
                      Scope& scope) {
  if (const auto* const checks = interface_of<ChecksHeaders>(producer)) {
    const Delivering own = options.relay_delivers ? delivery_of(exchange, scope) : Delivering();
    if (options.relay_delivers) mark_delivery(exchange, scope);
    Result<void> allowed = checks->check_headers(exchange, scope);
    if (options.relay_delivers) mark_delivery(exchange, scope, own);
    if (!allowed) return allowed;
  }
  if (exchange.unit && exchange.unit->final_captures)
    return FinalUnit{*exchange.unit->final_captures}.admits(producer, options.target);
  if (!options.target.empty() || !options.targets || producer.traits().stands_in ||
      !options.targets->needs_named_target(scope))
    return {};
  return Error(
      ErrorKind::config,
      "a send to a computed target cannot be stored with the transaction, so a crash or an "
      "outage would lose it",
      "use `to`, or write to `outbox:NAME` and compute the target in its relay; "
      "`outbox: none` on the data source accepts the loss");
}

}  // namespace

void keep_in_variables(const std::string& name, Exchange& exchange, const EvalScope& scope) {
  const std::string prefix = "header:" + name + ".";
  Object kept;
  for (auto& [known, value] : exchange.variables)
    if (!known.starts_with(prefix)) kept.append(known, std::move(value));
  for (const Headers::Entry& header : exchange.message.headers)
    kept.set(prefix + std::string(header.first), header.second);
  exchange.variables = std::move(kept);
  Result<void> set = set_variable(exchange, scope, name, std::move(exchange.message.body));
  if (!set) exchange.fail(std::move(set.error()));
}

bool may_wait(const Producer& producer, const SendOptions& options) {
  if (options.pattern == ExchangePattern::in_out) return false;
  return producer.defers_in_transaction() ||
         (options.pattern == ExchangePattern::in_only && producer.defers_when_in_only());
}

bool may_ask(const Producer& producer, const SendOptions& options) {
  const SendTraits::Asks asks = asks_for_reply(producer, options);
  return options.reply == ReplyUse::read &&
         (asks == SendTraits::Asks::yes || asks == SendTraits::Asks::assumed);
}

void note_written_send(Producer& producer, const Location& where, SendOptions& options,
                       BuildContext& context) {
  if (!options.variable_receive.empty()) return;  // a look-up
  if (context.in_unit() && assumes_request(producer, options) && source_has_caller(context)) {
    context.diagnostics().warning("E0511", where, std::string("this send") + kLeavesEarly,
                                  kWritePattern);
    options.has_warned = true;
  }
  const SendTraits traits = producer.traits();
  const bool captured =
      context.in_unit() && may_wait(producer, options) && SendTargets::of(context).keeps_sends();
  options.relay_delivers = captured && traits.delivery_aware;
  options.delivering =
      Deliveries::add_send(context, {.where = where,
                                     .asks = traits.delivery_aware,
                                     .leaves_body = traits.leaves_body && !captured,
                                     .no_reply = may_wait(producer, options)});
}

std::string written_query(const std::string& uri, const std::vector<OptionText>& parameters) {
  std::string query = uri.substr(std::min(question_mark(uri), uri.size()));
  for (const OptionText& parameter : parameters)
    query += "&" + parameter.name + "=" + parameter.text;
  return query;
}

void note_computed_send(const std::string& uri, const std::vector<OptionText>& parameters,
                        const Location& where, SendOptions& options, BuildContext& context) {
  const Registry& registry = context.registry();
  const ComponentInfo* const component = registry.component_of(uri);
  if (!component || component->stays_in_process())
    RouteGraph::add_call(context, {.kind = RouteGraph::Call::Kind::listed, .joins = true});
  const std::string query = written_query(uri, parameters);
  if (!options.variable_receive.empty()) return Deliveries::add_lookup(context, "?" + query);
  std::vector<std::string> names;
  for (size_t at = 0; at < query.size(); at = query.find('&', at + 1))
    names.push_back(query.substr(at + 1, query.find_first_of("=&", at + 1) - at - 1));
  const auto rule = component ? component->leaves_body : nullptr;
  options.delivering = Deliveries::add_send(
      context,
      {.where = where, .leaves_body = rule && rule(names), .computed_query = query.contains("${")});
}

bool needs_nothing(const Batch& batch, const Producer& producer, const SendOptions& options) {
  if (!options.plain() || delivers(options)) return false;
  if (!batch.empty() && batch.front().unit && !options.has_warned &&
      assumes_request(producer, options))
    return false;
  for (const Exchange& exchange : batch)
    if (deferred(exchange, producer, options) ||
        (exchange.pattern == ExchangePattern::in_only && is_request(exchange, producer, options)))
      return false;
  return true;
}

async<> send(Exchange& exchange, Producer& producer, const SendOptions& options, Scope& scope,
             ProducerLease lease) {
  // A deferred send can be stored in a table, so it needs its body.
  if (exchange.message.stream && deferred(exchange, producer, options)) {
    Result<void> read = co_await read_in(exchange.message);
    if (!read) co_return exchange.fail(std::move(read.error()));
  }
  if (delivers(options) && !has_caller(exchange))
    mark_delivery(exchange, scope, *options.delivering);
  const ExchangePattern pattern = exchange.pattern;
  std::optional<Message> kept;
  if (!options.variable_receive.empty() || !options.variable_send.empty()) kept = exchange.message;
  if (!options.variable_send.empty()) {
    exchange.message.body = get_variable(exchange, scope.eval(), options.variable_send);
  }
  if (options.pattern) set_pattern(exchange, *options.pattern);
  if (is_request(exchange, producer, options)) set_pattern(exchange, ExchangePattern::in_out);

  const bool later = deferred(exchange, producer, options);
  if (later && pattern == ExchangePattern::in_out) warn_of_lost_reply(producer, options, scope);
  if (!later && exchange.unit && options.variable_receive.empty() &&
      assumes_request(producer, options) && !std::exchange(options.has_warned, true))
    scope.log.warn(scope.route, "the send of step '" + std::string(scope.step) + "'" +
                                    kLeavesEarly + " (" + kWritePattern + ")");
  if (auto* const intercepted = later ? interface_of<InterceptedProducer>(producer) : nullptr) {
    Deferral deferral(intercepted->wrapped(), options, std::move(lease));
    co_await intercepted->run_around(deferral, exchange, scope);
  } else if (Result<void> safe =
                 later ? can_wait(exchange, producer, options, scope) : Result<void>();
             !safe) {
    exchange.fail(std::move(safe.error()));
  } else if (later) {
    defer_send(exchange, producer, scope, options.target, std::move(lease));
    // A deferred request is still a request.
    if (producer.defers_when_in_only()) keep_from_callers(exchange.message.headers);
  } else {
    co_await run_one(producer, exchange, scope);
  }

  exchange.pattern = pattern;
  if (!options.variable_receive.empty()) {
    if (!later && exchange.running() && exchange.message.stream) {
      Result<void> read = co_await read_in(exchange.message);
      if (!read) exchange.fail(std::move(read.error()));
    }
    if (!later && !exchange.failed())
      keep_in_variables(options.variable_receive, exchange, scope.eval());
    exchange.message = std::move(*kept);
  } else if (kept && (later || exchange.failed())) {
    exchange.message = std::move(*kept);
  }
}

void add_send_options(ConfigSpec& spec) {
  spec.options.push_back(enum_option("pattern", {"InOnly", "InOut"},
                                     "Exchange pattern for this send only. Inside a transaction, "
                                     "InOut asks for a reply and is sent at once; InOnly wants "
                                     "none and waits for the commit, also for http."));
  spec.options.push_back(
      option("variableSend", OptionType::text, "Sends this variable instead of the body."));
  spec.options.push_back(option("variableReceive", OptionType::text,
                                "Puts the body of the reply into this variable, its headers into "
                                "`header:VARIABLE.NAME`, and keeps the message."));
}

SendOptions read_send_options(const Config& config, BuildContext& context) {
  SendOptions out;
  out.targets = &SendTargets::of(context);
  out.reply = reply_use(config.where("uri"), context);
  if (config.has("pattern"))
    out.pattern = iequals(config.text("pattern"), "InOut") ? ExchangePattern::in_out
                                                           : ExchangePattern::in_only;
  out.variable_send = config.text("variableSend");
  out.variable_receive = config.text("variableReceive");
  return out;
}

}  // namespace drom
