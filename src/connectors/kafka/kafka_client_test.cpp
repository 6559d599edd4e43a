// kafka: clients that librdkafka cannot make are errors, at every place where one is made. No
// server is needed.
#include <filesystem>
#include <fstream>

#include "connectors/kafka/test/kafka_fixture.hpp"
#include "support/test_certificate.hpp"

#if __has_feature(address_sanitizer)
// See Client::make(): the settings of a consumer that cannot be made stay.
extern "C" const char* __lsan_default_suppressions() {
  return "leak:drom::kafka::ClientSettings::copy";
}
#endif

namespace drom {
namespace {

using testing::KafkaTest;
using testing::Options;

class KafkaClient : public KafkaTest {
 protected:
  void SetUp() override {
    register_kafka_connector(harness.registry());
    brokers = "127.0.0.1:1";
    std::ofstream(text_file()) << "this is no certificate\n";
  }
  static std::string text_file() { return ::testing::TempDir() + "drom-kafka-client-test.pem"; }
  static void expect_config_error(const Error& error, ErrorKind kind = ErrorKind::config) {
    EXPECT_EQ(error.kind, kind) << error.message();
    EXPECT_NE(error.message().find("kafka:"), std::string::npos) << error.message();
    EXPECT_EQ(error.message().find("key-secret"), std::string::npos) << error.message();
  }
};

class KafkaClientOf : public KafkaClient, public ::testing::WithParamInterface<Options> {
 protected:
  static Options wrong() {
    Options out = GetParam();
    for (auto& [name, value] : out)
      if (value == "TEXT") value = text_file();
    return out;
  }
};

TEST_P(KafkaClientOf, EndpointsThatCannotWorkAreErrorsWhenTheyAreMade) {
  Options options = wrong();
  const Result<std::unique_ptr<Producer>> target = endpoint("t", options)->make_producer();
  ASSERT_FALSE(target.ok());
  expect_config_error(target.error());
  options.emplace_back("groupId", "g");
  const Result<std::unique_ptr<Consumer>> source = endpoint("t", options)->make_consumer();
  ASSERT_FALSE(source.ok());
  expect_config_error(source.error());
  options.emplace_back("transactionalIdPrefix", "p");
  const Result<std::unique_ptr<Producer>> third = endpoint("t", options)->make_producer();
  ASSERT_FALSE(third.ok());
  expect_config_error(third.error());
}

INSTANTIATE_TEST_SUITE_P(
    Wrong, KafkaClientOf,
    ::testing::Values(
        Options{{"securityProtocol", "SSL"}, {"sslCaLocation", "/nonexistent/ca.pem"}},
        Options{{"securityProtocol", "SSL"}, {"sslCaLocation", "TEXT"}},
        Options{{"securityProtocol", "SSL"}, {"sslCertificateLocation", "/nonexistent/c.pem"}},
        Options{{"securityProtocol", "SSL"},
                {"sslKeyLocation", "TEXT"},
                {"sslKeyPassword", "key-secret"}},
        Options{{"securityProtocol", "SASL_PLAINTEXT"}, {"saslMechanism", "GSSAPI"}},
        Options{{"additionalProperties", "partition.assignment.strategy=none"}},
        Options{{"additionalProperties", "ssl.cipher.suites=none"}, {"securityProtocol", "SSL"}}));

// A file may go while the engine runs.
TEST_F(KafkaClient, ACertificateThatHasGoneIsAnErrorWhereverAClientIsMadeAgain) {
  const std::string file = ::testing::TempDir() + "drom-kafka-client-test.crt";
  const Options options = {{"securityProtocol", "SSL"}, {"sslCaLocation", file}, {"groupId", "g"}};
  const testing::TestCertificate certificate("127.0.0.1");
  std::ofstream(file) << std::ifstream(certificate.certificate()).rdbuf();
  const auto at = endpoint("t", options);
  Options more = options;
  more.emplace_back("transactionalIdPrefix", "p");
  const auto with_transactions = endpoint("t", more);
  const std::unique_ptr<Consumer> source = std::move(*at->make_consumer());
  const std::unique_ptr<Producer> target = std::move(*at->make_producer());
  const std::unique_ptr<Producer> transactional = std::move(*with_transactions->make_producer());
  std::filesystem::remove(file);
  for (int i = 0; i < 2; ++i) {
    const Result<void> opened = harness.run(source->open());
    ASSERT_FALSE(opened.ok());
    expect_config_error(opened.error(), ErrorKind::denied);  // the engine tries again
    harness.run(source->close());
    for (Producer* const to : {target.get(), transactional.get()}) {
      const Exchange sent = send(*to, with_body("x"));
      ASSERT_TRUE(sent.failed());
      expect_config_error(*sent.error, ErrorKind::denied);
    }
  }
  harness.run(target->close());
}

}  // namespace
}  // namespace drom
