// What `drom doctor` checks of RabbitMQ: the login, and that exchange and queues exist as the
// endpoint would declare them. It creates, binds and consumes nothing.
#pragma once

#include "connectors/rabbitmq/options.hpp"
#include "spi/checkup.hpp"

namespace drom::rabbitmq {

DoctorCheck rabbitmq_check(boost::asio::io_context& io, const EndpointOptions& options,
                           EndpointUse use);

}  // namespace drom::rabbitmq
