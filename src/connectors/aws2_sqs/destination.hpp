// A queue or a topic, as far as sending to it is the same. Event loop thread only.
#pragma once

#include <memory>

#include "connectors/aws2_sqs/message.hpp"
#include "net/aws/client.hpp"

namespace drom::sqs {

struct Address {
  std::string name;
  std::string account = {};  // empty: that of the keys
  std::string region = {};   // empty: that of the options
  std::string handle = {};   // the URL of a queue or the ARN of a topic; empty: it is looked up
  bool is_fifo() const { return name.ends_with(".fifo"); }
};
// These take a name or an ARN, and the first also a URL. Errors: config.
Result<Address> parse_queue(std::string_view text);
Result<Address> parse_topic(std::string_view text);

// A message in a batch request.
struct Entry {
  Content content;
  std::string group = {};
  std::string deduplication = {};
  std::optional<int64_t> delay_s = {};  // SQS
  std::string subject = {};             // SNS
  std::string structure = {};           // SNS

  // After a send, `id` or `failure` is set.
  std::string id = {};
  std::string sequence = {};
  std::string md5 = {};
  std::optional<Error> failure = {};
};
using Entries = std::vector<Entry*>;

// The Id of an entry is its index in the request. nullopt: an answer has another Id.
std::optional<size_t> entry_index(std::string_view id, size_t count);

// Every request goes to the endpoint of the client. A queue's URL is only a parameter, so neither an
// option nor an answer can redirect a signed request by it.
class Destination {
 public:
  Destination(std::shared_ptr<aws::Client> client, Address address)
      : client_(std::move(client)), address_(std::move(address)) {}
  virtual ~Destination() = default;

  const Address& address() const { return address_; }
  aws::Client& client() const { return *client_; }
  bool found() const { return !handle_.empty() && !missing_; }
  // Looks it up, and creates it if the options ask for that.
  async<Result<void>> find();
  // At most kBatchEntriesMax. Each entry gets its own outcome.
  async<> send(const Entries& entries);

 protected:
  const std::string& handle() const { return handle_; }

 private:
  virtual async<Result<std::string>> look_up() = 0;
  // One request. Sets the outcomes that the answer has.
  virtual async<Result<void>> send_batch(const Entries& entries) = 0;
  async<Result<void>> try_batch(const Entries& entries);

  std::shared_ptr<aws::Client> client_;
  Address address_;
  std::string handle_;
  bool missing_ = false;  // it was deleted after find()
};

}  // namespace drom::sqs
