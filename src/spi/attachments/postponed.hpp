// How a step waits for a script in a child process although expressions never wait. Event loop thread.
//
// The step evaluates inside attempt(). A script that needs its child notes the call on the exchange,
// and the attempt fails before the step has changed anything. The calls of a batch are awaited
// together. Then the step runs again for each such exchange, and the script finds its result.
// Outside of an attempt a script blocks. If nothing is postponed, nothing is allocated.
#pragma once

#include <span>

#include "drom/spi/processor.hpp"

namespace drom {

class StepAttempt;
struct Postponed;
struct PostponedCall;

// The plain step that this thread runs for a caller that can wait.
struct PlainTurn {
  const Processor* step = nullptr;
  bool resumes = false;    // its one exchange was postponed
  bool postponed = false;  // an exchange of this round waits
  StepAttempt* attempt = nullptr;
};
// lint: allow(global) an expression has no other way to its step
inline constinit thread_local PlainTurn plain_turn;

class StepAttempt {
 public:
  // `kept`: an exchange also waits if an earlier one of its batch does.
  enum class Order : uint8_t { free, kept };

  // `scope` is null if the caller cannot wait.
  StepAttempt(Exchange& exchange, const EvalScope* scope, bool resumes)
      : exchange_(exchange),
        scope_(scope),
        outer_(std::exchange(plain_turn.attempt, this)),
        resumes_(resumes) {}
  ~StepAttempt() { plain_turn.attempt = outer_; }
  StepAttempt(const StepAttempt&) = delete;
  StepAttempt& operator=(const StepAttempt&) = delete;

  // `evaluate` returns a Result, has no effects, and passes on the very scope of the attempt.
  template <class F>
  auto run(F&& evaluate, Order order = Order::free) {
    auto out = evaluate();
    if (order == Order::kept && scope_ && plain_turn.postponed) postpone();
    if (postponed_ || resumes_) [[unlikely]] {
      if (end()) out = placeholder();
    }
    return out;
  }

  // For scripts. Null: the script must block.
  static StepAttempt* of(const EvalScope& scope) {
    StepAttempt* const open = plain_turn.attempt;
    return open && open->scope_ == &scope ? open : nullptr;
  }
  bool postponed() const { return postponed_; }
  // Postpones without a call if scripts have kept this thread busy for long.
  bool gives_way();
  // The next call of an earlier run; null if there is none.
  PostponedCall* earlier_call() const { return resumes_ ? find_earlier() : nullptr; }
  void use_earlier_call() { ++calls_used_; }
  // Its inputs have changed meanwhile.
  void discard_earlier_call();
  // False after so many runs that the next call must block.
  bool may_postpone() const;
  void postpone();
  void postpone(std::unique_ptr<PostponedCall> call);
  static Error placeholder();

 private:
  PostponedCall* find_earlier() const;
  bool end();  // true if postponed

  Exchange& exchange_;
  const EvalScope* scope_;
  StepAttempt* outer_;
  size_t calls_used_ = 0;
  bool resumes_;
  bool postponed_ = false;
  bool has_script_ = false;
};

// For a plain step, which must fail the exchange with an error of the result.
template <class F>
auto attempt(const Processor& step, Exchange& exchange, const EvalScope& scope, F&& evaluate,
             StepAttempt::Order order = StepAttempt::Order::free) {
  const bool runs = plain_turn.step == &step;
  return StepAttempt(exchange, runs ? &scope : nullptr, runs && plain_turn.resumes)
      .run(evaluate, order);
}

// A plain step with several stages notes where a postponed exchange has stopped, and continues
// there. Nested steps note from the inside out. Without a note the stage is 0.
void note_stage(Exchange& exchange, size_t stage);
size_t take_stage(Exchange& exchange);
inline size_t resumed_stage(const Processor& step, Exchange& exchange) {
  return plain_turn.resumes && plain_turn.step == &step ? take_stage(exchange) : 0;
}

bool is_postponed(const Exchange& exchange);
// Gets the results for the postponed exchanges, which then run again, or have failed by a Recall.
async<> await_scripts(std::span<Exchange* const> exchanges, Scope& scope);

// For a step that can wait:
//   Result<Value> value = first_attempt(exchange, eval, evaluate);
//   if (!value) co_await attempt_again(value, exchange, scope, eval, evaluate);
template <class F>
auto first_attempt(Exchange& exchange, const EvalScope& scope, F& evaluate) {
  return StepAttempt(exchange, &scope, false).run(evaluate);
}
template <class T, class F>
async<> attempt_again(Result<T>& result, Exchange& exchange, Scope& scope, const EvalScope& eval,
                      F& evaluate) {
  Exchange* const one = &exchange;
  const std::span<Exchange* const> exchanges(&one, 1);
  while (is_postponed(exchange)) {
    co_await await_scripts(exchanges, scope);
    if (exchange.failed()) {
      result = *exchange.error;
    } else {
      result = StepAttempt(exchange, &eval, true).run(evaluate);
    }
  }
}

// Runs a plain step and turns an exception into errors. True: await resume_plain_step().
bool start_plain_step(Processor& step, Batch& batch, Scope& scope);
async<> resume_plain_step(Processor& step, std::string_view id, Batch& batch, Scope& scope);
// Pipeline::run_plain() for the children of the plain step `parent`, which may be postponed too.
void run_plain_children(const Processor& parent, Pipeline& children, Batch& batch, Scope& scope);

}  // namespace drom
