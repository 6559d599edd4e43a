// The calls of SQS's JSON protocol. Event loop thread only.
#pragma once

#include "connectors/aws2_sqs/destination.hpp"

namespace drom::sqs {

// From GetQueueAttributes.
struct QueueFacts {
  std::chrono::seconds visibility{0};
  int64_t messages = 0;      // visible or in flight; approximate
  int64_t receives_max = 0;  // of the redrive policy; 0: there is none
};

class Queue final : public Destination {
 public:
  // With `creation`, a missing queue is created with these attributes.
  Queue(std::shared_ptr<aws::Client> client, Address address, std::optional<Object> creation = {})
      : Destination(std::move(client), std::move(address)), creation_(std::move(creation)) {}

  // These need find() first.
  aws::Request request(std::string_view action, Object input) const;
  async<Result<QueueFacts>> facts();
  // A batch action for at most kBatchEntriesMax entries, which get their Id here. Returns the error
  // of each.
  using Failures = std::vector<std::optional<Error>>;
  async<Result<Failures>> change(std::string action, List entries);

 private:
  async<Result<std::string>> look_up() override;
  async<Result<void>> send_batch(const Entries& entries) override;
  aws::Request plain_request(std::string_view action, Object input) const;
  aws::Request batch_request(std::string_view action, List entries) const;

  std::optional<Object> creation_;
};

}  // namespace drom::sqs
