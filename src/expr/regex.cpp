#include "expr/regex.hpp"

#include <optional>

#include "base/charset.hpp"
#include "base/utf8.hpp"
#include "expr/regex_search.hpp"
#include "expr/regex_syntax.hpp"
#include "expr/text_tools.hpp"

namespace drom::expr {

struct Regex::Impl {
  explicit Impl(pcre2_code* compiled) : code(compiled) {}
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;
  ~Impl() { pcre2_code_free(code); }
  pcre2_code* code;
};

namespace {

constexpr uint32_t kNestingMax = 200;

// The work limit of one search, so that a message cannot block the event loop: under 0.1 s for a
// short text, and in proportion to a long one.
size_t work_for(std::string_view text) { return 8'000'000 + 16 * text.size(); }

Result<void> check_characters(std::string_view text) {
  const size_t bad = find_invalid_utf8(text);
  if (bad == std::string_view::npos) return {};
  return error_in_line(text, bad, "the text is not UTF-8", kCharsetHint);
}

Error no_group(std::string_view name) {
  return Error(ErrorKind::data, "the regular expression has no group " + std::string(name),
               "write \\$ for the sign itself");
}

// Expands `with` for one match by Java's rules: $1 takes as many digits as form a valid group
// number, and a backslash escapes the next character.
Result<std::string> filled(std::string_view with, const RegexSearch& match, pcre2_code* code) {
  std::string out;
  for (size_t at = 0; at < with.size(); ++at) {
    if (with[at] == '\\' && at + 1 < with.size()) {
      out += with[++at];
    } else if (with[at] != '$') {
      out += with[at];
    } else if (with.substr(at).starts_with("${")) {
      const size_t end = std::min(with.find('}', at), with.size());
      const std::string name(with.substr(at + 2, end - at - 2));
      const int number = pcre2_substring_number_from_name(code, pcre_units(name));
      if (number < 0) return no_group("'" + name + "'");
      out += match.group(static_cast<uint32_t>(number));
      at = end;
    } else {
      const auto digit = [&](size_t i) {
        return i < with.size() && with[i] >= '0' && with[i] <= '9' ? with[i] - '0' : -1;
      };
      if (digit(at + 1) < 0) return no_group("behind '$'");
      auto number = static_cast<uint32_t>(digit(++at));
      if (number >= match.groups()) return no_group(std::to_string(number));
      while (digit(at + 1) >= 0 &&
             number * 10 + static_cast<uint32_t>(digit(at + 1)) < match.groups())
        number = number * 10 + static_cast<uint32_t>(digit(++at));
      out += match.group(number);
    }
  }
  return out;
}

}  // namespace

Result<Regex> Regex::compile(std::string_view pattern) {
  if (pattern.size() > kRegexPatternMax)
    return Error(ErrorKind::data, "the pattern of a regular expression is larger than " +
                                      std::to_string(kRegexPatternMax) + " bytes");
  Result<std::string> translated = to_pcre_syntax(pattern);
  if (!translated) return std::move(translated.error());
  pcre2_compile_context* const context = pcre2_compile_context_create(nullptr);
  pcre2_set_newline(context, PCRE2_NEWLINE_ANYCRLF);
  pcre2_set_parens_nest_limit(context, kNestingMax);
  int error = 0;
  size_t place = 0;
  const uint32_t options = PCRE2_UTF | PCRE2_AUTO_CALLOUT;
  pcre2_code* const code =
      pcre2_compile(pcre_units(*translated), translated->size(), options, &error, &place, context);
  pcre2_compile_context_free(context);
  if (code) return Regex(std::make_shared<const Impl>(code));
  PCRE2_UCHAR message[256] = {};
  pcre2_get_error_message(error, message, std::size(message));
  return Error(ErrorKind::data, "'" + std::string(pattern) + "' is no regular expression",
               reinterpret_cast<const char*>(message));
}

Result<bool> Regex::matches_all(std::string_view text) const {
  if (Result<void> fine = check_characters(text); !fine) return std::move(fine.error());
  return RegexSearch(impl_->code, text, work_for(text)).next(PCRE2_ANCHORED | PCRE2_ENDANCHORED);
}

Result<bool> Regex::found_in(std::string_view text) const {
  if (Result<void> fine = check_characters(text); !fine) return std::move(fine.error());
  return RegexSearch(impl_->code, text, work_for(text)).next();
}

Result<std::string> Regex::replace(std::string_view text, std::string_view with,
                                   bool only_first) const {
  if (Result<void> fine = check_characters(text); !fine) return std::move(fine.error());
  RegexSearch search(impl_->code, text, work_for(text));
  std::string out;
  size_t rest = 0;
  Result<bool> found = search.next();
  while (found && *found) {
    const Result<std::string> replaced = filled(with, search, impl_->code);
    if (!replaced) return replaced;
    out.append(text, rest, search.begin() - rest);
    out += *replaced;
    rest = search.end();
    if (Result<void> fits = check_growth(text.size(), out.size()); !fits) return fits.error();
    if (only_first) break;
    found = search.next();
  }
  if (!found) return std::move(found.error());
  out.append(text, rest);
  return out;
}

Result<std::vector<std::string>> Regex::split(std::string_view text, int64_t limit) const {
  if (Result<void> fine = check_characters(text); !fine) return std::move(fine.error());
  RegexSearch search(impl_->code, text, work_for(text));
  std::vector<std::string> out;
  size_t rest = 0;
  Result<bool> found = false;
  while (limit <= 0 || static_cast<int64_t>(out.size()) < limit - 1) {
    found = search.next();
    if (!found) return std::move(found.error());
    if (!*found) break;
    // An empty match at the beginning cuts nothing off.
    if (search.end() == 0) continue;
    out.emplace_back(text.substr(rest, search.begin() - rest));
    rest = search.end();
  }
  const bool cut = !out.empty();
  out.emplace_back(text.substr(rest));
  while (limit == 0 && cut && !out.empty() && out.back().empty()) out.pop_back();
  return out;
}

}  // namespace drom::expr
