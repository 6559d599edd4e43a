// Decides which routes the handlers of a file or a configuration cover: onException, errorHandler,
// onCompletion and the interceptors (docs/patterns/error-handlers.md). Load time.
#pragma once

#include <set>

#include "drom/spi/build_context.hpp"

namespace drom {

// Those without an id, then those that the route names, in its order: `routeConfigurationId: a,b*`.
std::vector<const RouteConfigurationSpec*> configurations_of(const RouteSpec& spec,
                                                             const ContextSpec& context,
                                                             Diagnostics& problems);

class FileHandlers {
 public:
  static FileHandlers& of(BuildContext& context) {
    return context.shared<FileHandlers>(std::make_shared<FileHandlers>);
  }
  // Before the engine merges it with the others. The routes of a C++ program are one document.
  void note(const ContextSpec& document);
  // When all routes are made of their templates. The handlers of a document
  // that has routes become a configuration that only these routes name.
  void apply(ContextSpec& spec, BuildContext& context) const;

  static bool is_of_file(const RouteConfigurationSpec& configuration);

 private:
  struct Document {
    std::set<std::string> files;
    bool has_routes = false;
    StepSpec error_handler;

    bool has(const Location& where) const;
  };

  void separate(ContextSpec& spec) const;
  bool covers_other_files(const ContextSpec& spec) const;
  void warn_of_replaced(Diagnostics& out) const;

  std::vector<Document> documents_;
};

}  // namespace drom
