#include "connectors/saga/correlated.hpp"

#include <ranges>

#include "config/identifiers.hpp"
#include "saga/named.hpp"
#include "saga/run/correlation.hpp"
#include "saga/run/node.hpp"
#include "saga/run/signals.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

struct Target {
  saga::Node* node;
  std::string action, name;
  std::string event;  // empty: compensate, or status
  ExpressionPtr correlation, message_id, item, round;
  bool retired, fails_if_late, fails_if_unmatched;
};

class CorrelatedProducer final : public Producer {
 public:
  explicit CorrelatedProducer(Target target) : to_(std::move(target)) {}

  std::string data_source() const override { return to_.node->store.database().name(); }
  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      const EvalScope eval = scope.eval();
      saga::Signal signal{to_.name, "", to_.event, "", to_.fails_if_late, to_.fails_if_unmatched,
                          &eval};
      const Result<Value> written = to_.correlation->evaluate(exchange, eval);
      Result<std::string> key = written
                                    ? saga::checked_correlation(exchange, written->to_text(),
                                                                "correlation of saga:" + to_.action)
                                    : written.error();
      if (key) key = co_await saga::addressed_correlation(*to_.node, to_.name, *key, exchange);
      if (key) signal.correlation = std::move(*key);
      Result<void> done = key ? Result<void>() : key.error();
      if (done) done = read(to_.message_id, "messageId", exchange, scope, signal.message_id);
      if (done) done = add_item(exchange, scope, signal.event);
      if (done) done = add_round(exchange, scope, signal);
      auto send = to_.event.empty() ? saga::compensate : saga::signal;
      if (to_.action == "status") send = saga::ask_status;
      if (done) done = co_await send(*to_.node, signal, exchange);
      if (!done) exchange.fail(std::move(done.error()));
    }
  }

 private:
  Result<void> read(const ExpressionPtr& expression, const std::string& what,
                    const Exchange& exchange, const Scope& scope, std::string& out) const {
    if (!expression) return {};
    const Result<Value> value = expression->evaluate(exchange, scope.eval());
    if (!value) return value.error();
    out = value->to_text();
    return saga::check_key(out, what + " of saga:" + to_.action);
  }

  Result<void> add_item(const Exchange& exchange, const Scope& scope, std::string& event) const {
    std::string item;
    Result<void> done = read(to_.item, "item", exchange, scope, item);
    for (const auto number : std::views::split(item, ',')) {
      const int64_t index = Value(std::string(number.begin(), number.end())).to_int().value_or(-1);
      event += "[" + std::to_string(index) + "]";
      if (done && (index < 0 || event.size() > saga::kNameMax))
        return Error(
            ErrorKind::data, "the item of saga:signal is '" + item + "'",
            "give the CamelSplitIndex of the item; in nested splits, one for each, as in 2,0");
    }
    return done;
  }

  Result<void> add_round(const Exchange& exchange, const Scope& scope, saga::Signal& signal) const {
    std::string text;
    Result<void> done = read(to_.round, "round", exchange, scope, text);
    if (!done || text.empty()) return done;
    const int64_t round = Value(text).to_int().value_or(-1);
    if (round < 0)
      return Error(ErrorKind::data, "the round of saga:signal is '" + text + "'",
                   "give the CamelLoopIndex of the round");
    signal.round = static_cast<size_t>(round);
    if (signal.message_id.empty()) signal.message_id = "round " + std::to_string(round);
    return done;
  }

  Target to_;
};

class CorrelatedEndpoint final : public Endpoint {
 public:
  explicit CorrelatedEndpoint(Target target) : to_(std::move(target)) {}

  std::string uri() const override { return "saga:" + to_.action + "?name=" + to_.name; }
  Result<std::unique_ptr<Producer>> make_producer() override {
    return std::unique_ptr<Producer>(std::make_unique<CorrelatedProducer>(to_));
  }
  Result<void> verify() const override {
    if (to_.retired) return {};
    const auto found = to_.node->named.find(to_.name);
    if (found == to_.node->named.end())
      return Error(ErrorKind::config, "no saga has the name '" + to_.name + "'",
                   "use the `name` of a step saga in these routes");
    if (to_.event.empty()) return {};
    const saga::Definition& saga = *found->second;
    for (size_t i = 0; i < saga.steps.size(); ++i) {
      const bool answers = saga.find_answered(to_.event) == i;
      if (!answers && (saga.steps[i].name != to_.event || saga.rules[i].signals == 0)) continue;
      if (const bool in_split = saga.splits_around(i) > 0; in_split != (to_.item != nullptr))
        return Error(
            ErrorKind::config,
            "the wait for '" + to_.event + (in_split ? "' is" : "' is not") + " in a split",
            in_split ? "set item to the CamelSplitIndex that the signal is for" : "remove item");
      if (answers) return {};
      if (to_.round && saga::loop_around(saga.rules, i) == saga::kNone)
        return Error(ErrorKind::config, "the wait for '" + to_.event + "' is not in a loop",
                     "remove round");
      if (saga.waits_again(i) && !to_.message_id && !to_.round)
        return Error(
            ErrorKind::config, "the wait for '" + to_.event + "' is in a loop",
            "set round to the CamelLoopIndex that the signal is for, or messageId if any round can take it");
      if (saga.rules[i].signals == 1 || to_.message_id) return {};
      return Error(ErrorKind::config, "the wait '" + to_.event + "' takes several signals",
                   "set messageId, which tells them from duplicates");
    }
    return Error(
        ErrorKind::config, "the saga '" + to_.name + "' does not wait for '" + to_.event + "'",
        to_.action == "complete"
            ? "give it completionMode MANUAL"
            : "use the name of a sagaWait, or of an `event` if it has several; if only older sagas wait for it, set retired=true");
  }

 private:
  Target to_;
};

ExpressionPtr template_of(const Config& config, std::string_view name, BuildContext& context) {
  if (!config.has(name)) return nullptr;
  if (!config.is_data(name))
    return identifying(compile_template(config.text(name), config.where(name), context), "the key");
  return make_expression([text = config.text(name)](const Exchange&) { return Value(text); });
}

}  // namespace

Result<std::unique_ptr<Endpoint>> make_correlated_endpoint(const Config& config,
                                                           BuildContext& context) {
  const std::string& action = config.text("action");
  for (const std::string option : {"name", "event"})
    if (config.text(option).contains("${"))
      return Error(ErrorKind::config,
                   "saga:" + action + " does not fill in ${...} in '" + option + "'",
                   "use toD for a target that depends on the message");
  if (!saga::is_name(config.text("name")) || !config.has("correlation"))
    return Error(ErrorKind::config,
                 "saga:" + action + " needs the name and the correlation of a saga",
                 "add name=order&correlation=${header.order}");
  if (action == "signal" ? !saga::is_name(config.text("event")) : config.has("event"))
    return Error(ErrorKind::config, "saga:signal needs an event, and the other actions take none",
                 "the event is the name of a sagaWait");
  if (action == "compensate" && config.given("failIfUnmatched"))
    return Error(ErrorKind::config, "failIfUnmatched is for signals",
                 "saga:compensate always fails without a saga");
  if ((action != "signal" && (config.has("item") || config.has("round"))) ||
      (action == "status" && (config.given("failIfLate") || config.has("messageId"))))
    return Error(ErrorKind::config, "saga:" + action + " has an option of saga:signal",
                 "remove item, round, messageId or failIfLate");
  const Result<saga::Node*> node = saga::durable_service(config, context);
  if (!node) return node.error();
  Target target{.node = *node,
                .action = action,
                .name = config.text("name"),
                .event = action == "complete" ? saga::kCompleteEvent : config.text("event"),
                .correlation = template_of(config, "correlation", context),
                .message_id = template_of(config, "messageId", context),
                .item = template_of(config, "item", context),
                .round = template_of(config, "round", context),
                .retired = config.flag("retired"),
                .fails_if_late = config.flag("failIfLate"),
                .fails_if_unmatched = config.flag("failIfUnmatched")};
  if (target.retired && !config.is_data("name")) target.node->ownership.add(target.name);
  if (!config.is_data("event")) target.node->events.emplace(target.name, target.event);
  return std::unique_ptr<Endpoint>(std::make_unique<CorrelatedEndpoint>(std::move(target)));
}

}  // namespace drom
