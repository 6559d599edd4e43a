#include "connectors/kafka/kafka_group_start.hpp"

#include <algorithm>
#include <cstring>

#include "base/to_number.hpp"

namespace drom::kafka {
namespace {

constexpr std::string_view kFirstCount = "drom.firstPartitions=";

rd_kafka_resp_err_t fetch_commits(rd_kafka_t* handle, rd_kafka_topic_partition_list_t* list,
                                  PartitionCounts& counts) {
  if (const rd_kafka_resp_err_t error = rd_kafka_committed(handle, list, kBlockingMs)) return error;
  for (const rd_kafka_topic_partition_t& one : elements(list)) {
    const std::string_view text(static_cast<const char*>(one.metadata), one.metadata_size);
    int32_t count = 0;
    if (!text.starts_with(kFirstCount) || !to_number(text.substr(kFirstCount.size()), count))
      continue;
    int32_t& least = counts.try_emplace(one.topic, count).first->second;
    least = std::min(least, count);
  }
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

rd_kafka_resp_err_t fetch_first_count(rd_kafka_t* handle, const rd_kafka_topic_partition_t& own,
                                      PartitionCounts& counts) {
  const Metadata found = fetch_metadata(handle, own.topic, kBlockingMs);
  if (!found || found->topic_cnt == 0) return RD_KAFKA_RESP_ERR__TIMED_OUT;
  const int32_t last = std::max(found->topics->partition_cnt - 1, own.partition);
  const PartitionList list(rd_kafka_topic_partition_list_new(last + 1));
  rd_kafka_topic_partition_list_add_range(list.get(), own.topic, 0, last);
  const rd_kafka_resp_err_t error = fetch_commits(handle, list.get(), counts);
  if (error || counts.contains(own.topic)) return error;
  const auto all = elements(list.get());
  for (const rd_kafka_topic_partition_t& one : all)
    if (one.err == RD_KAFKA_RESP_ERR_UNSTABLE_OFFSET_COMMIT) return one.err;
  // The commits of other programs state nothing. There, the first gap after an offset counts as new.
  const auto has_offset = [](const auto& one) { return one.offset >= 0; };
  const auto gap = std::find_if_not(std::ranges::find_if(all, has_offset), all.end(), has_offset);
  counts[own.topic] = static_cast<int32_t>(gap - all.begin());
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

}  // namespace

void note_first_count(rd_kafka_topic_partition_t& commit, int32_t count) {
  const std::string text = std::string(kFirstCount) + std::to_string(count);
  commit.metadata = strdup(text.c_str());  // freed with its list
  commit.metadata_size = commit.metadata ? text.size() : 0;
}

rd_kafka_resp_err_t fetch_group_start(rd_kafka_t* handle, rd_kafka_topic_partition_list_t* list,
                                      PartitionCounts& counts) {
  rd_kafka_resp_err_t error = fetch_commits(handle, list, counts);
  for (const rd_kafka_topic_partition_t& one : elements(list))
    if (!error && !one.err && one.offset < 0 && !counts.contains(one.topic))
      error = fetch_first_count(handle, one, counts);
  return error;
}

}  // namespace drom::kafka
