// Wire Tap: sends a copy of the message in the background while the original continues. Copies wait
// in a bounded memory queue. When it is full, the route sends the copy itself (backpressure).
#include <deque>

#include "drom/rt/unit_of_work.hpp"
#include "eip/named_bean.hpp"
#include "eip/send/dynamic_send.hpp"
#include "rt/completions.hpp"
#include "spi/background_work.hpp"
#include "spi/load/call_sites.hpp"
#include "spi/route_graph.hpp"
#include "spi/step_support.hpp"
#include "spi/trace/trail.hpp"
#include "spi/trace_context.hpp"

namespace drom {
namespace {

// Limits of one step. The first two are those of Camel's default thread pool.
constexpr size_t kWorkersMax = 10;
constexpr size_t kTapsQueuedMax = 1000;
constexpr size_t kQueuedBytesMax = size_t{64} << 20;

// Parsed documents count only against kQueuedMax.
size_t body_bytes(const Exchange& exchange) {
  const Value& body = exchange.message.body;
  return body.as_text() ? body.as_text()->size() : body.as_bytes() ? body.as_bytes()->size() : 0;
}

class FixedSend final : public AsyncProcessor {
 public:
  FixedSend(Producer& producer, std::string uri, SendOptions options)
      : producer_(producer), uri_(std::move(uri)), options_(std::move(options)) {}
  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      exchange.sent_to = &uri_;
      co_await send(exchange, producer_, options_, scope);
    }
  }

 private:
  Producer& producer_;
  std::string uri_;
  SendOptions options_;
};

class WireTap final : public AsyncProcessor {
 public:
  WireTap(std::vector<Step> steps, bool copies, BackgroundWork& background)
      : pipeline_(std::move(steps)), copies_(copies), background_(background) {}

  async<> run(Batch& batch, Scope& scope) override {
    // The planner names this step after it is made.
    for (Step& step : pipeline_.steps())
      if (step.id.empty()) step.id = scope.step;
    for (Exchange& exchange : batch) {
      Tap tap{copy_of(exchange), scope};
      if (exchange.unit) {
        exchange.unit->defer(std::make_unique<AfterCommit>(*this, std::move(tap)));
      } else {
        co_await submit(tap);
      }
    }
  }

 private:
  struct Tap {
    Exchange exchange;
    Scope scope;
  };
  class AfterCommit final : public DeferredAction {
   public:
    AfterCommit(WireTap& step, Tap tap) : step_(step), tap_(std::move(tap)) {}
    async<Result<void>> run() override {
      co_await step_.submit(tap_);
      co_return Result<void>();
    }

   private:
    WireTap& step_;
    Tap tap_;
  };

  Exchange copy_of(const Exchange& exchange) const {
    Exchange out = exchange.detached();
    out.pattern = ExchangePattern::in_only;
    out.depth = exchange.depth;  // a route that taps itself ends at the limit of nested calls
    if (copies_) return out;
    out.message = Message();
    out.properties = Properties();
    return out;
  }

  async<> submit(Tap& tap) {
    // Waiting for room instead would deadlock when a tap leads back to this step.
    if (queue_.size() >= kTapsQueuedMax || queued_bytes_ >= kQueuedBytesMax)
      co_return co_await deliver(tap);
    Clock& clock = tap.scope.clock;
    queued_bytes_ += body_bytes(tap.exchange);
    queue_.push_back(std::move(tap));
    ++background_.exchanges;
    if (workers_ == kWorkersMax) co_return;
    ++workers_;
    background_.tasks.spawn("wireTap", work(clock));
  }

  async<> work(Clock& clock) {
    while (!queue_.empty()) {
      Tap tap = std::move(queue_.front());
      queue_.pop_front();
      queued_bytes_ -= body_bytes(tap.exchange);
      co_await clock.sleep(milliseconds(0));  // the original goes first
      co_await deliver(tap);
      --background_.exchanges;
    }
    --workers_;
  }

  async<> deliver(Tap& tap) {
    Exchange& exchange = tap.exchange;
    co_await run_one(pipeline_, exchange, tap.scope);
    co_await Completions::run(exchange);
    // An error handler has logged what it gave up on, except what the shutdown cancelled.
    if (!exchange.failed()) co_return;
    ++background_.failed_copies;
    if (exchange.error_exhausted && exchange.error->kind != ErrorKind::cancelled) co_return;
    log_about(exchange, tap.scope.log)
        ->warn(tap.scope.route, "a tapped copy failed at " + exchange.error->where + ": " +
                                    exchange.error->message());
  }

  Pipeline pipeline_;
  bool copies_;
  BackgroundWork& background_;
  std::deque<Tap> queue_;
  size_t queued_bytes_ = 0;
  size_t workers_ = 0;
};

ConfigSpec wire_tap_spec() {
  ConfigSpec spec;
  spec.name = "wireTap";
  spec.title = "Wire Tap";
  spec.doc =
      "Sends a copy of the message to an endpoint in the background, InOnly and in no fixed order. "
      "Up to 10 copies are sent at once and 1000 (or 64 MB) wait; beyond that the route sends the "
      "copy itself. A failed copy never fails the original: it goes to the route's error handler, "
      "or only to the log inside doTry and transacted. Inside a transaction the copy leaves after "
      "the commit. A streamed body is read into memory first. A shutdown waits for the copies, but "
      "a crash loses them: use an outbox for messages that must arrive. A computed URI follows the "
      "rules of toD.";
  add_dynamic_send_options(spec);
  spec.options.insert(
      spec.options.end(),
      {{.name = "dynamicUri",
        .type = OptionType::boolean,
        .doc = "False leaves ${...} in the URI to the endpoint, as `to` does.",
        .fallback = "true"},
       {.name = "copy",
        .type = OptionType::boolean,
        .doc = "False sends a message without body, headers and properties.",
        .fallback = "true"},
       {.name = "onPrepare",
        .type = OptionType::reference,
        .doc = "A registered C++ function that changes the copy before it is sent.",
        .example = "maskCard"},
       {.name = "variableSend", .doc = "Sends this variable instead of the body."}});
  spec.foreign = {{"variableReceive", "use `to`: a tap has no reply"}};
  spec.example = "- wireTap:\n    uri: log:audit\n";
  return spec;
}

Step make_send(const StepSpec& spec, const Config& config, BuildContext& context) {
  SendOptions options;
  options.variable_send = config.text("variableSend");
  const std::string& uri = config.text("uri");
  if (has_computed_uri(spec, config) && config.flag("dynamicUri"))
    return make_dynamic_send(spec, config, std::move(options), context);
  const Location where = config.where("uri");
  context.begin_unit(BuildContext::Unit::none);
  Producer* const producer = context.producer(uri, spec.parameters, where);
  if (RouteGraph::Call* const call = producer ? RouteGraph::last_call(context) : nullptr)
    call->tapped = true;
  context.end_unit();
  if (!producer) return Step();
  note_written_send(*producer, where, options, context);
  const Endpoint* const endpoint = context.endpoint(uri, spec.parameters, where);
  return Step(
      std::make_unique<FixedSend>(*producer, camel_uri(endpoint->uri()), std::move(options)));
}

Step make_wire_tap(const StepSpec& spec, const Config& config, BuildContext& context) {
  std::vector<Step> steps;
  if (config.has("onPrepare")) {
    const ProcessFunction* const function = named_function(config, "onPrepare", context);
    if (!function) return Step();
    steps.push_back(make_process_step(*function));
  }
  const CallSites::Uncertain concurrent(context);
  steps.push_back(make_send(spec, config, context));
  if (!steps.back().waiting) return Step();
  return Step(std::make_unique<WireTap>(std::move(steps), config.flag("copy"),
                                        BackgroundWork::of(context)));
}

}  // namespace

void register_wire_tap_step(Registry& registry) {
  registry.add(
      StepInfo{"wireTap",
               wire_tap_spec,
               make_wire_tap,
               {.computes_uri = true, .has_span = true, .role = StepRole::taps, .copies = true}});
}

}  // namespace drom
