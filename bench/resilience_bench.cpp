// What a policy with the default settings adds to a call that succeeds, on the real clock. Promise:
// below 200 ns for a target that keeps its own deadline, as http: does. Other targets pay for a copy
// of the exchange and a timer; that figure is only printed.
#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "bare/verdict.hpp"
#include "drom/app.hpp"
#include "drom/spi/build_context.hpp"
#include "rt/environment.hpp"
#include "spi/capabilities.hpp"

namespace drom {
namespace {

class Plain : public Producer {
 public:
  async<> run(Batch& batch, Scope&) override {
    ++batch.front().serial;
    co_return;
  }
};

class Bounded final : public Plain, public BoundedCall {
 public:
  async<> attempt(Exchange& exchange, Scope&, Attempt&) override {
    ++exchange.serial;
    co_return;
  }
};

template <class T>
class Target final : public Endpoint {
 public:
  std::string uri() const override { return "target"; }
  Result<std::unique_ptr<Producer>> make_producer() override {
    return std::unique_ptr<Producer>(std::make_unique<T>());
  }
  static ConfigSpec spec() { return {}; }
  static Result<std::unique_ptr<Endpoint>> make(const Config&, BuildContext&) {
    return std::unique_ptr<Endpoint>(std::make_unique<Target>());
  }
};

// The median of nine rounds.
async<> measure(BuildContext& context, std::string uri, double calls, double& ns) {
  const DynamicTarget target = *context.dynamic_target(uri, UriAuthor::program);
  Scope scope{context.clock(), context.log(), context.rng(), context.env(), "bench", "to"};
  const auto count = static_cast<uint64_t>(calls) + 1;
  std::vector<double> rounds;
  while (rounds.size() < 9) {
    Batch batch(1);
    batch.front().message.body = std::string(200, 'x');
    const SteadyTime began = scope.clock.steady();
    for (uint64_t i = 0; i < count; ++i) co_await target.producer->run(batch, scope);
    rounds.push_back(static_cast<double>((scope.clock.steady() - began).count()) /
                     static_cast<double>(count));
    DROM_ASSERT(batch.front().running() && batch.front().serial == count);
  }
  std::ranges::sort(rounds);
  ns = rounds[4];
}

int compare() {
  const double scale =
      std::strtod(environment_variable("DROM_BENCH_SCALE").value_or("1").c_str(), nullptr);
  App app;
  app.registry().add(ComponentInfo{"plain", Target<Plain>::spec, Target<Plain>::make});
  app.registry().add(ComponentInfo{"bounded", Target<Bounded>::spec, Target<Bounded>::make});
  app.routes().bean("p", "drom.resilience");
  Engine& engine = app.engine();
  if (!app.build() || !engine.start_now()) return 1;
  double bare = 0, bounded = 0, plain = 0;
  engine.run_now(measure(engine.context(), "bounded:x", 1e6 * scale, bare));
  engine.run_now(measure(engine.context(), "bounded:x?resilience=p", 1e6 * scale, bounded));
  engine.run_now(measure(engine.context(), "plain:x?resilience=p", 1e5 * scale, plain));
  std::printf("the call alone: %.0f ns\n", bare);
  std::printf("a target with its own deadline: +%.0f ns, %.1f times (promise: below 200 ns)\n",
              bounded - bare, bounded / bare);
  std::printf("any other target: +%.0f ns, %.1f times\n", plain - bare, plain / bare);
  return bench::verdict(bounded - bare < 200);
}

}  // namespace
}  // namespace drom

int main() { return drom::compare(); }
