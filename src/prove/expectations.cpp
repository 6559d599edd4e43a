// Runs the test of a scenario as `drom test` does, but with models for all that it does not mock.
#include <unistd.h>

#include "drom/app.hpp"
#include "prove/stage.hpp"
#include "prove/trial.hpp"
#include "testing/text_tests.hpp"

namespace drom::prove {

void check_expectations(const Trial& trial) {
  const Scenario& scenario = *trial.scenario;
  World world(trial);
  world.calm = true;
  Stage stage(world);
  stage.take_failpoints();
  const auto prepare = [&](Engine& engine) {
    stage.board = &ObserverBoard::of(engine.context());
    world.start_clock(*engine.manual_clock(), {});
  };
  const TestSetting setting{.prepare = prepare,
                            .defines = scenario.defines,
                            .stubs = scenario.stubs,
                            .outside = &stage,
                            .folder = trial.folder,
                            .setup = scenario.setup};
  const RouteTestResult result = run_route_test(scenario.file, *scenario.expects, setting);
  world.stop_clock();
  for (const std::string& problem : result.problems)
    world.record({.kind = Event::Kind::unmet, .what = problem});
  world.record({.kind = Event::Kind::end});
  ::_exit(0);
}

}  // namespace drom::prove
