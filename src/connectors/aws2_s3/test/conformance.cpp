#include "conformance/connectors/proxied.hpp"

namespace drom::conformance {
namespace {

// A bucket keeps no order, and has no place for messages that are given up.
class S3Bucket : public OnServer {
 public:
  S3Bucket() : OnServer("DROM_TEST_S3", "DROM_TEST_S3_PID") {}
  Features features() const override {
    Features out = OnServer::features();
    out.in_order = out.gives_up = false;
    return out;
  }
  void create(const std::string&) override {
    proxy_ = std::make_unique<chaos::FaultProxy>(port_in("DROM_TEST_S3"));
  }
  std::string source(const std::string& queue) const override {
    return bucket() + "&prefix=" + queue + "/&initialDelay=0&delay=20&maxMessagesPerPoll=0" +
           (is_limited(queue) ? "&retryDelay=1ms" : "&retryDelay=50ms");
  }
  // The suite sends one event twice, and expects both.
  std::string sink(const std::string& queue) const override {
    return bucket() + "&metadataHeaders=*&keyName=" + queue + "/${exchangeId}";
  }

 protected:
  virtual std::string bucket() const = 0;
  std::string options(const std::string& url_option) const {
    return ":conformance?autoCreateBucket=true&accessKey=test&secretKey=secret&region=us-east-1&" +
           url_option + "=http://127.0.0.1:" + std::to_string(proxy_->port());
  }
};

class Aws2S3 final : public S3Bucket {
 public:
  std::string name() const override { return "aws2_s3"; }
  std::string bucket() const override {
    return "aws2-s3" + options("uriEndpointOverride") + "&overrideEndpoint=true";
  }
};

// The same code under other names, so the cheap cases suffice.
class Minio final : public S3Bucket {
 public:
  std::string name() const override { return "minio"; }
  Features features() const override { return {.carries = false, .retries = true}; }
  std::string bucket() const override { return "minio" + options("endpoint"); }
};

}  // namespace

void register_aws2_s3(Connectors& all) {
  all.add<Aws2S3>("aws2_s3");
  all.add<Minio>("minio");
}

}  // namespace drom::conformance
