// The consumer and producers of a file: endpoint; created in file.cpp.
#pragma once

#include <memory>

#include "connectors/file/file_options.hpp"
#include "drom/spi/build_context.hpp"
#include "drom/spi/endpoint.hpp"
#include "rt/lane.hpp"

namespace drom::file {

// Engine services; all outlive the consumer.
struct Services : Shard {
  Lane& lane;
};

std::unique_ptr<Consumer> make_consumer(const ConsumerOptions& options, const Services& services);
Result<std::unique_ptr<Consumer>> make_poller(ConsumerOptions options, const Services& services);
std::unique_ptr<Producer> make_producer(const ProducerOptions& options, Lane& lane);
// The producer for operation=read. Its streams keep the lane alive.
std::unique_ptr<Producer> make_reader(const ProducerOptions& options, std::shared_ptr<Lane> lane);

BeanInfo claim_store_bean();

}  // namespace drom::file
