// The consumer, producer and check of a rabbitmq endpoint; made in rabbitmq.cpp.
#pragma once

#include <memory>

#include "connectors/rabbitmq/options.hpp"
#include "drom/spi/endpoint.hpp"
#include "spi/checkup.hpp"

namespace drom::rabbitmq {

std::unique_ptr<Consumer> make_consumer(EndpointOptions options, BuildContext& context);
std::unique_ptr<Producer> make_producer(const EndpointOptions& options, BuildContext& context);
DoctorCheck rabbitmq_check(boost::asio::io_context& io, const EndpointOptions& options,
                           EndpointUse use);

}  // namespace drom::rabbitmq
