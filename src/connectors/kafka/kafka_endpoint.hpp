// The consumer and producer of a kafka: endpoint; made in kafka.cpp.
#pragma once

#include <memory>

#include "connectors/kafka/kafka_client.hpp"
#include "connectors/kafka/kafka_lag.hpp"
#include "connectors/kafka/kafka_options.hpp"
#include "connectors/kafka/kafka_sender.hpp"
#include "connectors/kafka/kafka_transactions.hpp"
#include "drom/spi/endpoint.hpp"

namespace drom::kafka {

std::unique_ptr<Consumer> make_consumer(const Shard& services, const Options& options,
                                        ClientSettings settings,
                                        std::shared_ptr<Transactions> transactions,
                                        SampleBoard& board);
std::unique_ptr<Producer> make_producer(const Options& options, std::shared_ptr<Sender> sender);
std::unique_ptr<Producer> make_transactional_producer(TargetPtr target,
                                                      std::shared_ptr<Transactions> transactions,
                                                      TransactionTable& table);

}  // namespace drom::kafka
