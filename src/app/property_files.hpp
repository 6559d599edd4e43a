// Reads the properties of a program: -D, application.properties and the files of its profiles, and
// the environment. Blocks; one thread.
#pragma once

#include "config/properties.hpp"

namespace drom {

// The files that count, whether they exist or not; the first one wins.
std::vector<std::string> property_files(const PropertySource& properties,
                                        const std::vector<std::string>& folders);

std::shared_ptr<PropertyTable> read_properties(
    const std::vector<std::pair<std::string, std::string>>& defines,
    const std::vector<std::string>& folders, Diagnostics& diagnostics);

}  // namespace drom
