// An exception fails a message or stops the process. It never leaves a dead route in a live process.
#include <boost/asio/io_context.hpp>

#include "rt/task_failures.hpp"
#include "rt/task_group.hpp"
#include "support/engine_fixture.hpp"

namespace drom {
namespace {

class Hungry final : public Processor {
 public:
  void run(Batch& batch, Scope&) override {
    if (batch.front().message.body == Value("large")) throw std::bad_alloc();
  }
};

class HungryWaiting final : public AsyncProcessor {
 public:
  async<> run(Batch&, Scope& scope) override {
    co_await scope.clock.sleep(milliseconds(1));
    throw std::bad_alloc();
  }
};

async<> throw_later(Clock& clock) {
  co_await clock.sleep(milliseconds(5));
  throw std::runtime_error("broken");
}

class Exceptions : public testing::EngineTest {
 protected:
  template <class Kind>
  void add_step() {
    const auto spec = [] {
      ConfigSpec out;
      out.name = "hungry";
      return out;
    };
    const auto make = [](const StepSpec&, const Config&, BuildContext&) {
      return Step(std::make_unique<Kind>());
    };
    engine.registry().add(StepInfo{"hungry", spec, make});
  }
  const std::string& failure() { return TaskFailures::of(engine.io()).first(); }
};

TEST_F(Exceptions, AStepWithoutMemoryFailsItsMessageAndTheRouteGoesOn) {
  add_step<Hungry>();
  yaml = "- errorHandler: {deadLetterChannel: {deadLetterUri: 'mock:dead'}}\n";
  route("r", "seda:in", "hungry: {}, to: 'mock:out'");
  start();
  for (const char* body : {"large", "small"}) {
    send("seda:in", body);
    pass(milliseconds(10));
  }
  EXPECT_EQ(bodies("dead"), "large");
  EXPECT_EQ(bodies("out"), "small");
  EXPECT_EQ(failure(), "");
}

TEST_F(Exceptions, ARouteThatEndsByAnExceptionStopsTheProcess) {
  add_step<HungryWaiting>();
  route("r", "timer:t?delay=0", "hungry: {}");
  ASSERT_EQ(build(), "");
  int looks = 0;
  EXPECT_EQ(engine.run([&] { return ++looks > 10; }), 1);
  EXPECT_TRUE(
      log->contains("stopping: the task 'r' has ended by an internal error: out of memory"));
}

TEST_F(Exceptions, OnlyACancelledTaskMayEndByAnException) {
  TaskGroup tasks(engine.io(), engine.clock(), *log);
  tasks.spawn("cancelled", throw_later(engine.clock()));
  pass(milliseconds(1));
  tasks.cancel();
  pass(milliseconds(10));
  EXPECT_EQ(failure(), "");
  tasks.spawn("later", throw_later(engine.clock()));
  pass(milliseconds(10));
  EXPECT_EQ(failure(), "the task 'later' has ended by an internal error: broken");
}

TEST_F(Exceptions, ATaskOutsideOfGroupsIsReportedToo) {
  spawn_detached(engine.io(), "server", throw_later(engine.clock()));
  pass(milliseconds(10));
  EXPECT_EQ(failure(), "the task 'server' has ended by an internal error: broken");
}

}  // namespace
}  // namespace drom
