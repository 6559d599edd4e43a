#include "spi/attachments/postponed.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <map>

#include "model/attachment.hpp"
#include "rt/coarse_clock.hpp"
#include "rt/gate.hpp"
#include "spi/attachments/postponed_call.hpp"
#include "spi/attachments/recall.hpp"

namespace drom {

struct Postponed {
  std::vector<std::unique_ptr<PostponedCall>> calls;  // of one attempt; only the last can be open
  std::vector<size_t> stages;
  size_t discarded = 0;
  bool waits = false;
};

namespace {

// Each run of an attempt repeats the work before its last call.
constexpr size_t kCallsOfAttemptMax = 64;
constexpr size_t kDiscardedMax = 4;
constexpr size_t kChildrenOfRoute = 4;

// Evaluations that follow each other closely count as one computation.
struct ScriptStreak {
  static constexpr milliseconds kGap{20};
  static constexpr milliseconds kLongest{50};
  milliseconds began{0};
  milliseconds last{0};
};
// lint: allow(global) it describes the thread
constinit thread_local ScriptStreak script_streak;

// A route has a share of its own, so that its slow messages cannot take the children of others.
class ChildShares final : public boost::asio::execution_context::service {
 public:
  static inline boost::asio::execution_context::id id;
  explicit ChildShares(boost::asio::execution_context& owner) : service(owner) {}

  // Calls that use shared variables take turns, or they would keep invalidating each other.
  Gate& gate(const Scope& scope, bool shares) {
    std::shared_ptr<Gate>& gate = gates_[{std::string(scope.route), shares}];
    if (!gate) gate = std::make_shared<Gate>(scope.clock, shares ? 1 : kChildrenOfRoute);
    return *gate;
  }

 private:
  void shutdown() override {}

  std::map<std::pair<std::string, bool>, std::shared_ptr<Gate>> gates_;
};

std::vector<PostponedCall*> open_calls(std::span<Exchange* const> exchanges) {
  std::vector<PostponedCall*> out;
  for (const Exchange* const exchange : exchanges) {
    const auto& calls = attached<Postponed>(*exchange)->calls;
    if (!calls.empty() && !calls.back()->call.result) out.push_back(calls.back().get());
  }
  return out;
}

// Removes the calls for the sandbox of the first.
std::vector<Sandbox::Call*> take_calls(std::vector<PostponedCall*>& open) {
  std::vector<Sandbox::Call*> out;
  const Sandbox* const sandbox = open.front()->sandbox;
  for (PostponedCall* const one : open)
    if (one->sandbox == sandbox) out.push_back(&one->call);
  std::erase_if(open, [&](const PostponedCall* one) { return one->sandbox == sandbox; });
  return out;
}

void wake_postponed(Exchange& exchange) {
  attached<Postponed>(exchange)->waits = false;
  exchange.error = nullptr;
  exchange.flow = Flow::running;
  Recall::obey(exchange);
  if (exchange.failed()) detach<Postponed>(exchange);
}

}  // namespace

bool StepAttempt::gives_way() {
  const milliseconds now = coarse_time();
  ScriptStreak& streak = script_streak;
  if (now - std::exchange(streak.last, now) > ScriptStreak::kGap) streak.began = now;
  // A later script of an attempt would lose the work of those before it.
  if (std::exchange(has_script_, true) || now - streak.began < ScriptStreak::kLongest) return false;
  // Steps that follow each other can read and write a shared variable.
  const Properties* const shared = scope_->env.shared_variables();
  if (shared && !shared->empty()) return false;
  postpone();
  return true;
}

PostponedCall* StepAttempt::find_earlier() const {
  const auto state = attached<Postponed>(exchange_);
  return state && calls_used_ < state->calls.size() ? state->calls[calls_used_].get() : nullptr;
}

void StepAttempt::discard_earlier_call() {
  const auto state = attached<Postponed>(exchange_);
  state->calls.resize(calls_used_);
  ++state->discarded;
}

bool StepAttempt::may_postpone() const {
  const auto state = attached<Postponed>(exchange_);
  return !state || (state->calls.size() < kCallsOfAttemptMax && state->discarded < kDiscardedMax);
}

void StepAttempt::postpone() {
  postponed_ = true;
  if (!attached<Postponed>(exchange_)) attach(exchange_, std::make_shared<Postponed>());
}

void StepAttempt::postpone(std::unique_ptr<PostponedCall> call) {
  if (attached<Postponed>(call->exchange)) detach<Postponed>(call->exchange);  // no cycle
  call->call.wanted = [&copy = call->exchange] { return !Recall::reason_for(copy); };
  postpone();
  attached<Postponed>(exchange_)->calls.push_back(std::move(call));
}

Error StepAttempt::placeholder() {
  Error out(ErrorKind::cancelled, "a script was interrupted");
  out.type = Sandbox::kAborted;  // so that suppressExceptions passes it on
  return out;
}

bool StepAttempt::end() {
  const auto state = attached<Postponed>(exchange_);
  if (postponed_) {
    state->waits = plain_turn.postponed = true;
  } else if (state) {
    detach<Postponed>(exchange_);
  }
  return postponed_;
}

void note_stage(Exchange& exchange, size_t stage) {
  if (plain_turn.postponed && is_postponed(exchange))
    attached<Postponed>(exchange)->stages.push_back(stage);
}

size_t take_stage(Exchange& exchange) {
  const auto state = attached<Postponed>(exchange);
  if (!state || state->stages.empty()) return 0;
  const size_t stage = state->stages.back();
  state->stages.pop_back();
  return stage;
}

bool is_postponed(const Exchange& exchange) {
  const auto state = attached<Postponed>(exchange);
  return state && state->waits;
}

async<> await_scripts(std::span<Exchange* const> exchanges, Scope& scope) {
  namespace asio = boost::asio;
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  std::vector<PostponedCall*> open = open_calls(exchanges);
  if (open.empty()) co_await asio::post(executor, asio::use_awaitable);
  while (!open.empty()) {
    auto& shares = asio::use_service<ChildShares>(asio::query(executor, asio::execution::context));
    Gate& gate = shares.gate(scope, open.front()->shares);
    Sandbox& sandbox = *open.front()->sandbox;
    const std::vector<Sandbox::Call*> calls = take_calls(open);
    const Gate::Permit permit = co_await gate.acquire();
    co_await sandbox.call_all(calls);
  }
  script_streak.began = script_streak.last = coarse_time();
  for (Exchange* const exchange : exchanges) wake_postponed(*exchange);
}

}  // namespace drom
