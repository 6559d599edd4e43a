// librdkafka's error codes -> Error: the kind decides about retries, the hint says what to change.
// Pure; any thread.
#pragma once

#include <librdkafka/rdkafka.h>

#include <string>
#include <string_view>

#include "drom/base/error.hpp"

namespace drom::kafka {

// `uri` names the endpoint; `text` is librdkafka's or the broker's, may be empty.
Error kafka_error(const std::string& uri, rd_kafka_resp_err_t code, std::string_view text = {});
// Takes and destroys `error`, which is not null.
Error take_error(const std::string& uri, rd_kafka_error_t* error);
// True if the broker refused a whole request, possibly because of one record.
bool is_refused_together(rd_kafka_resp_err_t code);
// The broker cannot be reached at the moment; librdkafka retries by itself.
bool is_connection_loss(rd_kafka_resp_err_t code);

}  // namespace drom::kafka
