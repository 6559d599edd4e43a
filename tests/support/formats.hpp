// Makes the built-in data formats from options that are written like a query: "a=1&b=2".
#pragma once

#include "drom/app.hpp"
#include "drom/spi/data_format.hpp"
#include "spi/step_support.hpp"
#include "support/harness.hpp"

namespace drom::testing {

struct Formats {
  Formats() { register_builtin(harness.registry()); }

  bool has(std::string_view name) { return harness.registry().format(name) != nullptr; }
  std::unique_ptr<DataFormat> make(std::string_view name, const std::string& options = "") {
    StepSpec clause;
    for (size_t at = 0; at < options.size();) {
      const std::string one = options.substr(at, options.find('&', at) - at);
      clause.set(one.substr(0, one.find('=')), one.substr(one.find('=') + 1));
      at += one.size() + 1;
    }
    const FormatInfo& info = *harness.registry().format(name);
    return info.make(clause_config(info.spec(), clause, harness), harness);
  }

  Harness harness;
};

}  // namespace drom::testing
