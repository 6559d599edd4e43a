#include "app/cli/outbox_print.hpp"

#include <algorithm>
#include <array>
#include <cstdio>

#include "base/utf8.hpp"
#include "drom/base/json.hpp"
#include "observe/stderr_log.hpp"

namespace drom::cli {
namespace {

using Row = std::vector<std::string>;

}  // namespace

void print_table(const std::vector<Row>& rows) {
  std::vector<size_t> widths;
  for (const Row& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (size_t i = 0; i < row.size(); ++i)
      widths[i] = std::max(widths[i], count_characters(row[i]));
  }
  for (const Row& row : rows) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) {
      line += row[i];
      if (i + 1 < row.size()) line.append(widths[i] - count_characters(row[i]) + 2, ' ');
    }
    while (line.ends_with(' ')) line.pop_back();
    std::printf("%s\n", line.c_str());
  }
}

std::string rough(milliseconds age) {
  constexpr std::array<int64_t, 4> kUnits = {86'400'000, 3'600'000, 60'000, 1000};
  for (size_t i = 0; i < kUnits.size(); ++i)
    if (age.count() >= kUnits[i]) {
      const int64_t small = kUnits[std::min(i + 1, kUnits.size() - 1)];
      return to_string(milliseconds(age.count() / small * small));
    }
  return to_string(age);
}

namespace {

const char* label(outbox::Finding::Level level) {
  switch (level) {
    case outbox::Finding::Level::ok: return "ok";
    case outbox::Finding::Level::warning: return "warning";
    case outbox::Finding::Level::error: return "error";
  }
  return "";
}

}  // namespace

void print_findings(const std::vector<outbox::Finding>& findings) {
  std::vector<Row> table;
  for (const outbox::Finding& finding : findings) {
    table.push_back({label(finding.level), finding.check, escape_controls(finding.what)});
    if (!finding.advice.empty()) table.push_back({"", "", "-> " + finding.advice});
  }
  print_table(table);
}

void print_json(Value value) { std::printf("%s\n", escape_json_controls(to_json(value)).c_str()); }

Value to_value(const outbox::Finding& finding) {
  Object out;
  out.append("level", label(finding.level));
  out.append("check", finding.check);
  out.append("what", finding.what);
  out.append("advice", finding.advice.empty() ? Value() : Value(finding.advice));
  return out;
}

}  // namespace drom::cli
