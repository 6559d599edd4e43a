#include <algorithm>

#include "codec/walk.hpp"
#include "codec/xml/document.hpp"
#include "formats/jackson_xml/mapping.hpp"

namespace drom::xml {
namespace {

constexpr std::string_view kInstanceNamespace = "http://www.w3.org/2001/XMLSchema-instance";

// An element is never a list itself, so a list always means a repeated name.
void add(codec::ObjectBuilder& object, std::string_view name, Value value, bool as_list = false) {
  auto [slot, is_new] = object.slot(name);
  if (is_new && !as_list) {
    slot = std::move(value);
    return;
  }
  if (!slot.is_list()) slot = List(is_new ? 0 : 1, slot);
  slot.list().push_back(std::move(value));
}

Value read_element(const xmlNode& element, const Mapping& mapping) {
  codec::ObjectBuilder out;
  for (const xmlAttr* attribute = element.properties; attribute; attribute = attribute->next) {
    const std::string name(view(attribute->name));
    const Text content(xmlNodeListGetString(element.doc, attribute->children, 1));
    const std::string_view value = view(content.get());
    if (name != "nil" || !attribute->ns || view(attribute->ns->href) != kInstanceNamespace) {
      add(out, mapping.attribute_prefix + name, value);
    } else if (value == "true" || value == "1") {
      return {};
    }
  }
  std::string text;
  const auto end_text = [&] {
    if (text.find_first_not_of(" \t\r\n") != std::string::npos) add(out, mapping.text_key, text);
    text.clear();
  };
  for (const xmlNode* child = element.children; child; child = child->next) {
    if (child->type == XML_TEXT_NODE) text += view(child->content);
    if (child->type != XML_ELEMENT_NODE) continue;
    end_text();
    const std::string_view name = view(child->name);
    add(out, name, read_element(*child, mapping), std::ranges::count(mapping.lists, name) > 0);
  }
  if (out.empty() && element.parent->type == XML_ELEMENT_NODE) return text;
  end_text();
  return out.take();
}

}  // namespace

Result<Value> read_tree(const Value& body, const Mapping& mapping) {
  constexpr size_t kNodeBytes = 256;
  const Result<Document> document = parse(body, mapping.bytes_max / kNodeBytes);
  if (!document) return document.error();
  const xmlNode& root = *xmlDocGetRootElement(document->get());
  if (!mapping.root_is_list) return read_element(root, mapping);
  List out;
  for (const xmlNode* child = root.children; child; child = child->next) {
    if (child->type == XML_ELEMENT_NODE) out.push_back(read_element(*child, mapping));
    if (child->type == XML_TEXT_NODE && !xmlIsBlankNode(child))
      return Error(ErrorKind::data, "useList expects only elements in the root, found text");
  }
  return Value(std::move(out));
}

}  // namespace drom::xml
