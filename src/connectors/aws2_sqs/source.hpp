// The source of aws2-sqs. Event loop thread only.
#pragma once

#include "connectors/aws2_sqs/queue.hpp"
#include "drom/spi/endpoint.hpp"

namespace drom::sqs {

inline constexpr const char* kMessageIdHeader = "CamelAwsSqsMessageId";
inline constexpr const char* kKeyHeader = "CamelAwsSqsMessageKey";
inline constexpr const char* kCountHeader = "CamelAwsSqsDeliveryCount";

struct SourceSetup {
  std::string uri;
  std::shared_ptr<Queue> queue;
  std::shared_ptr<Queue> dead_letters;  // can be null
};

void add_source_options(std::vector<OptionSpec>& options);
// `config` has those options.
std::unique_ptr<Consumer> make_source(SourceSetup setup, const Config& config,
                                      BuildContext& context);

// The visibility timeout to ask for, `age` after the receive. SQS refuses one that ends more than 12
// hours after it.
std::chrono::seconds extension(std::chrono::seconds wanted, std::chrono::seconds age);

// A warning about a redrive policy that dead-letters good messages; empty if there is no reason.
std::string redrive_warning(const QueueFacts& facts);
inline constexpr const char* kRedriveCure = "raise maxReceiveCount to 5 or more";

}  // namespace drom::sqs
