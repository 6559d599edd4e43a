// What a route file takes for itself, so that a second file cannot have it too. Pure; any thread.
#pragma once

#include <optional>
#include <set>
#include <string>

namespace drom {

// Its ids, bean names, sources and `rest` services, each in words: "the id 'orders'". Nothing if
// `text` is no well-formed YAML.
std::optional<std::set<std::string>> claims_of(const std::string& text);

}  // namespace drom
