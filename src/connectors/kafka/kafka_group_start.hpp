// Tells the partitions that a topic had when a group began from those that were added later. A missing
// offset does not: at the first start, one member commits before another has begun. So each commit
// states the first number of partitions in its metadata. Any thread.
#pragma once

#include <map>

#include "connectors/kafka/kafka_client.hpp"

namespace drom::kafka {

using PartitionCounts = std::map<std::string, int32_t, std::less<>>;  // by topic

void note_first_count(rd_kafka_topic_partition_t& commit, int32_t count);
// Fills in the group's offsets. Adds to `counts` at least the topics in which one is missing. Blocks.
rd_kafka_resp_err_t fetch_group_start(rd_kafka_t* handle, rd_kafka_topic_partition_list_t* list,
                                      PartitionCounts& counts);

}  // namespace drom::kafka
