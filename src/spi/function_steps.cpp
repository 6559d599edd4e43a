// Runs the C++ functions of a program as steps: plain ones, coroutines, and those that block.
#include <boost/asio/cancellation_state.hpp>
#include <boost/asio/this_coro.hpp>

#include "base/thrown.hpp"
#include "drom/spi/off_loop.hpp"
#include "drom/spi/thread_safe.hpp"
#include "expr/own_code.hpp"
#include "model/error_place.hpp"
#include "rt/worker_pool.hpp"

namespace drom {
namespace {

constexpr std::string_view kProcessorThrew = "the processor threw";

class FunctionProcessor final : public Processor {
 public:
  explicit FunctionProcessor(ProcessFunction function) : function_(std::move(function)) {}
  void run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      try {
        const OwnCode::Call call(scope.eval());
        function_(exchange);
      } catch (...) {
        exchange.fail(caught_error(kProcessorThrew));
      }
      place_error(exchange, scope.route, scope.step, ErrorAuthor::user);
    }
  }

 private:
  ProcessFunction function_;
};

struct BlockingFunction {
  // The event loop can look at the exchange meanwhile, so the worker gets a copy.
  async<> operator()(Exchange& exchange) const {
    Exchange own = exchange.copy();
    own.unit = nullptr;
    const std::function<void()> work = [&] { function(own); };
    co_await run_on_worker(work);
    exchange.message = std::move(own.message);
    exchange.properties = std::move(own.properties);
    exchange.variables = std::move(own.variables);
    exchange.key = std::move(own.key);
    exchange.pattern = own.pattern;
    exchange.stop_like(own);
    if (own.failed()) exchange.fail(std::move(*own.error));
  }
  ProcessFunction function;
};

class CoroutineProcessor final : public AsyncProcessor {
 public:
  explicit CoroutineProcessor(ProcessCoroutine function) : function_(std::move(function)) {}
  async<> run(Batch& batch, Scope& scope) override {
    const boost::asio::cancellation_state state =
        co_await boost::asio::this_coro::cancellation_state;
    const OwnCode::Coroutine coroutine(scope.eval(), can_block_);
    for (Exchange& exchange : batch) {
      try {
        co_await function_(exchange);
      } catch (...) {
        // Cancellation must not count as a failure, or the source would not redeliver.
        if (state.cancelled() != boost::asio::cancellation_type::none) throw;
        exchange.fail(caught_error(kProcessorThrew));
      }
      place_error(exchange, scope.route, scope.step, ErrorAuthor::user);
    }
  }

 private:
  ProcessCoroutine function_;
  bool can_block_ = function_.target<BlockingFunction>() == nullptr;
};

}  // namespace

void CheckedFunction::operator()(Exchange& exchange) const {
  if (!target<ProcessCoroutine>()) return Base::operator()(exchange);
  exchange.fail(
      Error(ErrorKind::bug, "a coroutine was called like a plain function, and has not run",
            "give it to process() as it is; it can await off_loop() for code that blocks"));
}

std::unique_ptr<Processor> make_processor(ProcessFunction function) {
  return std::make_unique<FunctionProcessor>(std::move(function));
}

Step make_process_step(ProcessFunction function) {
  while (const auto* const safe = function.target<ThreadSafeFunction>())
    function = ProcessFunction(safe->function);
  if (const ProcessCoroutine* coroutine = function.target<ProcessCoroutine>())
    return Step(std::make_unique<CoroutineProcessor>(*coroutine));
  return Step(make_processor(std::move(function)));
}

ProcessFunction blocking(ProcessFunction function) {
  const cpp_detail::ArgumentLocation place = function.place;
  ProcessFunction out = BlockingFunction{std::move(function)};
  out.place = place;
  return out;
}

async<> cpp_detail::await_worker(const std::function<void()>& work) { return run_on_worker(work); }

}  // namespace drom
