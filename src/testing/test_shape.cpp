#include "testing/test_shape.hpp"

#include <optional>

#include "drom/base/json.hpp"

namespace drom {
namespace {

enum class Holds : uint8_t { one, list, by_name };

struct TestKey {
  TestPart of;
  const char* name;
  const char* doc;
  std::optional<TestPart> inner = {};
  Holds holds = Holds::one;
};

constexpr const char* kOfDataSource = "The data source, if there are several.";
constexpr const char* kOfAcceptances = "Findings of `drom prove` that are accepted.";

constexpr TestKey kTestKeys[] = {
    {TestPart::file, "routes", "Route files, relative to the test."},
    {TestPart::file, "inline", "The text of further routes."},
    {TestPart::file, "properties", "Values for {{name}}, in place of application.properties."},
    {TestPart::file, "stub", "Schemes to replace with stubs."},
    {TestPart::file, "failOnWarning",
     "With true, a test fails if it meets a guess that it does not expect."},
    {TestPart::file, "accept", kOfAcceptances, TestPart::acceptance, Holds::list},
    {TestPart::file, "tests", "Each test gets a new engine.", TestPart::test, Holds::list},
    {TestPart::test, "name", "What the test shows."},
    {TestPart::test, "mocks", "How mocks behave, by their name or URI.", TestPart::mock,
     Holds::by_name},
    {TestPart::test, "failOnce", "With outbox.sent, each relay sends its first event twice."},
    {TestPart::test, "do", "The steps of the test.", TestPart::step, Holds::list},
    {TestPart::test, "expect", "What must hold at the end.", TestPart::outcome},
    {TestPart::test, "accept", kOfAcceptances, TestPart::acceptance, Holds::list},
    {TestPart::acceptance, "fault", "lost, doubled, invented, reordered or stuck."},
    {TestPart::acceptance, "at", "The step of the finding."},
    {TestPart::acceptance, "because", "Why it does no harm."},
    {TestPart::mock, "failNext", "So many calls fail."},
    {TestPart::mock, "error", "The kind of their error, or an HTTP status."},
    {TestPart::mock, "reply", "The body of the answer."},
    {TestPart::mock, "headers", "The headers of the answer."},
    {TestPart::mock, "status", "The HTTP status of the answer."},
    {TestPart::step, "send", "Sends a message.", TestPart::send},
    {TestPart::step, "advance", "Advances the clock by a duration."},
    {TestPart::step, "sql", "Runs statements."},
    {TestPart::step, "dataSource", kOfDataSource},
    {TestPart::step, "expect", "The result of the send.", TestPart::answer},
    {TestPart::send, "to", "An endpoint."},
    {TestPart::send, "route", "The id of a route, whose source is bypassed."},
    {TestPart::send, "body", "A text, or a document."},
    {TestPart::send, "headers", "By name."},
    {TestPart::send, "key", "The key of the message."},
    {TestPart::send, "pattern", "InOnly or InOut."},
    {TestPart::answer, "body", "The whole body, compared as data."},
    {TestPart::answer, "headers", "Only those that are named are compared."},
    {TestPart::answer, "error", "A kind or name of an error, as in onException."},
    {TestPart::answer, "message", "A part of the error's text."},
    {TestPart::answer, "warning",
     "The code of a guess that the send gets a warning for, or a part of its text."},
    {TestPart::outcome, "mocks", "What each mock has received."},
    {TestPart::outcome, "routes", "The counters of each route."},
    {TestPart::outcome, "log", "Texts that must appear in the log."},
    {TestPart::outcome, "sql", "Queries and their rows.", TestPart::query, Holds::list},
    {TestPart::outcome, "outbox", "The events of each outbox.", TestPart::outbox, Holds::by_name},
    {TestPart::outcome, "sagas", "The state of each saga, by NAME/KEY."},
    {TestPart::query, "query", "A SELECT."},
    {TestPart::query, "dataSource", kOfDataSource},
    {TestPart::query, "rows", "Only the columns that are named are compared."},
    {TestPart::query, "count", "The number of rows."},
    {TestPart::outbox, "count", "The number of events."},
    {TestPart::outbox, "events", "In the order of their rows.", TestPart::event, Holds::list},
    {TestPart::outbox, "dataSource", kOfDataSource},
    {TestPart::event, "type", "The type of the event."},
    {TestPart::event, "key", "The key of the event."},
    {TestPart::event, "body", "The whole body, compared as data."},
    {TestPart::event, "headers", "Only those that are named are compared."},
    {TestPart::event, "state", "What has become of it, such as sent."},
};

// NOLINTNEXTLINE(misc-no-recursion): as deep as the parts are nested
Object schema_of(TestPart part) {
  Object keys;
  for (const TestKey& key : kTestKeys) {
    if (key.of != part) continue;
    Object one;
    if (key.inner && key.holds == Holds::one)
      one = schema_of(*key.inner);
    else if (key.inner)
      one.set(key.holds == Holds::list ? "items" : "additionalProperties", schema_of(*key.inner));
    one.set("description", key.doc);
    keys.set(key.name, std::move(one));
  }
  Object out;
  out.set("type", "object");
  out.set("properties", std::move(keys));
  out.set("additionalProperties", false);
  return out;
}

}  // namespace

std::vector<std::string> keys_of(TestPart part) {
  std::vector<std::string> out;
  for (const TestKey& key : kTestKeys)
    if (key.of == part) out.emplace_back(key.name);
  return out;
}

std::string test_file_schema() {
  Object out = schema_of(TestPart::file);
  out.set("required", List{Value("tests")});
  out.set("title", "Dromedary test file");
  out.set("$schema", "https://json-schema.org/draft/2020-12/schema");
  return to_json_pretty(Value(std::move(out))) + "\n";
}

}  // namespace drom
