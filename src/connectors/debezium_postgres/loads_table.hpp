// Sets up the table in which a capture keeps its loads. Event loop thread only.
#pragma once

#include "connectors/debezium_postgres/listing.hpp"
#include "connectors/debezium_postgres/options.hpp"

namespace drom::capture {

// Creates the table, or adds the columns that an earlier release has not made.
async<Result<void>> prepare_loads_table(sql::Database& database, const Options& options,
                                        const Listing& listing);

}  // namespace drom::capture
