// The consumer and the producers of `grpc:`. Load time. `replies` gets each reply of a call.
#pragma once

#include "connectors/grpc/options.hpp"
#include "spi/checkup.hpp"

namespace drom::grpc {

Result<std::unique_ptr<Consumer>> make_source(BuildContext& context, Options options);
// toRouteControlledStreamObserver.
std::unique_ptr<Producer> make_reply_target();
// A call for each exchange. Without `replies`, they become the body.
std::unique_ptr<Producer> make_call_target(BuildContext& context, Options options,
                                           Producer* replies);
// One stream for many exchanges.
std::unique_ptr<Producer> make_stream_target(BuildContext& context, Options options,
                                             Producer& replies);
DoctorCheck transport_check(const Shard& shard, const Options& options, EndpointUse use);

}  // namespace drom::grpc
