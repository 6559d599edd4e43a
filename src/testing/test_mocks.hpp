// The mocks that one test names: it puts them in the place of endpoints, and finds those that check
// nothing. It is bound in the registry of the test's engine. Event loop thread only.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "drom/connectors/mock.hpp"
#include "spi/test_doubles.hpp"
#include "testing/computed_targets.hpp"
#include "testing/test_file.hpp"

namespace drom::text_test {

class TestMocks final : public TestDoubles {
 public:
  // Before the build. `names` are keys that name a mock: although they look like a URI.
  TestMocks(TestFile& file, const YamlNode& test, BuildContext& context,
            const std::set<std::string>& names);

  std::unique_ptr<Endpoint> replace(std::unique_ptr<Endpoint> real, const ComponentInfo& component,
                                    const Config& config, BuildContext& context) override;
  std::string path(const std::string& written) override {
    return outside ? outside->path(written) : written;
  }
  bool confines() const override { return outside && outside->confines(); }
  std::optional<Result<std::string>> server(const std::string& data_source,
                                            std::string_view kind) override {
    return outside ? outside->server(data_source, kind) : std::nullopt;
  }

  // After the build: the keys such as `direct:a` for which a route has `mock:direct:a`.
  std::set<std::string> names_like_uris() const;
  // After the build: why the test must not start, because it would contact a real endpoint.
  std::vector<std::string> dangers() const;

  // Sets the expectations of `expect.mocks`.
  void expect(TestFile& file);
  // Those that do not hold yet, and each failNext that has not struck.
  std::vector<std::string> unmet() const;
  // After the test. A mock that nothing can reach is a problem; a doubt is a note.
  void judge(std::vector<std::string>& problems, std::vector<std::string>& notes) const;

  TestDoubles* outside = nullptr;  // replaces what no mock does

 private:
  struct Entry {
    std::string key;     // as written
    MockScript script;   // its name is a comparable URI
    Mock* mock;          // of the registry
    bool by_uri;         // it replaces endpoints
    bool scripted;       // it is from `mocks`
    bool found = false;  // an endpoint has matched
  };
  enum class Reach : uint8_t { none, computed, named };

  Entry read(const YamlEntry& written, MockScript script, const std::set<std::string>& names);
  Reach reach_of(const Entry& entry, const ComputedTargets& computed) const;
  std::string unreachable(const Entry& entry, const ComputedTargets& computed) const;
  std::string hint_for(const Entry& entry, const ComputedTargets& computed) const;

  const TestFile& file_;
  const YamlNode& test_;
  BuildContext& context_;
  std::vector<Entry> entries_;
  std::set<std::string> endpoints_;                   // comparable URIs; also those of `send.to`
  std::set<std::string> replaced_;                    // by Endpoint::uri()
  std::set<const ComponentInfo*> with_transactions_;  // of mocked targets
};

}  // namespace drom::text_test
