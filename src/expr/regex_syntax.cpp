#include "expr/regex_syntax.hpp"

#include <unictype.h>

#include <algorithm>
#include <optional>
#include <span>
#include <vector>

#include "base/text.hpp"
#include "base/unicode_escape.hpp"
#include "base/utf8.hpp"

namespace drom::expr {
namespace {

// Java ignores case, blanks and underscores in the name of a block, and knows an older one of Greek.
const uc_block_t* block_named(std::string_view name) {
  const auto bare = [](std::string_view text) {
    std::string out = ascii_lower(text);
    std::erase_if(out, [](char c) { return c == ' ' || c == '_' || c == '-'; });
    return out == "greek" ? "greekandcoptic" : out;
  };
  const uc_block_t* blocks = nullptr;
  size_t count = 0;
  uc_all_blocks(&blocks, &count);
  for (const uc_block_t& block : std::span(blocks, count))
    if (bare(block.name) == bare(name)) return &block;
  return nullptr;
}

struct NamedClass {
  std::string_view java;
  std::string_view pcre;
};
// Without (?U) these are ASCII, as PCRE2's POSIX classes are.
constexpr NamedClass kPosix[] = {{"Lower", "lower"}, {"Upper", "upper"}, {"ASCII", "ascii"},
                                 {"Alpha", "alpha"}, {"Digit", "digit"}, {"Alnum", "alnum"},
                                 {"Punct", "punct"}, {"Graph", "graph"}, {"Print", "print"},
                                 {"Blank", "blank"}, {"Cntrl", "cntrl"}, {"XDigit", "xdigit"},
                                 {"Space", "space"}};
// The long names of categories are also those of ECMAScript, whose patterns JSON Schema has.
constexpr NamedClass kProperties[] = {{"javaLowerCase", "Ll"},
                                      {"javaUpperCase", "Lu"},
                                      {"javaLetter", "L"},
                                      {"javaDigit", "Nd"},
                                      {"javaWhitespace", "White_Space"},
                                      {"Letter", "L"},
                                      {"Lowercase_Letter", "Ll"},
                                      {"Uppercase_Letter", "Lu"},
                                      {"Mark", "M"},
                                      {"Number", "N"},
                                      {"Decimal_Number", "Nd"},
                                      {"Digit", "Nd"},
                                      {"digit", "Nd"},
                                      {"Punctuation", "P"},
                                      {"Symbol", "S"},
                                      {"Separator", "Z"},
                                      {"Control", "Cc"},
                                      {"LC", "L&"}};

struct Flags {
  bool ignore_case = false;
  bool unicode_case = false;
  bool comments = false;
};

class Translator {
 public:
  explicit Translator(std::string_view pattern) : text_(pattern) {}

  Result<std::string> run() {
    while (at_ < text_.size() && !failed_) {
      switch (text_[at_]) {
        case '\\': out_ += escape(false); break;
        case '[':
          ++at_;
          out_ += set(0);
          break;
        case '(': open_group(); break;
        case ')':
          if (groups_.size() > 1) groups_.pop_back();
          out_ += text_[at_++];
          break;
        case '#': comment(); break;
        default: literal(); break;
      }
    }
    if (failed_) return Error(ErrorKind::data, "the regular expression nests too deeply");
    return unicode_classes_ ? "(*UCP)" + out_ : std::move(out_);
  }

 private:
  bool ascii_case() const { return groups_.back().ignore_case && !groups_.back().unicode_case; }

  std::string_view take_character() {
    size_t size = 1;
    while (at_ + size < text_.size() && is_utf8_tail(text_[at_ + size])) ++size;
    at_ += size;
    return text_.substr(at_ - size, size);
  }

  void literal() {
    const std::string_view c = take_character();
    if (c.size() > 1 && ascii_case()) {
      (out_ += "(?-i:").append(c) += ')';
    } else {
      out_ += c;
    }
  }

  void comment() {
    const size_t end = groups_.back().comments ? text_.find('\n', at_) : at_;
    out_ += text_.substr(at_, end == std::string_view::npos ? end : end + 1 - at_);
    at_ = end == std::string_view::npos ? text_.size() : end + 1;
  }

  // (?idmsux-idmsux) and (?i:...): PCRE2 has other letters for `d`, `u` and `U`.
  void open_group() {
    groups_.push_back(groups_.back());
    out_ += text_[at_++];
    if (!text_.substr(at_).starts_with('?')) return;
    const size_t end = text_.find_first_not_of("idmsuxU-", at_ + 1);
    if (end == std::string_view::npos || end == at_ + 1 || (text_[end] != ')' && text_[end] != ':'))
      return;
    Flags& flags = groups_.back();
    bool on = true;
    std::string letters;
    for (const char c : text_.substr(at_ + 1, end - at_ - 1)) {
      if (c == '-') on = false;
      if (c == 'i') flags.ignore_case = on;
      if (c == 'u' || c == 'U') flags.unicode_case = on;
      if (c == 'x') flags.comments = on;
      if (c == 'U' && on) unicode_classes_ = true;
      if (std::string_view("imsx-").find(c) != std::string_view::npos) letters += c;
    }
    out_ += '?' + letters;
    at_ = end;
    if (text_[end] != ')') return;
    // These flags apply until the end of the enclosing group.
    const Flags kept = flags;
    groups_.pop_back();
    groups_.back() = kept;
    out_ += text_[at_++];
  }

  // One escape at text_[at_] == '\\', for outside or inside of a set.
  std::string escape(bool in_set) {
    const size_t begin = at_;
    const char letter = at_ + 1 < text_.size() ? text_[at_ + 1] : '\0';
    at_ = std::min(at_ + 2, text_.size());
    if (letter == 'u') {
      if (const auto code = unicode_escape()) return hex_escape(*code);
    } else if (letter == '0') {
      const size_t end =
          std::min({text_.find_first_not_of("01234567", at_), at_ + 3, text_.size()});
      const std::string digits(text_.substr(at_, end - at_));
      at_ = end;
      return "\\o{" + (digits.empty() ? "0" : digits) + "}";
    } else if (letter == 'p' || letter == 'P') {
      return property(letter == 'P', in_set);
    } else if (letter == 'Q' && !in_set) {
      const size_t end = text_.find("\\E", at_);
      at_ = end == std::string_view::npos ? text_.size() : end + 2;
    } else if (is_utf8_tail(letter) || (letter & 0x80)) {
      --at_;  // a letter that needs no backslash
      return std::string(take_character());
    }
    return std::string(text_.substr(begin, at_ - begin));
  }

  static std::string hex_escape(uint32_t code) {
    char digits[8];
    const auto [end, error] = std::to_chars(std::begin(digits), std::end(digits), code, 16);
    return "\\x{" + std::string(digits, end) + "}";
  }

  // Reads four hex digits and combines surrogate pairs.
  std::optional<uint32_t> unicode_escape() {
    std::string_view rest = text_.substr(at_ - 2);
    const std::optional<uint32_t> code = take_unicode_escape(rest);
    if (code) at_ = text_.size() - rest.size();
    return code;
  }

  // \pL, \p{Lu}, \p{Alpha}, \p{IsLatin}, \p{script=Latin}; at_ is after the `p`.
  std::string property(bool negated, bool in_set) {
    std::string_view name = text_.substr(at_, 1);
    if (name == "{") {
      const size_t end = std::min(text_.find('}', at_), text_.size());
      name = text_.substr(at_ + 1, end - at_ - 1);
      at_ = end;
    }
    at_ = std::min(at_ + 1, text_.size());
    if (name.starts_with('^')) {
      negated = !negated;
      name.remove_prefix(1);
    }
    for (const NamedClass& known : kPosix) {
      if (known.java != name) continue;
      const std::string posix =
          std::string("[:") + (negated ? "^" : "") + std::string(known.pcre) + ":]";
      return in_set ? posix : "[" + posix + "]";
    }
    if (const uc_block_t* const block =
            name.starts_with("In") ? block_named(name.substr(2)) : nullptr) {
      std::string ranges = negated ? "" : hex_escape(block->start) + "-" + hex_escape(block->end);
      if (negated && block->start > 0) ranges += "\\x{0}-" + hex_escape(block->start - 1);
      if (negated) ranges += hex_escape(block->end + 1) + "-\\x{10ffff}";
      return in_set ? ranges : "[" + ranges + "]";
    }
    if (name.starts_with("Is")) name.remove_prefix(2);
    if (const size_t equals = name.find('='); equals != std::string_view::npos)
      name.remove_prefix(equals + 1);
    for (const NamedClass& known : kProperties)
      if (known.java == name) name = known.pcre;
    return (negated ? "\\P{" : "\\p{") + std::string(name) + "}";
  }

  // The members of a set: items for PCRE2's brackets, and nested sets.
  struct Members {
    std::string items;
    std::vector<std::string> sets;
    bool empty() const { return items.empty() && sets.empty(); }
    std::string pattern() const {
      std::string out;
      if (!items.empty()) out = "[" + items + "]";
      for (const std::string& inner : sets) (out += out.empty() ? "" : "|") += inner;
      return sets.size() + (items.empty() ? 0 : 1) == 1 ? out : "(?:" + out + ")";
    }
  };

  // Parses a set, starting after its `[`.
  std::string set(size_t depth) {
    constexpr size_t kDepthMax = 16;
    if (depth > kDepthMax) failed_ = true;
    const bool negated = text_.substr(at_).starts_with('^');
    if (negated) ++at_;
    std::vector<Members> parts(1);
    bool closed = false;
    while (at_ < text_.size() && !closed && !failed_) {
      Members& members = parts.back();
      const std::string_view rest = text_.substr(at_);
      if (rest[0] == ']' && !(members.empty() && parts.size() == 1)) {
        ++at_;
        closed = true;
      } else if (rest.starts_with("&&")) {
        at_ += 2;
        if (!members.empty()) parts.emplace_back();
      } else if (rest.starts_with("[:") && rest.find(":]") != std::string_view::npos) {
        const size_t size = rest.find(":]") + 2;
        members.items += rest.substr(0, size);
        at_ += size;
      } else if (rest[0] == '[') {
        ++at_;
        members.sets.push_back(set(depth + 1));
      } else {
        member(members);
      }
    }
    if (!closed) return "[";  // PCRE2 reports the error
    if (parts.size() > 1 && parts.back().empty()) parts.pop_back();
    if (parts.size() == 1 && parts[0].sets.empty())
      return (negated ? "[^" : "[") + parts[0].items + "]";
    std::string all;
    for (size_t i = 0; i + 1 < parts.size(); ++i) all += "(?=" + parts[i].pattern() + ")";
    all += parts.back().pattern();
    return negated ? "(?:(?!" + all + ")(?s:.))" : "(?:" + all + ")";
  }

  // One letter, escape or range.
  void member(Members& out) {
    std::string item = set_item();
    if (text_.substr(at_).starts_with('-') && at_ + 1 < text_.size() &&
        std::string_view("]&[").find(text_[at_ + 1]) == std::string_view::npos) {
      ++at_;
      item += '-' + set_item();
    }
    const bool foreign =
        ascii_case() && std::ranges::any_of(item, [](char c) { return (c & 0x80) != 0; });
    if (foreign) {
      out.sets.push_back("(?-i:[" + item + "])");
    } else {
      out.items += item;
    }
  }
  std::string set_item() {
    if (text_[at_] == '\\') return escape(true);
    const std::string_view c = take_character();
    return c == "]" || c == "[" || c == "^" ? "\\" + std::string(c) : std::string(c);
  }

  std::string_view text_;
  size_t at_ = 0;
  std::string out_;
  std::vector<Flags> groups_{1};
  bool unicode_classes_ = false;  // (?U): \w, \d, \s, \b and \p{Alpha} cover all scripts
  bool failed_ = false;
};

}  // namespace

Result<std::string> to_pcre_syntax(std::string_view pattern) { return Translator(pattern).run(); }

}  // namespace drom::expr
