#include "drom/spi/processor.hpp"

#include <algorithm>
#include <boost/asio/cancellation_state.hpp>
#include <boost/asio/this_coro.hpp>
#include <list>
#include <optional>
#include <span>

#include "base/error_reason.hpp"
#include "drom/rt/body_stream.hpp"
#include "model/error_place.hpp"
#include "model/parsed_body.hpp"
#include "rt/task_failures.hpp"
#include "spi/attachments/handling.hpp"
#include "spi/attachments/late_send.hpp"
#include "spi/attachments/postponed.hpp"
#include "spi/attachments/recall.hpp"
#include "spi/batch_cut.hpp"
#include "spi/masked_error.hpp"
#include "spi/trace/probe.hpp"

namespace drom {

namespace asio = boost::asio;

namespace {

bool all_running(const Batch& batch) {
  for (const Exchange& exchange : batch)
    if (!exchange.running()) return false;
  return true;
}

bool any_running(const Batch& batch) {
  for (const Exchange& exchange : batch)
    if (exchange.running()) return true;
  return false;
}

void place_errors(Batch& batch, const Step& step, const Scope& scope) {
  for (Exchange& exchange : batch) {
    if (!exchange.failed()) continue;
    place_error(exchange, scope.route, step.id, ErrorAuthor::engine);
    mask_error(*exchange.error, scope.env);
    if (is_doubtful(*exchange.error)) exchange.error->kind = ErrorKind::transient;
  }
}

// The running exchanges of a mixed batch and their original positions. A step must not change the
// number of exchanges (split and filter use child batches).
struct Extracted {
  Batch running;
  std::vector<size_t> places;

  explicit Extracted(Batch& batch) {
    for (size_t i = 0; i < batch.size(); ++i) {
      if (!batch[i].running()) continue;
      places.push_back(i);
      running.push_back(std::move(batch[i]));
    }
  }
  void put_back(Batch& batch) {
    DROM_ASSERT(running.size() == places.size());
    for (size_t i = 0; i < places.size(); ++i) batch[places[i]] = std::move(running[i]);
  }
};

// Call it in a catch clause. Inlined, its Error would enlarge the frame of run_steps().
[[gnu::noinline]] void fail_running(Batch& batch) {
  // Of several exchanges any can be the cause, so each deserves another try.
  const Error error(batch.size() == 1 ? ErrorKind::bug : ErrorKind::transient,
                    "the step threw: " + exception_text(std::current_exception()));
  for (Exchange& exchange : batch)
    if (exchange.running()) exchange.fail(error);
}

// An exception, mostly for lack of memory, fails the exchanges and leaves the route running. A step
// that waits can hold connections and permits, so its exception ends the task (rt/task_failures.hpp).
void run_caught(Processor& step, Batch& batch, Scope& scope) {
  try {
    step.run(batch, scope);
  } catch (...) {
    fail_running(batch);
  }
}

// Makes `turn` that of the thread, and returns true if an exchange of its round is postponed.
bool run_in_turn(PlainTurn turn, Processor& step, Batch& batch, Scope& scope) {
  std::swap(turn, plain_turn);
  run_caught(step, batch, scope);
  std::swap(turn, plain_turn);
  return turn.postponed;
}

[[gnu::noinline]] bool run_in_turn_observed(const PlainTurn& turn, Step& step, Batch& batch,
                                            Scope& scope) {
  OpenSpans spans(step.probe, batch, scope.clock);
  const bool postponed = run_in_turn(turn, *step.plain, batch, scope);
  if (postponed) spans.pause_postponed();
  place_errors(batch, step, scope);
  spans.end();
  return postponed;
}

// Scripts are postponed if `waits`, and else block.
void run_plain_steps(std::span<Step> steps, bool waits, Batch& batch, Scope& scope) {
  const bool resumes = waits && plain_turn.resumes;
  for (size_t i = resumes ? take_stage(batch.front()) : 0; i < steps.size(); ++i) {
    Step& step = steps[i];
    std::optional<Extracted> part;
    Batch& running = all_running(batch) ? batch : part.emplace(batch).running;
    if (part && running.empty()) return;
    scope.step = step.id;
    const PlainTurn turn{waits ? step.plain.get() : nullptr, resumes,
                         waits && plain_turn.postponed};
    if (is_observed(step.probe) ? run_in_turn_observed(turn, step, running, scope)
                                : run_in_turn(turn, *step.plain, running, scope)) {
      plain_turn.postponed = true;
      for (Exchange& exchange : running) note_stage(exchange, i);
    }
    if (part) part->put_back(batch);
    place_errors(batch, step, scope);
  }
}

// Where calls of a pipeline overlap, batches leave a step in the order in which they reached it,
// also if some wait for a child process.
class PlaceInLine {
 public:
  static bool has_line(const Step& step) {
    const std::shared_ptr<Places>& all = places();
    return all && std::ranges::find(*all, &step, &PlaceInLine::step_) != all->end();
  }

  PlaceInLine(const Step& step, Clock& clock) : step_(&step), alarm_(clock.make_alarm()) {
    if (!places()) places() = std::make_shared<Places>();
    all_ = places();
    all_->push_back(this);
  }
  PlaceInLine(const PlaceInLine&) = delete;
  ~PlaceInLine() {
    all_->remove(this);
    if (const PlaceInLine* const next = first()) next->alarm_->ring();
  }

  async<> wait() {
    while (first() != this) co_await alarm_->wait(milliseconds::max());
  }

 private:
  using Places = std::list<const PlaceInLine*>;
  static std::shared_ptr<Places>& places() {
    thread_local std::shared_ptr<Places> all;
    return all;
  }
  const PlaceInLine* first() const {
    const auto found = std::ranges::find(*all_, step_, &PlaceInLine::step_);
    return found == all_->end() ? nullptr : *found;
  }

  const Step* step_;
  std::unique_ptr<Alarm> alarm_;
  std::shared_ptr<Places> all_;
};

async<> resume_step(Step& step, bool overlaps, Batch& batch, Scope& scope) {
  std::optional<PlaceInLine> place;
  if (overlaps) place.emplace(step, scope.clock);
  co_await resume_plain_step(*step.plain, step.id, batch, scope);
  if (place) co_await place->wait();
}

async<> run_in_spans(Step& step, bool overlaps, Batch& batch, Scope& scope, int attempt) {
  const SpanOptions options{.attempt = attempt};
  OpenSpans spans(step.probe, batch, scope.clock, options);
  if (!step.plain) {
    co_await step.waiting->run(batch, scope);
  } else if (start_plain_step(*step.plain, batch, scope) ||
             (overlaps && PlaceInLine::has_line(step))) {
    co_await resume_step(step, overlaps, batch, scope);
  }
  place_errors(batch, step, scope);
  const auto state = co_await asio::this_coro::cancellation_state;
  spans.end(state);
}

}  // namespace

Pipeline::Pipeline(std::vector<Step> steps) : steps_(std::move(steps)) {
  for (const Step& step : steps_) plain_ = plain_ && step.plain != nullptr;
}

bool Pipeline::takes_batches() const {
  return std::ranges::all_of(
      steps_, [](const Step& step) { return step.plain || step.waiting->takes_batches(); });
}

size_t Pipeline::batch_wanted() const {
  size_t most = 1;
  for (const Step& step : steps_)
    if (step.waiting) most = std::max(most, step.waiting->batch_wanted());
  return most;
}

bool Pipeline::pipelines() const {
  if (steps_.empty() || steps_.back().plain) return false;
  return steps_.back().waiting->pipelines() &&
         std::all_of(steps_.begin(), steps_.end() - 1,
                     [](const Step& step) { return step.plain != nullptr; });
}

void Pipeline::run_plain(Batch& batch, Scope& scope) {
  DROM_ASSERT(plain_);
  run_plain_steps(steps_, false, batch, scope);
}

void run_plain_children(const Processor& parent, Pipeline& children, Batch& batch, Scope& scope) {
  DROM_ASSERT(children.plain());
  run_plain_steps(children.steps(), plain_turn.step == &parent, batch, scope);
}

bool start_plain_step(Processor& step, Batch& batch, Scope& scope) {
  return run_in_turn({&step}, step, batch, scope);
}

async<> resume_plain_step(Processor& step, std::string_view id, Batch& batch, Scope& scope) {
  struct EndSpans {  // of nested steps that a recall or a cancellation has cut short
    Batch& batch;
    Clock& clock;
    ~EndSpans() {
      for (Exchange& exchange : batch) OpenSpans::end_paused(exchange, clock);
    }
  };
  const EndSpans end_spans{batch, scope.clock};
  std::vector<Exchange*> postponed;
  for (Exchange& exchange : batch) postponed.push_back(&exchange);
  Batch one(1);
  while (true) {
    std::erase_if(postponed, [](const Exchange* exchange) { return !is_postponed(*exchange); });
    if (postponed.empty()) co_return;
    co_await await_scripts(postponed, scope);
    bool again = false;
    for (Exchange* const exchange : postponed) {
      if (!exchange->running()) continue;
      scope.step = id;
      one.front() = std::move(*exchange);
      again = run_in_turn({&step, true, again}, step, one, scope);
      *exchange = std::move(one.front());
    }
  }
}

namespace {

Batch copies_for(const ErrorPolicy* policy, const Batch& batch) {
  Batch copies;
  if (policy && policy->redelivers())
    for (const Exchange& exchange : batch) copies.push_back(exchange.copy());
  return copies;
}

// Streams become bodies for a step that wants those. What cannot be read has failed at this step;
// it is not worth another try.
async<> read_in_for(Step& step, Batch& batch, Scope& scope) {
  scope.step = step.id;
  co_await read_in(batch);
  place_errors(batch, step, scope);
  if (!scope.errors) co_return;
  for (Exchange& exchange : batch)
    if (exchange.failed() && !exchange.error_exhausted)
      co_await scope.errors->handle(exchange, nullptr, step, scope);
}

// False if all exchanges still run, or none has attachments.
bool end_recalled(Batch& batch) {
  bool ended = false;
  for (Exchange& exchange : batch) {
    if (!exchange.attachments) continue;
    Recall::obey(exchange);
    ended = ended || !exchange.running();
  }
  return ended;
}

// A source with bridgeErrorHandler delivers its own error alone, as a failed exchange.
bool is_bridged_error(const Batch& batch) {
  return batch.size() == 1 && batch[0].failed() && !batch[0].error_exhausted &&
         batch[0].properties.find("CamelErrorHandlerBridge");
}

// Runs the plain step at `at`, and those after it for as long as all exchanges simply go on. Leaves
// `at` at the last one that ran; true if that one is postponed.
bool start_plain_steps(std::span<Step> steps, size_t& at, Batch& batch, Scope& scope,
                       const asio::cancellation_state& state) {
  while (!start_plain_step(*steps[at].plain, batch, scope)) {
    if (at + 1 == steps.size() || !steps[at + 1].plain) return false;
    if (state.cancelled() != asio::cancellation_type::none) return false;
    for (const Exchange& exchange : batch)
      if (!exchange.running() || exchange.message.stream) return false;
    scope.step = steps[++at].id;
  }
  return true;
}

// Asio throws when a cancelled coroutine awaits another one.
async<> cancellation_point() { co_return; }

// Runs each step over the running exchanges, then lets the error policy decide about each that
// failed there. One coroutine runs all steps, so a plain step needs no frame.
async<> run_steps(std::span<Step> steps, Batch& batch, Scope& scope, bool overlaps = false) {
  if (is_bridged_error(batch) && scope.errors && !steps.empty()) {
    batch[0].error->where = scope.route;
    co_await scope.errors->handle(batch[0], nullptr, steps.front(), scope);
  }
  bool waited = true;
  for (size_t at = 0; at < steps.size(); ++at) {
    if (waited && end_recalled(batch))
      for (Exchange& exchange : batch)
        if (Handling::is_partial(exchange)) co_await Handling::complete(exchange, scope);
    waited = !steps[at].plain;
    if (has_streams(batch) && !steps[at].takes_streams() && any_running(batch))
      co_await read_in_for(steps[at], batch, scope);
    if (!any_running(batch)) co_return;
    const asio::cancellation_state state = co_await asio::this_coro::cancellation_state;
    if (state.cancelled() != asio::cancellation_type::none) co_await cancellation_point();
    std::optional<Extracted> part;
    Batch& running = all_running(batch) ? batch : part.emplace(batch).running;
    scope.step = steps[at].id;
    ErrorPolicy* const policy = scope.errors;
    const Batch before = copies_for(policy, running);
    if (!steps[at].plain) {
      for (const Exchange& exchange : running) forget_replaced_body(exchange);
      co_await run_observed(steps[at], running, scope);
    } else if (is_observed(steps[at].probe)) {
      co_await run_in_spans(steps[at], overlaps, running, scope, 1);
      waited = true;
    } else if (const bool single = overlaps || !before.empty() || anyone_observes();
               start_plain_steps(single ? steps.first(at + 1) : steps, at, running, scope, state) ||
               (overlaps && PlaceInLine::has_line(steps[at]))) {
      co_await resume_step(steps[at], overlaps, running, scope);
      waited = true;
    }
    place_errors(running, steps[at], scope);
    for (size_t i = 0; policy && i < running.size(); ++i) {
      if (!running[i].failed() || running[i].error_exhausted) continue;
      if (Handling::is_left_to_caller(running[i])) continue;
      const Exchange* copy = before.empty() ? nullptr : &before[i];
      co_await policy->handle(running[i], copy, steps[at], scope);
      waited = true;
    }
    if (part) part->put_back(batch);
  }
}

}  // namespace

async<> Pipeline::run(Batch& batch, Scope& scope) { return run_steps(steps_, batch, scope); }

async<> run_some_steps(std::span<Step> steps, Batch& batch, Scope& scope) {
  return run_steps(steps, batch, scope);
}

async<> Pipeline::run_to_send(Batch& batch, Batch& before, Scope& scope) {
  DROM_ASSERT(pipelines());
  const std::span<Step> steps(steps_);
  if (steps.size() > 1) co_await run_before_send(steps.first(steps.size() - 1), batch, scope);
  co_await run_last_send(steps.back(), batch, before, scope);
}

async<> run_before_send(std::span<Step> steps, Batch& batch, Scope& scope) {
  return run_steps(steps, batch, scope, true);
}

async<> run_last_send(Step& send, Batch& batch, Batch& before, Scope& scope) {
  before = copies_for(scope.errors, batch);
  Scope unguarded = scope;
  unguarded.errors = nullptr;
  const auto first =
      static_cast<size_t>(std::ranges::find_if(batch, &Exchange::running) - batch.begin());
  const bool several = first + 1 < batch.size();
  if (several) attach(batch[first], std::make_shared<TakesLateSends>());
  co_await run_steps(std::span(&send, 1), batch, unguarded);
  if (several) detach<TakesLateSends>(batch[first]);
}

async<> run_observed(Step& step, Batch& batch, Scope& scope) {
  if (is_observed(step.probe)) return run_in_spans(step, false, batch, scope, 1);
  return step.waiting->run(batch, scope);
}

async<> run_one(Step& step, Exchange& exchange, Scope& scope) {
  return run_attempt(step, exchange, scope, 1);
}

async<> run_attempt(Step& step, Exchange& exchange, Scope& scope, int attempt) {
  const TracePtr outer = attempt > 1 ? note_attempt(exchange, attempt) : nullptr;
  Batch batch;
  batch.push_back(std::move(exchange));
  scope.step = step.id;
  if (has_streams(batch) && !step.takes_streams()) co_await read_in(batch);
  if (!batch.front().running()) {
    // Its stream cannot be read.
  } else if (is_observed(step.probe)) {
    co_await run_in_spans(step, false, batch, scope, attempt);
  } else if (step.plain) {
    if (start_plain_step(*step.plain, batch, scope))
      co_await resume_plain_step(*step.plain, step.id, batch, scope);
  } else {
    co_await step.waiting->run(batch, scope);
  }
  place_errors(batch, step, scope);
  exchange = std::move(batch.front());
  if (outer) set_trace(exchange, outer);
}

async<> run_one(AsyncProcessor& processor, Exchange& exchange, Scope& scope) {
  Batch batch;
  batch.push_back(std::move(exchange));
  if (has_streams(batch) && !processor.takes_streams()) co_await read_in(batch);
  if (batch.front().running()) co_await processor.run(batch, scope);
  exchange = std::move(batch.front());
}

}  // namespace drom
