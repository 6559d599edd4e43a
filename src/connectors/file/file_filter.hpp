// filterFile and filterDirectory. Expressions need the event loop thread, so these filters follow
// the scan.
#pragma once

#include "connectors/file/file_options.hpp"

namespace drom::file {

// Removes the files that a filter refuses or fails on. Returns the first such failure.
Result<void> apply_filters(const ConsumerOptions& options, const Directory& directory,
                           const EvalScope& scope, std::vector<FileInfo>& files);

}  // namespace drom::file
