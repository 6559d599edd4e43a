#include "conformance/connectors/connector.hpp"
#include "drom/rt/random.hpp"

#include <cstdlib>

namespace drom::conformance {
namespace {

class Sftp final : public Connector {
 public:
  std::string name() const override { return "sftp"; }
  Features features() const override {
    return {.carries = false, .retries = true, .gives_up = true};
  }
  std::optional<std::string> missing() const override {
    if (std::getenv("DROM_TEST_SFTP")) return std::nullopt;
    return "DROM_TEST_SFTP is not set";
  }
  std::string source(const std::string& queue) const override {
    return polled(queue) + "&retryDelay=1&moveFailed=failed";
  }
  std::string sink(const std::string& queue) const override {
    return folder(queue) + "&fileName=${body}&forceWrites=false";
  }
  std::string given_up(const std::string& queue) const override {
    return polled(queue + "/failed");
  }

 private:
  std::string folder(const std::string& name) const {
    const std::string keys = std::getenv("DROM_TEST_SFTP_KEYS");
    return std::string("sftp:partner@") + std::getenv("DROM_TEST_SFTP") + "/" + run_ + "/" + name +
           "?privateKeyFile=" + keys + "/user&knownHostsFile=" + keys + "/known_hosts";
  }
  std::string polled(const std::string& name) const {
    return folder(name) + "&initialDelay=0&delay=5&delete=true";
  }

  std::string run_ = Rng(entropy_seed()).uuid();
};

}  // namespace

void register_sftp(Connectors& all) { all.add<Sftp>("sftp"); }

}  // namespace drom::conformance
