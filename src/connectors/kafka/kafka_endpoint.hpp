// The consumer and producer of a kafka: endpoint; made in kafka.cpp.
#pragma once

#include <memory>

#include "connectors/kafka/kafka_client.hpp"
#include "connectors/kafka/kafka_lag.hpp"
#include "connectors/kafka/kafka_options.hpp"
#include "connectors/kafka/kafka_sender.hpp"
#include "connectors/kafka/kafka_transactions.hpp"
#include "drom/spi/endpoint.hpp"
#include "spi/route_graph.hpp"

namespace drom::kafka {

// `route` is read when the consumer opens, after the build.
std::unique_ptr<Consumer> make_consumer(const Shard& services, const Options& options,
                                        ClientSettings settings,
                                        std::shared_ptr<Transactions> transactions,
                                        SampleBoard& board, const Downstream& route);
std::unique_ptr<Producer> make_producer(const Options& options, std::shared_ptr<Sender> sender);
std::unique_ptr<Producer> make_transactional_producer(TargetPtr target,
                                                      std::shared_ptr<Transactions> transactions,
                                                      TransactionTable& table);

}  // namespace drom::kafka
