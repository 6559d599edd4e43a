// What a test expects of its databases: `expect.sql`, `expect.outbox` and `expect.sagas`, and the
// step `sql` that prepares them. All but the check of the keys runs the event loop, on its thread.
#pragma once

#include <string>
#include <vector>

#include "testing/test_file.hpp"

namespace drom {
class Engine;
}

namespace drom::text_test {

// Whether `expected` says something of a database. False also after a problem was reported.
bool expects_stored_state(TestFile& file, const YamlNode& expected);
// One sentence for each expectation that does not hold at this moment.
std::vector<std::string> unmet_stored_state(Engine& engine, const YamlNode& expected);

// For a step `sql`: a source such as `outbox:` creates its tables when it opens.
void await_sources(Engine& engine);
Result<void> run_sql_step(Engine& engine, const YamlNode& step);

}  // namespace drom::text_test
