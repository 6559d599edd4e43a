#include <cstdlib>
#include <fstream>
#include <stdexcept>

#include "base/base64.hpp"
#include "chaos/broker.hpp"
#include "chaos/http_io.hpp"
#include "drom/base/json.hpp"

namespace drom::chaos {
namespace {

std::string text_in(const Value& object, std::string_view name) {
  const Value* const value = object.as_object()->find(name);
  return value ? value->to_text() : "";
}

// Runs on small_s3.py, whose journal keeps the objects that the consumers have deleted.
class S3Store final : public Broker {
 public:
  S3Store() : Broker("DROM_TEST_S3_PID") {}
  std::string name() const override { return "s3"; }
  uint16_t port() const override {
    const std::string url = std::getenv("DROM_TEST_S3");
    return static_cast<uint16_t>(std::stoi(url.substr(url.rfind(':') + 1)));
  }
  bool answers() override { return Socket::connect(port(), milliseconds(500)).valid(); }
  void create() override {
    if (!std::getenv(kJournal)) throw std::runtime_error(std::string(kJournal) + " is not set");
  }

  std::vector<Delivered> delivered() override {
    const std::chrono::nanoseconds wall = std::chrono::system_clock::now().time_since_epoch();
    const int64_t epoch_ns = now_ns() - wall.count();
    std::vector<Delivered> out;
    std::ifstream journal(std::getenv(kJournal));
    for (std::string line; std::getline(journal, line) && !journal.eof();) {
      const Result<Value> entry = parse_json(line);
      if (!entry) throw std::runtime_error("the journal is damaged");
      const Value* const fields = entry->as_object()->find("fields");
      if (!fields) continue;  // a delete
      Delivered& one = out.emplace_back(delivered_of(
          decode_base64(text_in(*entry, "body")).value_or(""), text_in(*fields, "x-amz-meta-seq")));
      if (text_in(*fields, "x-amz-meta-drom-key") != one.key ||
          text_in(*entry, "path") != "chaos/" + text_in(*fields, "x-amz-meta-eventid"))
        one.key = "the object has another key or name than its event of " + one.key;
      one.at_ns = epoch_ns + std::stoll(text_in(*entry, "ns"));
    }
    return out;
  }

  std::string sink() const override { return uri() + "&metadataHeaders=*"; }
  milliseconds confirm_timeout() const override { return std::chrono::seconds(2); }
  std::string source() const override {
    return uri() + "&initialDelay=0&delay=50&maxMessagesPerPoll=0&retryDelay=50ms";
  }

 private:
  static constexpr const char* kJournal = "DROM_TEST_S3_JOURNAL";
  static std::string uri() {
    return "uri: aws2-s3:chaos?region=us-east-1&accessKey=test&secretKey=secret"
           "&overrideEndpoint=true&uriEndpointOverride=http://127.0.0.1:{{broker}}"
           "&responseTimeout=2s&connectTimeout=1s";
  }
};

}  // namespace

void register_aws2_s3(Brokers& all) {
  all["s3"] = [] { return std::make_unique<S3Store>(); };
}

}  // namespace drom::chaos
