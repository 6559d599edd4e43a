// Output of `drom outbox`, as tables or JSON.
#pragma once

#include <vector>

#include "drom/base/time.hpp"
#include "outbox/operate/admin.hpp"
#include "outbox/operate/verify.hpp"

namespace drom::cli {

inline constexpr size_t kCellMax = 40;

// Columns as wide as their widest cell; the last one is not padded.
void print_table(const std::vector<std::vector<std::string>>& rows);
// Says on stderr that a list may be cut short.
void note_limit(size_t shown, int64_t limit);
std::string cell(const Object& row, const char* column, size_t width_max = kCellMax);
// To the two largest units: 3d4h, 12m5s, 40ms.
std::string rough(milliseconds age);

void print_status(const outbox::Status& status);
void print_rows(const std::vector<Object>& rows, WallTime now);
void print_findings(const std::vector<outbox::Finding>& findings);
void print_json(Value value);  // one line

Value to_value(const outbox::Status& status);
Value to_value(const outbox::Finding& finding);

}  // namespace drom::cli
