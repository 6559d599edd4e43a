#include "conformance/connectors/proxied.hpp"
#include "connectors/aws2_sqs/test/emulator.hpp"

namespace drom::conformance {
namespace {

class OnEmulator : public OnServer {
 public:
  using OnServer::OnServer;
  Features features() const override {
    Features out = OnServer::features();
    out.again_in_order = out.drops_repeats = out.slow_server = true;
    out.empty_bodies = false;
    out.body_bytes = 200'000;
    return out;
  }
  std::string source(const std::string& queue) const override {
    return uri("aws2-sqs", queue) +
           "&autoCreateQueue=true&maxMessagesPerPoll=10&waitTimeSeconds=0&delay=100ms"
           "&visibilityTimeout=6" +
           (is_limited(queue)
                ? "&requeueDelay=1ms&maxDeliveries=2&deadLetterQueue=" + queue + "-dead.fifo"
                : "&requeueDelay=50ms");
  }

 protected:
  std::string uri(const std::string& scheme, const std::string& name) const {
    return scheme + ":" + name + ".fifo" + chaos::aws_options(std::to_string(proxy_->port()));
  }
};

class Sqs final : public OnEmulator {
 public:
  Sqs() : OnEmulator("DROM_TEST_AWS2_SQS", "DROM_TEST_AWS2_SQS_PID") {}
  std::string name() const override { return "aws2_sqs"; }
  void create(const std::string&) override {
    proxy_ = std::make_unique<chaos::FaultProxy>(port_in("DROM_TEST_AWS2_SQS"));
  }
  std::string sink(const std::string& queue) const override {
    return uri("aws2-sqs", queue) + "&autoCreateQueue=true&messageKey=${header.key ?: null}";
  }
  std::string given_up(const std::string& queue) const override {
    return uri("aws2-sqs", queue + "-dead") + "&autoCreateQueue=true&waitTimeSeconds=0&delay=100ms";
  }
};

// The source is that of a subscribed queue. What only a source does is tested with Sqs.
class Sns final : public OnEmulator {
 public:
  Sns() : OnEmulator("DROM_TEST_AWS2_SNS", "DROM_TEST_AWS2_SNS_PID") {}
  std::string name() const override { return "aws2_sns"; }
  Features features() const override {
    Features out = OnEmulator::features();
    out.keeps = out.again = out.retries = out.gives_up = false;
    out.bytes = false;  // moto fails on a binary attribute that it has delivered raw
    return out;
  }
  void create(const std::string& queue) override {
    proxy_ = std::make_unique<chaos::FaultProxy>(port_in("DROM_TEST_AWS2_SNS"));
    chaos::subscribe_queue(queue + ".fifo");
  }
  std::string sink(const std::string& queue) const override {
    return uri("aws2-sns", "arn:aws:sns:us-east-1:123456789012:" + queue) +
           "&messageKey=${header.key ?: null}";
  }
};

}  // namespace

void register_aws2_sqs(Connectors& all) {
  all.add<Sqs>("aws2_sqs");
  all.add<Sns>("aws2_sns");
}

}  // namespace drom::conformance
