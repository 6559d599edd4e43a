#include "languages/tokenize/cut.hpp"

#include <cctype>
#include <cstring>

#include "config/option_value.hpp"
#include "model/body_text.hpp"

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
      if (std::isalnum(static_cast<unsigned char>(pattern[++i]))) return std::nullopt;
    } else if (kOperators.find(pattern[i]) != std::string_view::npos) {
      return std::nullopt;
    }
    out += pattern[i];
  }
  return out;
}

Result<void> cut_at_matches(std::string_view text, const expr::Regex& regex, Parts& parts) {
  const Result<std::vector<std::string>> pieces = regex.split(text, -1);
  if (!pieces) return pieces.error();
  for (const std::string& piece : *pieces) {
    if (piece.empty() && (&piece == &pieces->front() || &piece == &pieces->back())) continue;
    if (Result<void> added = parts.add(piece); !added) return added;
  }
  return {};
}

}  // namespace

Result<void> Parts::add(std::string_view part) {
  if (std::exchange(options_.skip_first, false)) return {};
  const bool starts_group = count_++ % options_.group == 0;
  bytes_ += part.size() + (starts_group ? sizeof(Value) : options_.joint.size());
  if (bytes_ > options_.bytes_max)
    return Error(ErrorKind::data,
                 "the parts need more than " + std::to_string(options_.bytes_max) + " bytes",
                 "raise maxResultSize of tokenize");
  if (starts_group) {
    groups_.emplace_back(part);
  } else {
    groups_.back().text().append(options_.joint).append(part);
  }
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
  // Literals and line ends avoid the regex engine, which limits the size of the text.
  if (const auto literal = literal_of(plain)) return Separator{.text = *literal};
  if (plain == "\r?\n" || plain == "\r\n|\n" || plain == "\n|\r\n")
    return Separator{.text = "\n", .takes_return = true};
  const Result<expr::Regex> regex = expr::Regex::compile(token);
  if (!is_regex) {
    if (!regex || token.size() == 1) return Separator{.text = plain};
    const Result<bool> matches_nothing = regex->matches_all("");
    if (matches_nothing && *matches_nothing) return Separator{.text = plain};
  }
  if (!regex) return regex.error();
  return Separator{.text = plain, .regex = *regex};
}

Result<void> cut_at(std::string_view text, const Separator& separator, Parts& parts) {
  if (separator.regex) return cut_at_matches(text, *separator.regex, parts);
  for (size_t at = 0, end = 0; at < text.size(); at = end + separator.text.size()) {
    end = locate(text, separator.text, at);
    std::string_view part = text.substr(at, end - at);
    if (separator.takes_return && end < text.size() && part.ends_with('\r')) part.remove_suffix(1);
    if (at == 0 && part.empty()) continue;
    if (Result<void> added = parts.add(part); !added) return added;
  }
  return {};
}

Result<void> cut_between(std::string_view text, const Pair& pair, Parts& parts) {
  for (size_t at = locate(text, pair.start, 0); at < text.size();) {
    const size_t inner = at + pair.start.size();
    const size_t end = locate(text, pair.end, inner);
    if (end == text.size())
      return error_in_line(text, at,
                           in_quotes(pair.start) + " is not closed by " + in_quotes(pair.end),
                           "check whether the text is complete");
    const size_t behind = end + pair.end.size();
    const std::string_view part =
        pair.included ? text.substr(at, behind - at) : text.substr(inner, end - inner);
    if (Result<void> added = parts.add(part); !added) return added;
    at = locate(text, pair.start, behind);
  }
  return {};
}

}  // namespace drom::tokenize
