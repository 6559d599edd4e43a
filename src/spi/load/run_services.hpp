// What steps need from the engine while routes run. The engine fills it before the first step is
// built. Event loop thread only.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

struct RunServices {
  static RunServices& of(BuildContext& context) {
    return context.shared<RunServices>([] { return std::make_shared<RunServices>(); });
  }

  std::function<bool()> stopping = [] { return false; };  // the shutdown has begun
  std::function<Result<std::unique_ptr<Endpoint>>(const std::string& uri, UriAuthor author)>
      make_endpoint;
};

}  // namespace drom
