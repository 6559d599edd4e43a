// Brokers have more types than Value: widths of numbers, UUIDs, symbols. A source notes the types of
// the properties that it has received, and a target writes a header in its noted type if the value
// fits. The notes are an engine header, so they follow the message into queues and tables. They
// hold no values. Any thread.
#pragma once

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>

#include "base/text.hpp"
#include "base/widened.hpp"
#include "drom/model/headers.hpp"

namespace drom {

// The name, the form and the words for the types are stored.
inline constexpr std::string_view kHeaderTypes = "drom.headerTypes";

class HeaderTypes {
 public:
  HeaderTypes() = default;
  explicit HeaderTypes(const Headers& headers) { read(headers); }

  // Adds the notes of `headers`: lines of a type, a space and a name.
  void read(const Headers& headers) {
    std::string_view text = headers.text(kHeaderTypes);
    while (!text.empty()) {
      const std::string_view line = take_field(text, '\n');
      if (const size_t space = line.find(' '); space != std::string_view::npos)
        note(line.substr(space + 1), line.substr(0, space));
    }
  }
  void write(Headers& headers) const {
    std::string text;
    for (const auto& [name, type] : types_) text.append(type).append(" ").append(name) += '\n';
    if (!text.empty()) headers.set(kHeaderTypes, std::move(text));
  }

  // An empty type needs no note.
  void note(std::string_view name, std::string_view type) {
    if (!type.empty() && !has_header_injection(name)) types_[std::string(name)] = type;
  }
  std::string_view of(std::string_view name) const {
    const auto found = types_.find(name);
    return found == types_.end() ? std::string_view() : found->second;
  }

 private:
  std::map<std::string, std::string, std::less<>> types_;
};

// nullopt if the value is no number, or would be rounded. A table returns a double as its digits.
inline std::optional<double> exact_double(const Value& value) {
  constexpr size_t kSafeDigits = 15;
  if (const double* const real = value.as_real()) return *real;
  const std::optional<double> near = value.is_number() ? value.to_double() : std::nullopt;
  if (!near) return near;
  const std::string digits = value.to_text();
  const bool is_short =
      digits.size() <= kSafeDigits && digits.find_first_of("eE") == std::string::npos;
  return is_short || Value(*near).to_text() == digits ? near : std::nullopt;
}

inline std::optional<float> exact_float(const Value& value) {
  const std::optional<double> wide = exact_double(value);
  if (!wide) return std::nullopt;
  if (!std::isfinite(*wide)) return static_cast<float>(*wide);
  constexpr double kLargest = std::numeric_limits<float>::max();
  const auto out = static_cast<float>(std::clamp(*wide, -kLargest, kLargest));
  return double{out} == *wide || widened(out) == *wide ? std::optional(out) : std::nullopt;
}

}  // namespace drom
