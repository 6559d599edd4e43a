// The aggregation repository in SQL. An update locks the rows of its keys in drom_group, so arrivals
// on any number of processes take turns. Event loop thread only.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom::durable {

void register_sql_groups(Registry& registry);

}  // namespace drom::durable
