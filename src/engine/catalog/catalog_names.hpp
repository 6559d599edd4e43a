// The text of the table behind catalog.hpp; catalog.cpp reads it.
#pragma once

#include <string_view>

#include "engine/catalog/catalog.hpp"

namespace drom::catalog {

// Begins the advice for the names of plugins, which a build can leave out.
inline constexpr std::string_view kOptional = "Dromedary has it";
// Those among them that Camel lacks.
inline constexpr std::string_view kOwnOptional[] = {"ibmmq", "rabbitmq", "redis"};

// Beside "*" in a list of stubs: only what is missing is replaced.
inline constexpr std::string_view kMissingOnly = "*missing";

std::string_view rows(Kind kind);

}  // namespace drom::catalog
