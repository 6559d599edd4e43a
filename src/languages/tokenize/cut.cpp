#include "languages/tokenize/cut.hpp"

#include <cctype>
#include <cstring>

#include "base/text.hpp"
#include "config/option_value.hpp"

namespace drom::tokenize {
namespace {

// The size of the text when there is no match. Unlike string_view::find, memmem takes linear time.
size_t locate(std::string_view text, std::string_view token, size_t from) {
  if (from >= text.size()) return text.size();
  const void* const found =
      memmem(text.data() + from, text.size() - from, token.data(), token.size());
  return found ? static_cast<size_t>(static_cast<const char*>(found) - text.data()) : text.size();
}

// The only text that a pattern matches, if it has no operators.
std::optional<std::string> literal_of(std::string_view pattern) {
  constexpr std::string_view kOperators = "\\.|?*+()[{^$";
  std::string out;
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] == '\\' && i + 1 < pattern.size()) {
      if (is_letter_or_digit(pattern[++i])) return std::nullopt;
    } else if (kOperators.contains(pattern[i])) {
      return std::nullopt;
    }
    out += pattern[i];
  }
  return out;
}

// True for a sequence of characters and classes with quantifiers, such as \s*[,;]\s*.
bool is_local(std::string_view pattern) {
  bool in_class = false;
  const auto among = [](char c, std::string_view set) { return set.contains(c); };
  for (size_t i = 0; i < pattern.size(); ++i) {
    const char c = pattern[i];
    if (c == '\\' && ++i < pattern.size()) {
      if (is_letter_or_digit(pattern[i]) && !among(pattern[i], "dfhnrRstwW")) return false;
    } else if (among(c, "[]")) {
      in_class = c == '[';
    } else if (!in_class && among(c, "(|.^$")) {
      return false;
    }
  }
  return true;
}

class AtSeparator final : public Cutter {
 public:
  AtSeparator(Separator separator, Grouping grouping)
      : Cutter(std::move(grouping)), separator_(std::move(separator)) {}

 private:
  Result<size_t> scan(const TextWindow& window) override {
    if (separator_.regex) return scan_matches(window);
    const std::string_view text = window.text;
    size_t at = 0;
    while (at < text.size()) {
      const size_t end = next_end(text, at);
      if (end == text.size() && !window.last) break;
      std::string_view part = text.substr(at, end - at);
      if (separator_.takes_return && end < text.size() && part.ends_with('\r'))
        part.remove_suffix(1);
      if (Result<void> added = found(part); !added) return added.error();
      at = end + separator_.text.size();
    }
    return std::min(at, text.size());
  }

  size_t next_end(std::string_view text, size_t at) const {
    if (!separator_.lone_return) return locate(text, separator_.text, at);
    while (at < text.size() && text[at] != '\n' && text[at] != '\r') ++at;
    return text.substr(at).starts_with("\r\n") ? at + 1 : at;
  }

  // The last match of a window can go on in the next one, so it stays unconsumed.
  Result<size_t> scan_matches(const TextWindow& window) {
    Result<std::vector<std::string>> pieces = separator_.regex->split(window.text, -1);
    if (pieces && !window.last && pieces->size() > 1)
      pieces = separator_.regex->split(window.text, std::ssize(*pieces) - 1);
    if (!pieces) return pieces.error();
    const size_t left = window.last ? 0 : pieces->back().size();
    if (!window.last || pieces->back().empty()) pieces->pop_back();
    for (const std::string& piece : *pieces)
      if (Result<void> added = found(piece); !added) return added.error();
    return window.text.size() - left;
  }

  Result<void> found(std::string_view part) {
    if (std::exchange(first_, false) && part.empty()) return {};
    return add(part);
  }

  Separator separator_;
  bool first_ = true;
};

class BetweenTokens final : public Cutter {
 public:
  BetweenTokens(Pair pair, Grouping grouping)
      : Cutter(std::move(grouping)), pair_(std::move(pair)) {}

 private:
  Result<size_t> scan(const TextWindow& window) override {
    const std::string_view text = window.text;
    size_t behind = 0;
    for (size_t at = 0; (at = locate(text, pair_.start, behind)) < text.size();) {
      const size_t inner = at + pair_.start.size();
      const size_t end = locate(text, pair_.end, inner);
      if (end == text.size() && !window.last) return at;
      if (end == text.size())
        return window.error(at,
                            in_quotes(pair_.start) + " is not closed by " + in_quotes(pair_.end),
                            "check whether the text is complete");
      behind = end + pair_.end.size();
      const std::string_view part =
          pair_.included ? text.substr(at, behind - at) : text.substr(inner, end - inner);
      if (Result<void> added = add(part); !added) return added.error();
    }
    // The window can end within a start token.
    return text.size() - std::min(text.size() - behind, pair_.start.size());
  }

  Pair pair_;
};

}  // namespace

Result<size_t> Cutter::cut(const TextWindow& window, List& out) {
  out_ = &out;
  bytes_ = group_.size();
  Result<size_t> used = scan(window);
  if (used && window.last && count_ > 0) out.emplace_back(std::exchange(group_, {}));
  return used;
}

Result<void> Cutter::check_size(size_t bytes) const {
  if (bytes <= grouping_.bytes_max) return {};
  return Error(ErrorKind::data,
               "the parts need more than " + std::to_string(grouping_.bytes_max) + " bytes",
               "raise maxResultSize of tokenize");
}

Result<void> Cutter::add(std::string_view part) {
  if (std::exchange(grouping_.skip_first, false)) return {};
  bytes_ += part.size() + (count_ == 0 ? sizeof(Value) : grouping_.joint.size());
  if (bytes_ > grouping_.bytes_max) return check_size(bytes_);
  if (grouping_.group == 1) {
    out_->emplace_back(part);
    return {};
  }
  if (count_ > 0) group_ += grouping_.joint;
  group_ += part;
  count_ = (count_ + 1) % grouping_.group;
  if (count_ == 0) out_->emplace_back(std::exchange(group_, {}));
  return {};
}

std::string with_controls(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    out += text[i];
    if (text[i] != '\\' || i + 1 == text.size()) continue;
    const size_t control = std::string_view("nrt").find(text[++i]);
    if (control == std::string_view::npos) {
      out += text[i];
    } else {
      out.back() = "\n\r\t"[control];
    }
  }
  return out;
}

Result<Separator> read_separator(std::string_view token, bool is_regex) {
  const std::string plain = with_controls(token);
  // Literals and line ends avoid the regex engine, which is slower.
  if (const auto literal = literal_of(plain))
    return Separator{.text = *literal, .takes_return = *literal == "\n" && !is_regex};
  if (plain == "\r?\n" || plain == "\r\n|\n" || plain == "\n|\r\n")
    return Separator{.text = "\n", .takes_return = true};
  for (const char* any : {"\r\n|\r|\n", "\r\n|\n|\r", "\r?\n|\r", "\r\n?|\n"})
    if (plain == any) return Separator{.text = "\n", .takes_return = true, .lone_return = true};
  const Result<expr::Regex> regex = expr::Regex::compile(token);
  if (!is_regex && (!regex || token.size() == 1)) return Separator{.text = plain};
  if (!regex) return regex.error();
  const Result<bool> empty = regex->matches_all("");
  const bool matches_nothing = empty && *empty;
  if (!is_regex && matches_nothing) return Separator{.text = plain};
  return Separator{.text = plain == "\\R" ? "\n" : plain,
                   .regex = *regex,
                   .needs_whole_text = matches_nothing || !is_local(token)};
}

std::unique_ptr<TextCutter> cut_at(Separator separator, Grouping grouping) {
  return std::make_unique<AtSeparator>(std::move(separator), std::move(grouping));
}

std::unique_ptr<TextCutter> cut_between(Pair pair, Grouping grouping) {
  return std::make_unique<BetweenTokens>(std::move(pair), std::move(grouping));
}

}  // namespace drom::tokenize
