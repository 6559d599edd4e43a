// What `drom doctor` checks of Kafka: the login, the addresses that the brokers advertise, the
// topics and the right to the group. It joins no group and creates no topic.
#pragma once

#include "connectors/kafka/kafka_options.hpp"
#include "spi/checkup.hpp"

namespace drom::kafka {

DoctorCheck kafka_check(const Shard& shard, const Options& options, EndpointUse use);

}  // namespace drom::kafka
