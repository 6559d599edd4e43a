#include <cstdlib>
#include <filesystem>

#include "conformance/connectors/connector.hpp"

namespace drom::conformance {
namespace {

class Outbox : public Connector {
 public:
  Outbox()
      : folder_(std::filesystem::temp_directory_path() /
                ("drom-conformance-" + Rng(entropy_seed()).uuid())) {
    std::filesystem::create_directories(folder_);
  }
  ~Outbox() override {
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
  }
  std::string name() const override { return "outbox"; }
  Features features() const override {
    return {
        .keeps = true, .again = true, .again_in_order = true, .retries = true, .gives_up = true};
  }
  void prepare(Routes& routes, const std::string& queue) override {
    routes.bean("db", "drom.sqlite", {{"file", (folder_ / (queue + ".db")).string()}});
  }
  std::string source(const std::string& queue) const override {
    return "outbox:" + queue + "?maxPollDelay=50ms&lease=1s&" +
           (is_limited(queue) ? "initialDelay=1ms&maximumAttempts=2&failurePolicy=skip"
                              : "initialDelay=50ms&maxDelay=200ms");
  }
  std::string sink(const std::string& queue) const override {
    return "outbox:" + queue + "?key=${header.key ?: null}";
  }

 private:
  std::filesystem::path folder_;
};

class OutboxOnThreads final : public Outbox {
 public:
  Features features() const override {
    return {.keeps = true,
            .again = true,
            .again_in_order = true,
            .retries = true,
            .gives_up = true,
            .spreads = true};
  }
  std::optional<std::string> missing() const override {
    if (std::getenv("DROM_TEST_POSTGRES")) return std::nullopt;
    return "DROM_TEST_POSTGRES is not set";
  }
  void prepare(Routes& routes, const std::string&) override {
    routes.bean("db", "drom.postgres",
                {{"url", std::getenv("DROM_TEST_POSTGRES")}, {"poolSize", "20"}});
  }
};

}  // namespace

void register_outbox(Connectors& all) {
  all.add<Outbox>("outbox");
  all.add<OutboxOnThreads>("outbox_threads");
}

}  // namespace drom::conformance
