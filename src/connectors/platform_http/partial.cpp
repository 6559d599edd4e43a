#include "connectors/platform_http/partial.hpp"

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "base/to_number.hpp"
#include "net/http/wire/http_text.hpp"

namespace drom::http {
namespace {

enum class Comparison : uint8_t { strong, weak };

// A parameter of the same name may hide a field of the request.
std::string_view field(const Headers& headers, std::string_view name, bool of_request) {
  for (const Headers::Entry& entry : headers)
    if ((entry.origin == HeaderOrigin::request) == of_request &&
        entry.origin != HeaderOrigin::parameter && iequals(entry.first, name))
      return entry.second.raw();
  return {};
}
std::string_view asked(const Headers& headers, std::string_view name) {
  return field(headers, name, true);
}
std::optional<WallTime> asked_date(const Headers& headers, std::string_view name) {
  return parse_http_date(asked(headers, name));
}

// "a", W/"b", or * for every one.
bool lists(std::string_view tags, std::string_view tag, Comparison comparison) {
  if (tags == "*") return true;
  const bool weak = tag.starts_with("W/");
  if (weak) tag.remove_prefix(2);
  if (tag.empty() || (weak && comparison == Comparison::strong)) return false;
  while (true) {
    const size_t begin = tags.find('"');
    const size_t end = begin == std::string_view::npos ? begin : tags.find('"', begin + 1);
    if (end == std::string_view::npos) return false;
    const bool is_weak = tags.substr(0, begin).ends_with("W/");
    if (tags.substr(begin, end + 1 - begin) == tag && (!is_weak || comparison == Comparison::weak))
      return true;
    tags.remove_prefix(end + 1);
  }
}

// nullopt if not a number. Saturates on overflow.
std::optional<uint64_t> position(std::string_view digits) {
  if (digits.empty() || digits.find_first_not_of("0123456789") != std::string_view::npos)
    return std::nullopt;
  uint64_t out = 0;
  return to_number(digits, out) ? out : std::numeric_limits<uint64_t>::max();
}

// "bytes=0-499", "bytes=500-", "bytes=-500". Anything but a single range is ignored.
Partial in_range(std::string_view range, uint64_t size) {
  constexpr std::string_view kUnit = "bytes=";
  const size_t dash = range.find('-');
  if (size == 0 || dash == std::string_view::npos || !iequals(range.substr(0, kUnit.size()), kUnit))
    return {};
  const std::string_view from = range.substr(kUnit.size(), dash - kUnit.size());
  const std::string_view to = range.substr(dash + 1);
  const std::optional<uint64_t> first = position(from);
  const std::optional<uint64_t> last = position(to);
  if ((!first && !from.empty()) || (!last && !to.empty()) || (!first && !last)) return {};
  if (!first) return *last == 0 ? Partial{416} : Partial{206, size - std::min(*last, size), size};
  if (last && *last < *first) return {};
  if (*first >= size) return {416};
  return {206, *first, last ? std::min(*last, size - 1) + 1 : size};
}

}  // namespace

void describe_file(Headers& headers, uint64_t size, WallTime modified) {
  const std::string tag =
      std::to_string(modified.time_since_epoch().count()) + "-" + std::to_string(size);
  if (field(headers, "ETag", false).empty()) headers.set("ETag", Value('"' + tag + '"'));
  if (field(headers, "Last-Modified", false).empty())
    headers.set("Last-Modified", Value(http_date(modified)));
}

Partial partial_answer(const Headers& headers, uint64_t size) {
  const std::string_view method = asked(headers, "CamelHttpMethod");
  if (method != "GET" && method != "HEAD") return {};
  const std::string_view tag = field(headers, "ETag", false);
  const std::optional<WallTime> modified = parse_http_date(field(headers, "Last-Modified", false));

  const std::string_view match = asked(headers, "If-Match");
  const std::optional<WallTime> unmodified = asked_date(headers, "If-Unmodified-Since");
  if (!match.empty() ? !lists(match, tag, Comparison::strong)
                     : unmodified && modified && *modified > *unmodified)
    return {412};

  const std::string_view none_match = asked(headers, "If-None-Match");
  const std::optional<WallTime> since = asked_date(headers, "If-Modified-Since");
  if (!none_match.empty() ? lists(none_match, tag, Comparison::weak)
                          : since && modified && *modified <= *since)
    return {304};

  const std::string_view same = asked(headers, "If-Range");
  const std::optional<WallTime> date = parse_http_date(same);
  const bool is_same =
      same.empty() || (date ? date == modified : lists(same, tag, Comparison::strong));
  return method == "GET" && is_same ? in_range(asked(headers, "Range"), size) : Partial{};
}

}  // namespace drom::http
