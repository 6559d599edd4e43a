#include "admin/console_files.hpp"

namespace drom::admin {

std::span<const ConsoleFile> console_files() { return {}; }

}  // namespace drom::admin
