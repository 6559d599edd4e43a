#include "observe/exposition.hpp"

#include <charconv>
#include <cmath>
#include <limits>

#include "base/utf8.hpp"

namespace drom {
namespace {

// The format requires escaping backslash and line feed everywhere, and quotes in labels.
void append_escaped(std::string& out, std::string_view text, bool in_quotes) {
  // Prometheus drops a whole page for one byte that is no UTF-8.
  if (find_invalid_utf8(text) != std::string::npos)
    return append_escaped(out, valid_utf8(text), in_quotes);
  for (const char c : text) {
    if (c == '\n') {
      out += "\\n";
      continue;
    }
    if (c == '\\' || (in_quotes && c == '"')) out += '\\';
    out += c;
  }
}

void append_value(std::string& out, double value) {
  if (!std::isfinite(value)) {
    out += std::isnan(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
    return;
  }
  constexpr double kExact = 9007199254740992.0;  // beyond it not every integer is a double
  char text[32];
  const bool whole = std::abs(value) <= kExact && std::trunc(value) == value;
  const std::to_chars_result end =
      whole ? std::to_chars(text, text + sizeof text, static_cast<long long>(value))
            : std::to_chars(text, text + sizeof text, value);
  out.append(text, end.ptr);
}

}  // namespace

void Exposition::begin(std::string_view name, std::string_view help, std::string_view type) {
  name_ = name;
  out_.append("# HELP ").append(name).append(" ");
  append_escaped(out_, help, false);
  out_.append("\n# TYPE ").append(name).append(" ").append(type).append("\n");
}

void Exposition::family(std::string_view name, std::string_view help) {
  begin(name, help, name.ends_with("_total") ? "counter" : "gauge");
}

void Exposition::histograms(std::string_view name, std::string_view help) {
  begin(name, help, "histogram");
}

void Exposition::sample(const Labels& labels, double value) { line("", labels, value); }

// Buckets of the format are cumulative.
void Exposition::histogram(const Labels& labels, const Durations& durations) {
  uint64_t count = 0;
  for (size_t i = 0; i < durations.counts().size(); ++i) {
    count += durations.counts()[i];
    std::string bound;
    append_value(bound, i < Durations::kBounds.size()
                            ? static_cast<double>(Durations::kBounds[i].count()) / 1000
                            : std::numeric_limits<double>::infinity());
    Labels all = labels;
    all.emplace_back("le", bound);
    line("_bucket", all, static_cast<double>(count));
  }
  line("_sum", labels, durations.seconds());
  line("_count", labels, static_cast<double>(count));
}

void Exposition::line(std::string_view suffix, const Labels& labels, double value) {
  out_.append(name_).append(suffix);
  char before = '{';
  for (const auto& [label, text] : labels) {
    (out_ += before).append(label).append("=\"");
    append_escaped(out_, text, true);
    out_ += '"';
    before = ',';
  }
  if (!labels.empty()) out_ += '}';
  out_ += ' ';
  append_value(out_, value);
  out_ += '\n';
}

}  // namespace drom
