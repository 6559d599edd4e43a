// What a source asks of its broker, and how long it may keep a message. Event loop thread only.
#pragma once

#include "connectors/amqp/client.hpp"
#include "net/amqp/message.hpp"

namespace drom::jms {

// Errors: denied, for an option that needs what the peer lacks.
Result<void> check_features(const EndpointOptions& options, const PeerTraits& peer);

// The link of the source, without credit. The caller keeps `options` alive.
async<Result<LinkPtr>> attach_source(Shard shard, std::shared_ptr<Session> session,
                                     const EndpointOptions& options,
                                     std::function<void()> on_change);

// The time from which the message must not start; WallTime::max() if there is none.
WallTime expiry_of(const amqp::WireMessage& message, WallTime arrived, const PeerTraits& peer);
amqp::State outcome_of_expired(const PeerTraits& peer);

}  // namespace drom::jms
