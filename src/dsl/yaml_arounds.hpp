// Reads interceptors and onCompletion.
#pragma once

#include "dsl/yaml_context.hpp"

namespace drom {

// `name` is that of an around_spec().
void read_around(const std::string& name, const YamlEntry& entry, std::vector<StepSpec>& out,
                 YamlContext& context);
// Takes those that stand among the steps of `from` out of the list.
void take_arounds(YamlNode& from, std::vector<StepSpec>& out, YamlContext& context);

}  // namespace drom
