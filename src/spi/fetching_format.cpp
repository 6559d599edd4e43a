#include "spi/fetching_format.hpp"

#include "expr/variables.hpp"

namespace drom {
namespace {

class AfterFetch final : public AsyncProcessor {
 public:
  AfterFetch(Step step, FetchingFormat& format, Conversion conversion, std::string variable)
      : step_(std::move(step.plain)),
        format_(format),
        conversion_(conversion),
        variable_(std::move(variable)) {}

  bool takes_batches() const override { return true; }
  async<> run(Batch& batch, Scope& scope) override {
    Batch one(1);
    for (Exchange& exchange : batch) {
      const Value input = variable_.empty() ? exchange.message.body
                                            : get_variable(exchange, scope.eval(), variable_);
      Result<void> fetched = co_await format_.fetch(conversion_, input, exchange.message.headers);
      if (!fetched) {
        exchange.fail(std::move(fetched.error()));
        continue;
      }
      one.front() = std::move(exchange);
      step_->run(one, scope);
      exchange = std::move(one.front());
    }
  }

 private:
  std::unique_ptr<Processor> step_;
  FetchingFormat& format_;
  Conversion conversion_;
  std::string variable_;
};

}  // namespace

Result<Step> after_fetch(Step step, DataFormat& format, Conversion conversion,
                         std::string variable) {
  auto* const fetching = dynamic_cast<FetchingFormat*>(&format);
  if (!fetching) return step;
  if (const Result<void> fit = fetching->check(conversion); !fit) return fit.error();
  return Step(
      std::make_unique<AfterFetch>(std::move(step), *fetching, conversion, std::move(variable)));
}

}  // namespace drom
