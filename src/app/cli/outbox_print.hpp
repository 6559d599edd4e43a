// Tables and JSON on standard output, and the findings of `drom outbox verify`.
#pragma once

#include <vector>

#include "drom/base/time.hpp"
#include "outbox/operate/verify.hpp"

namespace drom::cli {

// Columns as wide as their widest cell; the last one is not padded.
void print_table(const std::vector<std::vector<std::string>>& rows);
// To the two largest units: 3d4h, 12m5s, 40ms.
std::string rough(milliseconds age);

void print_findings(const std::vector<outbox::Finding>& findings);
void print_json(Value value);  // one line

Value to_value(const outbox::Finding& finding);

}  // namespace drom::cli
