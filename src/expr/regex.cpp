#include "expr/regex.hpp"

// lint: allow(macro) the library has three widths of characters and wants one named
#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include <optional>

#include "base/utf8.hpp"
#include "expr/regex_syntax.hpp"

namespace drom::expr {

struct Regex::Impl {
  explicit Impl(pcre2_code* compiled) : code(compiled) {}
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;
  ~Impl() { pcre2_code_free(code); }
  pcre2_code* code;
};

namespace {

// The work limit of one search (under 0.1 s), so that a message cannot block the event loop.
// Reading a character costs 1 and a pattern item costs kWorkOfItem.
constexpr size_t kWorkMax = 8'000'000;
constexpr size_t kWorkOfItem = 4;
constexpr uint32_t kMemoryMaxKilobytes = 64 * 1024;
constexpr uint32_t kNestingMax = 200;

PCRE2_SPTR units(std::string_view text) {
  return reinterpret_cast<PCRE2_SPTR>(text.empty() ? "" : text.data());
}

Error part_too_large(std::string_view what, size_t limit) {
  return Error(ErrorKind::data, std::string(what) + " of a regular expression is larger than " +
                                    std::to_string(limit) + " bytes");
}

// Work done by one search. PCRE2 calls back before each pattern item; the distance moved since the
// last callback is what the previous item read. PCRE2's own limit restarts at each start position,
// so it would not stop x*y over a million x.
struct Work {
  size_t done = 0;
  size_t last = 0;
  size_t allowed = kWorkMax;  // grows with each match, to allow many small ones
  static int count(pcre2_callout_block* at, void* data) {
    auto* const work = static_cast<Work*>(data);
    const size_t now = at->current_position;
    work->done += kWorkOfItem + (now > work->last ? now - work->last : work->last - now);
    work->last = now;
    return work->done > work->allowed ? PCRE2_ERROR_MATCHLIMIT : 0;
  }
};

// Iterates over the matches in a text, like Java's Matcher.
class Search {
 public:
  Search(pcre2_code* code, std::string_view text)
      : code_(code),
        text_(text),
        match_(pcre2_match_data_create_from_pattern(code, nullptr)),
        context_(pcre2_match_context_create(nullptr)) {
    pcre2_set_callout(context_, Work::count, &work_);
    pcre2_set_heap_limit(context_, kMemoryMaxKilobytes);
  }
  Search(const Search&) = delete;
  Search& operator=(const Search&) = delete;
  ~Search() {
    pcre2_match_context_free(context_);
    pcre2_match_data_free(match_);
  }

  // The next match; after an empty one the search continues one character later.
  Result<bool> next(uint32_t options = 0) {
    if (from_ > text_.size()) return false;
    const int found = pcre2_match(code_, units(text_), text_.size(), from_,
                                  options | PCRE2_NO_UTF_CHECK, match_, context_);
    if (found == PCRE2_ERROR_NOMATCH) return false;
    if (found < 0)
      return Error(ErrorKind::data, "the regular expression needs too many steps for this text",
                   "avoid nested repetition such as (a+)+");
    from_ = end();
    if (begin() == end()) skip_character();
    work_.allowed = kWorkMax + 4 * kWorkOfItem * from_;
    return true;
  }
  size_t begin() const { return pcre2_get_ovector_pointer(match_)[0]; }
  // \K can move the start past the end.
  size_t end() const { return std::max(begin(), pcre2_get_ovector_pointer(match_)[1]); }
  uint32_t groups() const { return pcre2_get_ovector_count(match_); }
  std::string_view group(uint32_t number) const {
    const size_t* const place = pcre2_get_ovector_pointer(match_) + 2 * size_t{number};
    if (place[0] == PCRE2_UNSET || place[1] < place[0]) return {};
    return text_.substr(place[0], place[1] - place[0]);
  }

 private:
  // CR LF is a single position for `$`.
  void skip_character() {
    const bool line_end = text_.substr(from_).starts_with("\r\n");
    from_ += line_end ? 2 : 1;
    while (from_ < text_.size() && is_utf8_tail(text_[from_])) ++from_;
  }

  pcre2_code* code_;
  std::string_view text_;
  pcre2_match_data* match_;
  pcre2_match_context* context_;
  Work work_;
  size_t from_ = 0;
};

// The text as valid UTF-8; `buffer` holds it when bytes had to be replaced.
Result<std::string_view> characters(std::string_view text, std::string& buffer) {
  if (text.size() > kRegexTextMax) return part_too_large("the text", kRegexTextMax);
  size_t bad = find_invalid_utf8(text);
  if (bad == std::string_view::npos) return text;
  while (bad != std::string_view::npos) {
    buffer += text.substr(0, bad);
    append_utf8(buffer, 0xFFFD);
    text.remove_prefix(bad + 1);
    bad = find_invalid_utf8(text);
  }
  buffer += text;
  return std::string_view(buffer);
}

Error no_group(std::string_view name) {
  return Error(ErrorKind::data, "the regular expression has no group " + std::string(name),
               "write \\$ for the sign itself");
}

// Expands `with` for one match by Java's rules: $1 takes as many digits as form a valid group
// number, and a backslash escapes the next character.
Result<std::string> filled(std::string_view with, const Search& match, pcre2_code* code) {
  std::string out;
  for (size_t at = 0; at < with.size(); ++at) {
    if (with[at] == '\\' && at + 1 < with.size()) {
      out += with[++at];
    } else if (with[at] != '$') {
      out += with[at];
    } else if (with.substr(at).starts_with("${")) {
      const size_t end = std::min(with.find('}', at), with.size());
      const std::string name(with.substr(at + 2, end - at - 2));
      const int number = pcre2_substring_number_from_name(code, units(name));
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
  if (pattern.size() > kRegexPatternMax) return part_too_large("the pattern", kRegexPatternMax);
  Result<std::string> translated = to_pcre_syntax(pattern);
  if (!translated) return std::move(translated.error());
  pcre2_compile_context* const context = pcre2_compile_context_create(nullptr);
  pcre2_set_newline(context, PCRE2_NEWLINE_ANYCRLF);
  pcre2_set_parens_nest_limit(context, kNestingMax);
  int error = 0;
  size_t place = 0;
  const uint32_t options = PCRE2_UTF | PCRE2_AUTO_CALLOUT;
  pcre2_code* const code =
      pcre2_compile(units(*translated), translated->size(), options, &error, &place, context);
  pcre2_compile_context_free(context);
  if (code) return Regex(std::make_shared<const Impl>(code));
  PCRE2_UCHAR message[256] = {};
  pcre2_get_error_message(error, message, std::size(message));
  return Error(ErrorKind::data, "'" + std::string(pattern) + "' is no regular expression",
               reinterpret_cast<const char*>(message));
}

Result<bool> Regex::matches_all(std::string_view text) const {
  std::string buffer;
  const Result<std::string_view> clean = characters(text, buffer);
  if (!clean) return clean.error();
  return Search(impl_->code, *clean).next(PCRE2_ANCHORED | PCRE2_ENDANCHORED);
}

Result<bool> Regex::found_in(std::string_view text) const {
  std::string buffer;
  const Result<std::string_view> clean = characters(text, buffer);
  if (!clean) return clean.error();
  return Search(impl_->code, *clean).next();
}

Result<std::string> Regex::replace(std::string_view text, std::string_view with,
                                   bool only_first) const {
  std::string buffer;
  const Result<std::string_view> clean = characters(text, buffer);
  if (!clean) return clean.error();
  Search search(impl_->code, *clean);
  std::string out;
  size_t rest = 0;
  Result<bool> found = search.next();
  while (found && *found) {
    const Result<std::string> replaced = filled(with, search, impl_->code);
    if (!replaced) return replaced;
    out.append(*clean, rest, search.begin() - rest);
    out += *replaced;
    rest = search.end();
    if (out.size() > kRegexTextMax) return part_too_large("the result", kRegexTextMax);
    if (only_first) break;
    found = search.next();
  }
  if (!found) return std::move(found.error());
  out.append(*clean, rest);
  return out;
}

Result<std::vector<std::string>> Regex::split(std::string_view text, int64_t limit) const {
  std::string buffer;
  const Result<std::string_view> clean = characters(text, buffer);
  if (!clean) return clean.error();
  Search search(impl_->code, *clean);
  std::vector<std::string> out;
  size_t rest = 0;
  Result<bool> found = false;
  while (limit <= 0 || static_cast<int64_t>(out.size()) < limit - 1) {
    found = search.next();
    if (!found) return std::move(found.error());
    if (!*found) break;
    // An empty match at the beginning cuts nothing off.
    if (search.end() == 0) continue;
    out.emplace_back(clean->substr(rest, search.begin() - rest));
    rest = search.end();
  }
  const bool cut = !out.empty();
  out.emplace_back(clean->substr(rest));
  while (limit == 0 && cut && !out.empty() && out.back().empty()) out.pop_back();
  return out;
}

}  // namespace drom::expr
