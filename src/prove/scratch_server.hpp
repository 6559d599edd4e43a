// Databases of a trial on the servers of --scratch-url. Blocks, in a process that runs no routes yet.
#pragma once

#include "prove/world.hpp"

namespace drom::prove {

// The name of the URL's dialect; empty if it has none.
std::string_view kind_of_url(std::string_view url);
// The URL of the database of this data source, which the trial's first process creates.
Result<std::string> scratch_database(World& world, const std::string& data_source,
                                     std::string_view kind);
// Those that the journal names.
Result<void> drop_scratch_databases(const Trial& trial);

}  // namespace drom::prove
