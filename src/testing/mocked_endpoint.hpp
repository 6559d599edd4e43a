// An endpoint that a test has mocked by its URI. Sends go to mocks, a route that starts with it gets
// no messages, and `poll` gets the reply. The real endpoint is never opened. Event loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "drom/connectors/mock.hpp"
#include "testing/test_file.hpp"

namespace drom::text_test {

struct Mocking {
  MockScript script;
  std::vector<Mock*> mocks;  // all record the messages; the first decides on failures
  // Called if the real target would take part in transactions of its broker.
  std::function<void()> on_transactions;
};

std::unique_ptr<Endpoint> mocked_endpoint(std::unique_ptr<Endpoint> real, Mocking mocking,
                                          const ComponentInfo& component, const Config& config,
                                          BuildContext& context);

}  // namespace drom::text_test
