// The target of aws2-sqs and aws2-sns: groups, deduplication ids and batches. Event loop thread only.
#pragma once

#include <functional>

#include "connectors/aws2_sqs/destination.hpp"
#include "drom/spi/endpoint.hpp"

namespace drom::sqs {

struct TargetSetup {
  std::string uri;
  Service service = Service::sqs;
  std::string header_prefix;   // of the result headers: "CamelAwsSqs"
  std::string group_property;  // for usePropertyValue
  size_t bytes_max = kMessageBytesMax;
  // Set: each item of a list, or each part of a text between these separators, is a message.
  std::optional<std::string> separator = {};
  // Adds what only this service has. Errors: data.
  std::function<Result<void>(const Exchange&, Entry&)> complete;
  std::shared_ptr<Destination> destination;
};

void add_target_options(std::vector<OptionSpec>& options, const std::string& group_property);
// `config` has those options. Errors: config.
Result<std::unique_ptr<Producer>> make_target(TargetSetup setup, const Config& config,
                                              BuildContext& context);

}  // namespace drom::sqs
