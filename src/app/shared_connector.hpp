// A connector in a file of its own (cmake/DromShared.cmake), loaded when a route first uses one of
// its names. It is never unloaded. Event loop thread only.
#pragma once

#include <filesystem>

#include "drom/spi/registry.hpp"

namespace drom {

class SharedConnector {
 public:
  explicit SharedConnector(const std::string& name);

  bool installed() const;
  // If the file cannot be loaded, a spec accepts all options, and making reports the reason.
  ConfigSpec endpoint_spec(const char* scheme);
  ConfigSpec bean_spec(const char* type);
  Result<std::unique_ptr<Endpoint>> make_endpoint(const char* scheme, const Config& config,
                                                  BuildContext& context);
  Result<void> make_bean(const char* type, const std::string& name, const Config& config,
                         BuildContext& context);

 private:
  bool load(const char* name);
  ConfigSpec failed_spec(const char* name) const;

  std::filesystem::path file_;
  Registry content_;
  Error failure_;
};

}  // namespace drom
