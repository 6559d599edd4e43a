// A call of `http` with paging. It requests the first page; its body is a stream of rows that
// requests each further page when it is read. Event loop thread only.
#pragma once

#include "connectors/http/producer_config.hpp"
#include "drom/spi/build_context.hpp"

namespace drom::http {

// `single` makes one request, and is a BoundedCall.
std::unique_ptr<Producer> paged_producer(std::unique_ptr<Producer> single,
                                         const ProducerOptions& options, BuildContext& context);

}  // namespace drom::http
