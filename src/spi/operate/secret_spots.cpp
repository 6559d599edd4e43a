#include "spi/operate/secret_spots.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "base/utf8.hpp"
#include "config/secrets.hpp"

namespace drom::work {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

uint64_t mixed(uint64_t seed, uint64_t value) {
  const uint64_t product = (seed ^ value ^ (seed >> 29U)) * 0x9E3779B97F4A7C15U;
  return (product ^ (product >> 32U)) + 1;
}

uint64_t mixed(uint64_t seed, std::string_view text) {
  return mixed(seed, std::hash<std::string_view>{}(text));
}

bool is_one_of(char c, std::string_view set) { return set.find(c) != kNone; }

size_t next_of(std::string_view text, std::string_view set, size_t at) {
  return std::min(text.find_first_of(set, at), text.size());
}

size_t past_blanks(std::string_view text, size_t at) {
  return std::min(text.find_first_not_of(kBlanks, at), text.size());
}

size_t past(std::string_view text, std::string_view word, size_t at) {
  const size_t found = text.find(word, at);
  return found == kNone ? text.size() : found + word.size();
}

// Past the quoted text, the bracket or the word at `at`.
size_t json_token_end(std::string_view text, size_t at) {
  const char first = text[at];
  if (is_one_of(first, "{}[],:")) return at + 1;
  if (first != '"' && first != '\'') return next_of(text, "{}[],: \t\r\n", at + 1);
  for (++at; at < text.size(); ++at) {
    if (text[at] == first) return at + 1;
    if (text[at] == '\\') ++at;
  }
  return text.size();
}

size_t json_value_end(std::string_view text, size_t at) {
  for (size_t depth = 0; at < text.size(); at = past_blanks(text, at)) {
    if (is_one_of(text[at], "{[")) ++depth;
    if (is_one_of(text[at], "}]")) --depth;
    at = json_token_end(text, at);
    if (depth == 0) break;
  }
  return at;
}

std::string_view unquoted(std::string_view token) {
  if (token.empty() || !is_one_of(token[0], "\"'")) return token;
  const bool closed = token.size() > 1 && token.back() == token[0];
  return token.substr(1, token.size() - (closed ? 2 : 1));
}

// Reads the escape at `at` of a JSON string, and moves to its last character. Only ASCII matters.
char json_escape(std::string_view text, size_t& at) {
  const char kind = text[++at];
  if (is_one_of(kind, "nrt")) return ' ';
  if (kind != 'u' || at + 4 >= text.size() || text.substr(at + 1, 2) != "00") return kind;
  const int high = hex_digit(text[at + 3]), low = hex_digit(text[at + 4]);
  if (high < 0 || low < 0) return kind;
  at += 4;
  return static_cast<char>(high * 16 + low);
}

// `offsets` gets the place in `text` of each character, and of the end.
std::string json_unescaped(std::string_view text, std::vector<size_t>* offsets = nullptr) {
  std::string out;
  for (size_t at = 0; at < text.size(); ++at) {
    if (offsets) offsets->push_back(at);
    out += text[at] == '\\' && at + 1 < text.size() ? json_escape(text, at) : text[at];
  }
  if (offsets) offsets->push_back(text.size());
  return out;
}

// Past the tag, comment or CDATA section at `at`.
size_t xml_markup_end(std::string_view text, size_t at) {
  if (text.substr(at).starts_with("<!--")) return past(text, "-->", at);
  if (text.substr(at).starts_with("<![CDATA[")) return past(text, "]]>", at);
  for (at = next_of(text, ">\"'", at); at < text.size() && text[at] != '>';)
    at = next_of(text, ">\"'", past(text, text.substr(at, 1), at + 1));
  return std::min(at + 1, text.size());
}

bool opens_element(std::string_view tag) {
  return tag.size() > 1 && !is_one_of(tag[1], "/!?") && !tag.ends_with("/>");
}

// The end tag of the element whose content begins at `at`.
size_t xml_content_end(std::string_view text, size_t at) {
  for (size_t depth = 1; (at = next_of(text, "<", at)) < text.size();) {
    const std::string_view tag = text.substr(at, xml_markup_end(text, at) - at);
    if (tag.starts_with("</") && --depth == 0) break;
    if (opens_element(tag)) ++depth;
    at += tag.size();
  }
  return at;
}

class SpotScanner {
 public:
  // `nesting` counts the documents around this one, such as JSON in a string of JSON.
  SpotScanner(std::string_view text, int nesting) : text_(text), nesting_(nesting) {}

  std::vector<SecretSpot> scan() && {
    const size_t at = past_blanks(text_, text_.size() - without_byte_order_mark(text_).size());
    if (at == text_.size()) return {};
    if (is_one_of(text_[at], "{[") || (text_[at] == '"' && text_.ends_with('"')))
      json(at);
    else if (text_[at] == '<')
      xml(at);
    else if (text_.starts_with("--") && text_.find("form-data;") != kNone)
      multipart();
    else
      fields();
    // A part comes after its parent, so one pass hands the hashes down.
    for (size_t i = 1; i < parts_.size(); ++i) {
      Part& part = parts_[i];
      part.all = mixed(parts_[part.parent].all, part.own);
      if (part.own == 0) part.own = parts_[part.parent].own;
    }
    for (size_t i = 0; i < spots_.size(); ++i) {
      const Part& part = parts_[owners_[i]];
      if (spots_[i].near == 0) spots_[i].near = part.own;
      spots_[i].all = mixed(part.all, spots_[i].all);
    }
    return std::move(spots_);
  }

 private:
  // An object, a list or an element.
  struct Part {
    size_t parent = 0;
    uint64_t path = 0;
    uint64_t own = 0;  // the sum of the hashes of its plain values, so their order does not matter
    uint64_t all = 0;
  };

  uint64_t path(std::string_view name) const { return mixed(parts_[part_].path, name); }
  void enter(std::string_view name) {
    parts_.push_back({.parent = part_, .path = path(name)});
    part_ = parts_.size() - 1;
  }
  void leave() { part_ = parts_[part_].parent; }
  void add(SecretSpot spot) {
    if (spot.begin >= spot.end) return;
    spots_.push_back(std::move(spot));
    owners_.push_back(part_);
  }
  void add(size_t begin, size_t end, std::string_view name, uint64_t beside = 0) {
    add({begin, end, std::string(kMask), path(name), beside, beside});
  }

  // A value under a harmless name. It can hold a URL or a whole document.
  void value(std::string_view name, std::string_view content, bool escaped) {
    std::vector<size_t> offsets;
    std::vector<SecretSpot> inner;
    if (nesting_ < 3 && content.find_first_of("=@:<") != kNone) {
      const std::string plain = escaped ? json_unescaped(content, &offsets) : std::string(content);
      inner = SpotScanner(plain, nesting_ + 1).scan();
    }
    if (inner.empty()) parts_[part_].own += mixed(path(name), content);
    const auto base = static_cast<size_t>(content.data() - text_.data());
    for (SecretSpot& spot : inner) {
      spot.begin = base + (escaped ? offsets[spot.begin] : spot.begin);
      spot.end = base + (escaped ? offsets[spot.end] : spot.end);
      spot.path = mixed(path(name), spot.path);
      std::string mask;
      for (const char c : spot.mask) mask.append(escaped && c != '*' ? "\\" : "").push_back(c);
      spot.mask = std::move(mask);
      add(std::move(spot));
    }
  }

  void json(size_t at) {
    std::string name;
    for (; at < text_.size(); at = past_blanks(text_, at)) {
      size_t end = json_token_end(text_, at);
      const std::string_view token = text_.substr(at, end - at);
      const size_t next = past_blanks(text_, end);
      if (is_one_of(token[0], "}]")) {
        leave();
      } else if (is_one_of(token[0], ",:")) {
        // only separates
      } else if (!is_one_of(token[0], "{[") && text_.substr(next).starts_with(':')) {
        name = json_unescaped(unquoted(token));
        at = next + 1;
        continue;
      } else if (!name.empty() && is_secret_name(name)) {
        end = json_value_end(text_, at);
        if (token != "null" && token != "true" && token != "false" && token != "\"\"")
          add({at, end, '"' + std::string(kMask) + '"', path(name)});
      } else if (is_one_of(token[0], "{[")) {
        enter(name);
      } else {
        value(name, unquoted(token), true);
      }
      name.clear();
      at = end;
    }
  }

  void attributes(size_t at, size_t end) {
    const std::string_view tag = text_.substr(0, end);
    for (size_t sign = next_of(tag, "=", at); sign < end; sign = next_of(tag, "=", at)) {
      const size_t first = past_blanks(tag, at), open = past_blanks(tag, sign + 1);
      const std::string_view name = trim(tag.substr(first, sign - first));
      const bool quoted = open < end && is_one_of(tag[open], "\"'");
      const size_t begin = quoted ? open + 1 : open;
      const size_t close = next_of(tag, quoted ? tag.substr(open, 1) : " \t\r\n>", begin);
      if (is_secret_name(name) && !name.starts_with("xmlns"))
        add(begin, close, name);
      else
        value(name, tag.substr(begin, close - begin), false);
      at = std::min(close + 1, end);
    }
  }

  void xml(size_t at) {
    while (at < text_.size()) {
      size_t end = text_[at] == '<' ? xml_markup_end(text_, at) : next_of(text_, "<", at);
      const std::string_view piece = text_.substr(at, end - at);
      if (piece.starts_with("<![CDATA[")) {
        value("", piece.substr(9, piece.size() - (piece.ends_with("]]>") ? 12 : 9)), false);
      } else if (piece[0] != '<') {
        if (piece.find_first_not_of(kBlanks) != kNone) value("", piece, false);
      } else if (piece.starts_with("</")) {
        end_element();
      } else if (piece.size() > 1 && !is_one_of(piece[1], "!?")) {
        const std::string_view name = piece.substr(1, next_of(piece, " \t\r\n/>", 1) - 1);
        enter(name);
        attributes(at + 1 + name.size(), end);
        if (!opens_element(piece)) {
          end_element();
        } else if (is_secret_name(name.substr(name.find(':') + 1))) {
          const size_t begin = std::exchange(end, xml_content_end(text_, end));
          add(begin, end, "");
        }
      }
      at = end;
    }
  }

  // <id>7</id> is a plain value of the enclosing element.
  void end_element() {
    const bool leaf = part_ > 0 && part_ + 1 == parts_.size();
    const uint64_t own = parts_[part_].own;
    leave();
    if (leaf) parts_[part_].own += own;
  }

  void multipart() {
    const std::string boundary = '\n' + std::string(text_.substr(0, next_of(text_, "\r\n", 0)));
    for (size_t at = 0; at < text_.size() && boundary.size() < 80;) {
      const size_t end = std::min(text_.find(boundary, at), text_.size());
      const std::string_view part = text_.substr(0, end - (text_[end - 1] == '\r' ? 1 : 0));
      const size_t first = past(part, " name=\"", at);
      const std::string_view name = part.substr(first, next_of(part, "\"", first) - first);
      const size_t begin = std::min(past(part, "\r\n\r\n", first), past(part, "\n\n", first));
      if (is_secret_name(name))
        add(begin, part.size(), name);
      else
        value(name, part.substr(begin), false);
      at = end + 1;
    }
  }

  // name=value, and the password of a URL.
  void fields() {
    bool in_url = false, in_query = false;
    size_t name = 0, plain = 0;
    const auto secret = [&](size_t begin, size_t end, std::string_view called) {
      add(begin, end, called, mixed(0, text_.substr(plain, begin - plain)));
      plain = name = end;
      return end;
    };
    for (size_t at = 0; at < text_.size();) {
      const char c = text_[at++];
      if (c == ':' && text_.substr(at).starts_with("//")) {
        in_url = true;
        const size_t begin = at + 2;
        const std::string_view host =
            text_.substr(begin, next_of(text_, "/?# \t\r\n\"'", begin) - begin);
        const size_t sign = host.rfind('@'), colon = host.find(':');
        if (sign != kNone && colon < sign) at = secret(begin + colon + 1, begin + sign, "@");
      } else if (c == '=') {
        const std::string_view called = text_.substr(name, at - 1 - name);
        name = at;
        if (!(in_query ? is_secret_parameter(called) : is_secret_name(called))) continue;
        at = secret(at, next_of(text_, in_url || in_query ? "& \t\r\n\"'" : "&\r\n", at), called);
      } else if (is_one_of(c, "&?;/, \t\r\n")) {
        name = at;
        in_query = in_query || c == '?';
        if (is_one_of(c, kBlanks)) in_url = in_query = false;
      }
    }
  }

  std::string_view text_;
  int nesting_;
  std::vector<Part> parts_{Part{}};
  size_t part_ = 0;
  std::vector<SecretSpot> spots_;
  std::vector<size_t> owners_;  // the part of each spot
};

// A document with a stray control character or in Latin-1 is still text.
bool is_binary(std::string_view text) {
  if (text.find('\0') != kNone) return true;
  const size_t first = past_blanks(text, 0);
  if (first < text.size() && is_one_of(text[first], "{[<")) return false;
  return std::ranges::any_of(
      text, [](char c) { return static_cast<unsigned char>(c) < ' ' && !is_one_of(c, kBlanks); });
}

}  // namespace

std::vector<SecretSpot> find_secret_spots(std::string_view text) {
  if (is_binary(text)) return {};
  return SpotScanner(text, 0).scan();
}

}  // namespace drom::work
