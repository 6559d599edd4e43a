// How `drom test` and `drom prove` put stand-ins in the place of endpoints, folders and database
// servers. An engine of `drom run` has no TestDoubles. Load time, except replace() for computed URIs.
#pragma once

#include <optional>

#include "drom/spi/build_context.hpp"

namespace drom {

class TestDoubles {
 public:
  static constexpr const char* kName = "testDoubles";  // it is bound in the registry
  // Null if there is none.
  static TestDoubles* of(BuildContext& context) {
    return context.registry().find<TestDoubles>(kName);
  }

  virtual ~TestDoubles() = default;
  // Called for each endpoint, before resilience policies wrap it. `real` has not connected.
  virtual std::unique_ptr<Endpoint> replace(std::unique_ptr<Endpoint> real,
                                            const ComponentInfo& component, const Config& config,
                                            BuildContext& context) = 0;
  // Called for each step that runs a C++ function.
  virtual Step watch_function(Step real, const Location& /*where*/) { return real; }
  // The file or folder to use for the one that a route names.
  virtual std::string path(const std::string& written) { return written; }
  // True: no other files than those of path() may be written.
  virtual bool confines() const { return false; }
  // Whether a data source runs its `init`. `file` is that of SQLite as written, or empty.
  virtual bool initializes(const std::string& /*file*/) const { return true; }
  // The URL to use for a data source on a server, instead of all its own settings for the
  // connection. `kind` is postgres or mysql. nullopt: it keeps them.
  virtual std::optional<Result<std::string>> server(const std::string& /*data_source*/,
                                                    std::string_view /*kind*/) {
    return std::nullopt;
  }
};

// Every part that writes files asks this for the place.
inline std::string local_path(const std::string& written, BuildContext& context) {
  TestDoubles* const doubles = TestDoubles::of(context);
  return doubles ? doubles->path(written) : written;
}

}  // namespace drom
