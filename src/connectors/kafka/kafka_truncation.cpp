// Subscription: a partition that ends before the position, after an unclean election or because its
// topic was made anew. With autoOffsetReset=latest, librdkafka skips what was written since.
#include "connectors/kafka/kafka_subscription.hpp"
#include "rt/lane.hpp"

namespace drom::kafka {

// `offset` is that of a record or of the partition's end. False: ignore it, it is fetched again.
bool Subscription::goes_on_at(Partition partition, int64_t offset) {
  if (!window_.assigned(partition)) return true;
  Known& known = known_[partition];
  if (known.rewind != 0) return false;
  if (known.start < 0) known.start = offset;
  const int64_t position = std::max(known.start, window_.received(partition) + 1);
  if (offset >= position) return true;
  s_.log.warn(options_.uri, known.topic + " " + std::to_string(known.number) +
                                " goes on at offset " + std::to_string(offset) +
                                ", before its last record: the topic was made anew, or has lost "
                                "records");
  if (offset == 0 || options_.resets_to_start) {
    window_.rewind(partition, known.start = offset);
    return true;
  }
  known.rewind = ++rewinds_;
  tasks_.spawn(options_.uri, rewind(partition, offset, known.rewind));
  return false;
}

// Goes on at the first record that is not older than the last one read, at the latest at `offset`.
async<> Subscription::rewind(Partition partition, int64_t offset, uint64_t serial) {
  const PartitionList list = list_of({partition});
  rd_kafka_topic_partition_t& one = *list->elems;
  Lane lane(s_.io, "kafka-rewind");
  auto look = [handle = client_->get(), asked = list.get()] {
    const rd_kafka_resp_err_t error = rd_kafka_offsets_for_times(handle, asked, kBlockingMs);
    return error ? error : asked->elems->err;
  };
  while (true) {
    one.offset = known_[partition].read_until_ms;
    one.err = RD_KAFKA_RESP_ERR_NO_ERROR;
    const rd_kafka_resp_err_t error = co_await lane.call(look);
    if (closing_ || known_[partition].rewind != serial) co_return;
    if (!error) break;
    s_.log.warn(options_.uri, "where to go on in " + names(list.get()) +
                                  " is not known: " + rd_kafka_err2str(error));
    co_await s_.clock.sleep(std::chrono::seconds(2));
  }
  if (one.offset < 0 || one.offset > offset) one.offset = offset;
  known_[partition].rewind = 0;
  window_.rewind(partition, known_[partition].start = one.offset);
  seek(list.get());
  settled();
}

}  // namespace drom::kafka
