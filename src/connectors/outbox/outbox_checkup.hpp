// What `drom doctor` checks of an outbox: its tables with their rights, and in CDC mode the server,
// the publication and the slot.
#pragma once

#include "outbox/relay/relay.hpp"
#include "spi/checkup.hpp"

namespace drom::outbox {

DoctorCheck outbox_check(BuildContext& context, const OutboxServices& services,
                         const OutboxOptions& options, EndpointUse use);

}  // namespace drom::outbox
