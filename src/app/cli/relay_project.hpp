// Fits the project of `drom init relay` to a database, a target and a framework, as
// relay_choices.yaml says.
#pragma once

#include <map>
#include <string>

#include "drom/base/error.hpp"

namespace drom::cli {

using ProjectFiles = std::map<std::string, std::string>;
// By the name of the option. An empty one is its default.
using RelayChoices = std::map<std::string, std::string>;

// Whether the files are those of the template that takes choices.
bool has_choices(const ProjectFiles& files);
// The choices of an option, with commas.
std::string relay_choices(const ProjectFiles& files, const std::string& option);
Result<ProjectFiles> fit_relay(const ProjectFiles& files, RelayChoices chosen);

}  // namespace drom::cli
