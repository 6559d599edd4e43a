// An engine with all steps, connectors, formats and data sources of this build. The usual entry
// point of a C++ program:
//
//   int main(int argc, char** argv) {
//     drom::App app(argc, argv);
//     app.routes().from("timer:tick?period=1s").log("tick");
//     return app.run();
//   }
//
// The command line takes `-D name=value` (properties for {{name}}) and `--threads N|auto`;
// application.properties of the current folder is read as well. run() prints every configuration
// error and returns 78, or runs until SIGINT or SIGTERM. Use it from one thread; Engine documents
// the call order. A program that keeps its own flags, signals and threads uses embedded.hpp.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "drom/dsl/routes.hpp"
#include "drom/engine/engine.hpp"

namespace drom {

// Registers all components, steps, formats and bean types of this build.
void register_builtin(Registry& registry);

// Properties from -D pairs (first), application.properties of `folders` and the environment. An
// unreadable or malformed file is reported.
std::shared_ptr<const PropertySource> load_properties(
    const std::vector<std::pair<std::string, std::string>>& defines,
    const std::vector<std::string>& folders, Diagnostics& diagnostics);

class App {
 public:
  explicit App(EngineOptions options = {});
  // `defaults` are properties that -D and application.properties can override.
  App(int argc, char** argv, Named defaults = {});

  Engine& engine() { return *engine_; }
  Registry& registry() { return engine_->registry(); }
  Routes& routes() { return routes_; }
  // Adds the routes of a YAML file; false: see engine().diagnostics().
  bool load(const std::string& file);
  // Builds; false: see engine().diagnostics().
  bool build();
  // Builds and runs the engine. Returns the process exit code.
  int run();
  // The part of run() after build(): runs the engine, and serves health and metrics if
  // drom.management.port is set. For `end_early`, see Engine::run().
  int serve(const std::function<bool()>& end_early = {});
  // For a program that starts the engine itself, after build(): the export of spans and metrics, and the
  // management port if it is set.
  Result<void> open_management();

 private:
  int usage_error_ = 0;  // the exit code of a wrong command line
  Routes routes_;
  std::unique_ptr<Engine> engine_;
};

}  // namespace drom
