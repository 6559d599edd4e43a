// Reads {{secret:}}, {{configmap:}} and the placeholders of cloud vaults from a folder or from the
// output of a command. Blocks. One thread at a time.
#pragma once

#include <map>

#include "drom/config/config.hpp"

namespace drom {

class Vaults {
 public:
  // `settings` hold drom.vault.*; they must not come from a route file.
  explicit Vaults(const PropertySource& settings) : settings_(settings) {}

  // `reference` is name[#field][@version]. Errors are those of config/placeholder_functions.hpp.
  Result<std::string> read(const std::string& vault, std::string reference);
  bool has_provider_of_secrets() const;
  bool runs_command(const std::string& vault) const;

 private:
  Result<std::string> fetch(const std::string& vault, const std::string& name,
                            const std::string& version) const;

  const PropertySource& settings_;
  std::map<std::string, Result<std::string>> fetched_;  // fields of one entry share a fetch
};

}  // namespace drom
