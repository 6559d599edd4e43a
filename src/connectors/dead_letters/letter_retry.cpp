// Runs the letters that an operator has made due through their routes. A row stays until that has
// worked, so a crash repeats the retry, and a failure makes the same row dead again.
#include "connectors/dead_letters/letters.hpp"
#include "durable/queue_consumer.hpp"
#include "durable/shown_form.hpp"
#include "spi/arrival.hpp"
#include "spi/awaited_copies.hpp"
#include "spi/operate/route_control.hpp"
#include "spi/route_graph.hpp"

namespace drom::dead_letters {
namespace {

using Fate = durable::Settlement::Fate;

constexpr std::string_view kRouteIsOff = "DeadLetterRouteIsOff";  // the type of an error
constexpr milliseconds kRouteWait{5000};
constexpr size_t kLettersPerPoll = 16;

durable::Settlement after_retry(const durable::Delivery& letter, const Exchange& ended) {
  if (!ended.failed()) return {letter.id, Fate::confirmed};
  const Error& error = *ended.error;
  if (error.type == kRouteIsOff || error.kind == ErrorKind::cancelled)
    return {letter.id, Fate::retry, letter.failures, kRouteWait, error.what};
  return {.id = letter.id,
          .fate = Fate::dead,
          .failures = letter.failures + 1,
          .error = reason_of(error)};
}

std::string take_property(Exchange& exchange, std::string_view name) {
  const Value* const value = exchange.properties.find(name);
  std::string out = value ? value->to_text() : "";
  exchange.properties.erase(name);
  return out;
}

class RetryLetter final : public AsyncProcessor {
 public:
  RetryLetter(std::string store, BuildContext& context)
      : store_(std::move(store)),
        graph_(RouteGraph::of(context)),
        routes_(RouteControl::of(context)),
        holders_(Holders::of(context)) {}

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) co_await retry(exchange, scope.clock);
  }

 private:
  async<> retry(Exchange& row, Clock& clock) {
    Batch one;
    Exchange& letter = one.emplace_back(row.copy());
    letter.properties.erase(durable::kLetterNote);
    const Result<std::string> route = route_of(letter);
    if (!route) co_return end(row, route.error());
    const auto state = std::make_shared<LetterRetry>(LetterRetry{store_});
    attach(letter, state);
    AwaitedCopies copies(letter, holders_);
    co_await routes_.run_again(*route, one);
    co_await copies.wait(one.front(), clock);
    if (one.front().failed()) co_return end(row, *one.front().error);
    if (state->failure) end(row, *state->failure);
  }

  // The source logs it.
  static void end(Exchange& row, Error error) {
    row.fail(std::move(error));
    row.error_exhausted = true;
  }

  Result<std::string> route_of(Exchange& letter) const {
    std::string id = take_property(letter, kRouteProperty);
    const std::string source = take_property(letter, kSourceProperty);
    if (id.empty())
      return Error(ErrorKind::rejected, "no route has received this letter in its stored form");
    auto known = graph_.routes().find(id);
    // Numbers such as route2 move to other routes when a file changes.
    if (!source.empty() && (known == graph_.routes().end() || known->second.source != source)) {
      const auto readers = graph_.consumers(source);
      known = readers.size() == 1 ? graph_.routes().find(readers[0]->id) : graph_.routes().end();
    }
    if (known == graph_.routes().end())
      return Error(ErrorKind::rejected,
                   "its route '" + id + "'" + (source.empty() ? "" : " from " + source) +
                       " no longer exists in the process that reads " + store_);
    id = known->first;
    const Result<RouteStatus> status = routes_.status(id);
    if (!status) return status.error();
    if (*status == RouteStatus::started || *status == RouteStatus::starting) return id;
    Error off(ErrorKind::transient, "its route '" + id + "' is not running");
    off.type = kRouteIsOff;
    return off;
  }

  std::string store_;
  const RouteGraph& graph_;
  RouteControl& routes_;
  Holders& holders_;
};

}  // namespace

std::unique_ptr<Consumer> make_letter_reader(const durable::QueueOptions& queue,
                                             BuildContext& context) {
  // No header tells the retry from the first delivery, so its calls have the same ids.
  const auto mark = [](Exchange& exchange, const durable::Delivery&) { exchange.kept = true; };
  return durable::make_queue_consumer({.queue = queue,
                                       .recovery = {},
                                       .poll_max = kLettersPerPoll,
                                       .mark = mark,
                                       .judge = after_retry},
                                      context);
}

std::unique_ptr<Pipeline> make_letter_retry(const durable::QueueOptions& queue,
                                            BuildContext& context) {
  std::vector<Step> steps;
  steps.emplace_back(std::make_unique<RetryLetter>(queue.name, context)).id = "retry";
  return std::make_unique<Pipeline>(std::move(steps));
}

}  // namespace drom::dead_letters
