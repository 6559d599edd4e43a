#include "net/aws/xml.hpp"

#include <cstdlib>

#include "base/text.hpp"
#include "base/utf8.hpp"
#include "codec/xml/document.hpp"

namespace drom::aws {
namespace {

// S3 repeats a key in its answers, with references to control characters that XML 1.0 forbids. They
// pass the parser as noncharacters, which Unicode reserves for such uses.
constexpr uint32_t kFirstStandIn = 0xFDD0;

std::string with_stand_ins(std::string_view rest) {
  std::string out;
  for (size_t at = 0; (at = rest.find("&#")) != kNone;) {
    const std::string digits(
        rest.substr(at + 2, std::min<size_t>(rest.substr(at + 2, 8).find(';'), 8)));
    const bool hex = digits.starts_with('x');
    const unsigned long code = std::strtoul(digits.c_str() + (hex ? 1 : 0), nullptr, hex ? 16 : 10);
    const bool forbidden = code > 0 && code < ' ';
    out += rest.substr(0, forbidden ? at : at + 2);
    if (forbidden) append_utf8(out, kFirstStandIn + static_cast<uint32_t>(code));
    rest.remove_prefix(std::min(rest.size(), at + 2 + (forbidden ? digits.size() + 1 : 0)));
  }
  return out += rest;
}

Xml element_of(const xmlNode& node, bool has_stand_ins) {
  Xml out{std::string(xml::view(node.name)), {}, {}};
  for (const xmlNode* child = node.children; child; child = child->next) {
    if (child->type == XML_ELEMENT_NODE) out.children.push_back(element_of(*child, has_stand_ins));
    if (child->type != XML_TEXT_NODE) continue;
    if (!has_stand_ins) out.text += xml::view(child->content);
    for (std::string_view rest = xml::view(child->content); has_stand_ins && !rest.empty();) {
      const uint32_t code = take_character(rest);
      append_utf8(out.text, code - kFirstStandIn < ' ' ? code - kFirstStandIn : code);
    }
  }
  return out;
}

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

Result<Xml> parse_xml(std::string_view document) {
  if (Result<void> loaded = xml::prepare(); !loaded) return std::move(loaded.error());
  // S3 sends blanks while it works, also before the declaration.
  document = trim(document, " \t\r\n");
  std::string text = with_stand_ins(document);
  const bool has_stand_ins = text != document;
  const xml::Silence silence;
  const Result<xml::Document> tree = xml::parse(Value(std::move(text)), kXmlElementsMax);
  if (!tree) return tree.error();
  return element_of(*xmlDocGetRootElement(tree->get()), has_stand_ins);
}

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
