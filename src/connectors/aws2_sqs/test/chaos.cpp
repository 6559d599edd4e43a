// The campaigns kill and pause front.py, which also lists what the emulator has accepted.
#include "chaos/mock_broker.hpp"
#include "connectors/aws2_sqs/test/emulator.hpp"

namespace drom::chaos {
namespace {

class Emulated final : public MockBroker {
 public:
  Emulated(std::string service, const std::string& variable)
      : MockBroker(variable), service_(std::move(service)) {}
  std::string name() const override { return "aws2_" + service_; }
  void create() override {
    if (service_ == "sns") subscribe_queue("chaos.fifo");
  }
  std::string sink() const override { return uri(service_); }
  // moto spends processor time on a long poll.
  std::string source() const override {
    return uri("sqs") + "&maxMessagesPerPoll=10&visibilityTimeout=2&requeueDelay=50ms" +
           (service_ == "sns" ? "&waitTimeSeconds=0&delay=200ms" : "&waitTimeSeconds=1");
  }

 private:
  static std::string uri(const std::string& service) {
    return "uri: aws2-" + service + ":chaos.fifo" + aws_options("{{broker}}") +
           "&responseTimeout=2s&connectTimeout=1s" +
           (service == "sqs" ? "&autoCreateQueue=true" : "");
  }

  std::string service_;
};

}  // namespace

void register_aws2_sqs(Brokers& all) {
  all["aws2_sqs"] = [] { return std::make_unique<Emulated>("sqs", "DROM_TEST_AWS2_SQS"); };
  all["aws2_sns"] = [] { return std::make_unique<Emulated>("sns", "DROM_TEST_AWS2_SNS"); };
}

}  // namespace drom::chaos
