#include "testing/junit.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>

#include "base/controls.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"

namespace drom {
namespace {

// XML 1.0 has no way to write most control characters, U+FFFE or U+FFFF.
std::string junit_text(std::string_view raw) {
  constexpr std::string_view kReplacement = "\xEF\xBF\xBD";
  std::string out;
  for (const char c : valid_utf8(raw))
    out += c >= 0 && c < ' ' && c != '\n' && c != '\t' && c != '\r' ? kReplacement
                                                                    : std::string_view(&c, 1);
  out = replace_all(replace_all(out, "\xEF\xBF\xBE", kReplacement), "\xEF\xBF\xBF", kReplacement);
  return escape_markup(out);
}

std::string junit_attribute(std::string_view name, std::string_view value) {
  return " " + std::string(name) + "=\"" + junit_text(value) + '"';
}

// Not printf, whose decimal point depends on the locale.
std::string junit_time(double seconds) {
  const int64_t ms = std::llround(std::max(seconds, 0.0) * 1000);
  return junit_attribute(
      "time", std::to_string(ms / 1000) + "." + std::to_string(1000 + (ms % 1000)).substr(1));
}

// `file`: only its cases; null: all.
std::string junit_totals(const std::vector<JunitCase>& cases, const std::string* file) {
  size_t tests = 0, failures = 0, errors = 0;
  double seconds = 0;
  for (const JunitCase& one : cases) {
    if (file && one.file != *file) continue;
    ++tests;
    seconds += one.seconds;
    if (!one.error.empty()) ++errors;
    if (one.error.empty() && !one.failures.empty()) ++failures;
  }
  return junit_attribute("tests", std::to_string(tests)) +
         junit_attribute("failures", std::to_string(failures)) +
         junit_attribute("errors", std::to_string(errors)) + junit_time(seconds);
}

std::string junit_problem(const std::string& element, std::string_view text) {
  return "      <" + element + junit_attribute("message", text.substr(0, text.find('\n'))) + ">" +
         junit_text(text) + "</" + element + ">\n";
}

std::string junit_case(const JunitCase& one) {
  std::string inside;
  if (!one.error.empty()) inside += junit_problem("error", one.error);
  for (const std::string& failure : one.failures) inside += junit_problem("failure", failure);
  if (!one.output.empty())
    inside += "      <system-out>" + junit_text(one.output) + "</system-out>\n";
  return "    <testcase" + junit_attribute("name", one.name) +
         junit_attribute("classname", one.file) + junit_attribute("file", one.file) +
         junit_time(one.seconds) + (inside.empty() ? "/>\n" : ">\n" + inside + "    </testcase>\n");
}

}  // namespace

double real_seconds() {
  // lint: allow(clock) a report gives the real duration of a test, whose own clock is virtual
  return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

std::string junit_xml(const std::vector<JunitCase>& cases) {
  std::vector<std::string> files;
  for (const JunitCase& one : cases)
    if (std::ranges::count(files, one.file) == 0) files.push_back(one.file);
  std::string out = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
  out += "<testsuites" + junit_totals(cases, nullptr) + ">\n";
  for (const std::string& file : files) {
    out += "  <testsuite" + junit_attribute("name", file) + junit_totals(cases, &file) + ">\n";
    for (const JunitCase& one : cases)
      if (one.file == file) out += junit_case(one);
    out += "  </testsuite>\n";
  }
  return out + "</testsuites>\n";
}

}  // namespace drom
