// Keeps the rows in drom_trouble apart for foreign tables of one name in several schemas. One table
// keeps the bare name, and so what earlier releases have stored: the one beside drom_trouble, else
// the first that a relay has opened, which is noted in drom_lease. Event loop thread.
#pragma once

#include "outbox/table/shape.hpp"

namespace drom::outbox {

// "SCHEMA." or "". With `claims`, the table takes the bare name if that is free.
async<Result<std::string>> trouble_prefix(sql::Database& database, TableShape shape, bool claims);

}  // namespace drom::outbox
