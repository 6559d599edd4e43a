#include "net/aws/xml.hpp"

#include <charconv>

#include "base/text.hpp"
#include "base/utf8.hpp"

namespace drom::aws {
namespace {

constexpr std::string_view kXmlBlanks = " \t\r\n";
constexpr std::pair<std::string_view, char> kXmlEntities[] = {
    {"lt", '<'}, {"gt", '>'}, {"amp", '&'}, {"quot", '"'}, {"apos", '\''}};

// Each function returns false after it has set `problem_`.
class XmlReader {
 public:
  explicit XmlReader(std::string_view document)
      : size_(document.size()), rest_(without_byte_order_mark(document)) {}

  Result<Xml> read() {
    Xml root;
    if (skip_between() && element(root, 1) && skip_between() &&
        (rest_.empty() || fail("text follows the root element")))
      return root;
    return Error(ErrorKind::data, "invalid XML at byte " + std::to_string(size_ - rest_.size()) +
                                      ": " + std::string(problem_));
  }

 private:
  bool fail(std::string_view problem) {
    problem_ = problem;
    return false;
  }
  bool take(std::string_view word) {
    if (!rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }
  std::string_view take_before(size_t end) {
    const std::string_view out = rest_.substr(0, end);
    rest_.remove_prefix(out.size());
    return out;
  }
  void skip_blanks() { take_before(rest_.find_first_not_of(kXmlBlanks)); }
  std::string_view name() { return take_before(rest_.find_first_of(" \t\r\n/<>=!?&\"'")); }

  bool until(std::string_view end, std::string* text = nullptr) {
    const std::string_view skipped = take_before(rest_.find(end));
    if (text) text->append(skipped);
    return take(end) || fail("the document ends too early");
  }

  // S3 sends blanks while it works, also before the declaration.
  bool skip_between() {
    while (true) {
      skip_blanks();
      if (rest_.starts_with("<!DOCTYPE")) return fail("a DTD is not allowed");
      const std::string_view end = take("<?") ? "?>" : take("<!--") ? "-->" : "";
      if (end.empty()) return true;
      if (!until(end)) return false;
    }
  }

  bool skip_attributes() {
    for (skip_blanks(); !rest_.starts_with('>') && !rest_.starts_with("/>"); skip_blanks()) {
      if (name().empty()) return fail("expected an attribute or the end of the tag");
      skip_blanks();
      if (!take("=")) return fail("expected '='");
      skip_blanks();
      const std::string_view quote = take("\"") ? "\"" : take("'") ? "'" : "";
      if (quote.empty()) return fail("expected a quoted value");
      if (!until(quote)) return false;
    }
    return true;
  }

  // Also takes control characters, which S3 writes although XML 1.0 forbids them.
  bool reference(std::string& out) {
    std::string_view word = take_before(rest_.substr(0, 12).find(';'));
    if (!take(";")) return fail("an '&' starts no entity");
    for (const auto& [known, letter] : kXmlEntities) {
      if (word != known) continue;
      out += letter;
      return true;
    }
    if (!word.starts_with('#')) return fail("an entity is unknown");
    const bool hex = word.starts_with("#x");
    word.remove_prefix(hex ? 2 : 1);
    uint32_t code = 0;
    const char* const end = std::to_address(word.end());
    const auto parsed = std::from_chars(std::to_address(word.begin()), end, code, hex ? 16 : 10);
    if (parsed.ec != std::errc() || parsed.ptr != end || code > 0x10FFFF ||
        (code >= 0xD800 && code <= 0xDFFF))
      return fail("a character reference is invalid");
    append_utf8(out, code);
    return true;
  }

  bool element(Xml& out, size_t depth) {
    if (depth > kXmlDepthMax) return fail("the elements are nested too deeply");
    if (++elements_ > kXmlElementsMax) return fail("there are too many elements");
    const std::string_view tag = take("<") ? name() : "";
    if (tag.empty()) return fail("expected an element");
    const size_t colon = tag.find(':');
    out.name = colon == kNone ? tag : tag.substr(colon + 1);
    if (!skip_attributes()) return false;
    if (take("/>")) return true;
    take(">");
    if (!content(out, depth)) return false;
    if (name() != tag) return fail("an end tag does not match its start");
    skip_blanks();
    return take(">") || fail("expected '>'");
  }

  // Up to and with "</".
  bool content(Xml& out, size_t depth) {
    for (bool good = true; good;) {
      out.text.append(take_before(rest_.find_first_of("<&")));
      if (rest_.empty()) return fail("the document ends too early");
      if (take("</")) return true;
      if (take("&"))
        good = reference(out.text);
      else if (take("<![CDATA["))
        good = until("]]>", &out.text);
      else if (take("<!--"))
        good = until("-->");
      else
        good = element(out.children.emplace_back(), depth + 1);
    }
    return false;
  }

  size_t size_;
  std::string_view rest_;
  std::string_view problem_;
  size_t elements_ = 0;
};

}  // namespace

const Xml* Xml::find(std::string_view path) const {
  const size_t slash = path.find('/');
  for (const Xml& child : children)
    if (child.name == path.substr(0, slash))
      return slash == kNone ? &child : child.find(path.substr(slash + 1));
  return nullptr;
}

std::string_view Xml::text_of(std::string_view path) const {
  const Xml* const found = find(path);
  return found ? std::string_view(found->text) : std::string_view();
}

std::vector<const Xml*> Xml::all(std::string_view child_name) const {
  std::vector<const Xml*> out;
  for (const Xml& child : children)
    if (child.name == child_name) out.push_back(&child);
  return out;
}

Result<Xml> parse_xml(std::string_view document) { return XmlReader(document).read(); }

std::string escape_xml(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < ' ' || std::string_view("<>&\"'").find(c) != kNone)
      out += "&#" + std::to_string(byte) + ";";
    else
      out += c;
  }
  return out;
}

}  // namespace drom::aws
