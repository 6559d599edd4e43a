#include "codec/xml/document.hpp"

#include <libxml/SAX2.h>
#include <libxml/parser.h>
#include <charconv>
#include <cmath>

#include <algorithm>

#include "base/lazy_library.hpp"
#include "base/utf8.hpp"
#include "model/body_text.hpp"

namespace drom::xml {
namespace {

using namespace std::string_view_literals;

// The library needs quadratic time for each of these.
constexpr int kAttributesMax = 1000;
constexpr int kNamespacesMax = 1000;
constexpr int kNamesMax = 100'000;
constexpr int kDoctypeBytesMax = 64 * 1024;

constexpr size_t kBytesMax = size_t{1} << 29;  // the library counts in int

// The library continues after an error, so it gets its input in blocks, and none after an error.
struct Parser {
  xmlParserCtxt* context;
  std::string_view rest;
  size_t nodes_max;
  size_t nodes = 0;
  size_t doctype_bytes = 0;
  std::optional<Error> error = {};

  static Parser& of(void* context) {
    return *static_cast<Parser*>(static_cast<xmlParserCtxt*>(context)->_private);
  }
  void fail(const std::string& what, std::string hint = {}) {
    if (error) return;
    error.emplace(ErrorKind::data,
                  "invalid XML in line " + std::to_string(xmlSAX2GetLineNumber(context)) +
                      ", column " + std::to_string(xmlSAX2GetColumnNumber(context)) + ": " + what,
                  std::move(hint));
  }
  void limit(size_t count, size_t most, const char* what, const char* hint = "") {
    if (count > most) fail("more than " + std::to_string(most) + " " + what, hint);
  }
  void refuse_declaration(const std::string& what) {
    fail("a DOCTYPE that declares " + what + " is not allowed",
         "write the values into the document: a DTD can read files and exhaust memory");
    xmlStopParser(context);
  }
  bool admits(size_t count) {
    limit(nodes += count, nodes_max, "nodes", "split the document with tokenize first");
    return !error;
  }
};

// Later releases of libxml2 deprecate the parser's counters, but have no function that reads them.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
int read_block(void* state, char* into, int size) {
  Parser& parser = *static_cast<Parser*>(state);
  // Stops inside a huge tag. An attribute has five slots, and their array grows by doubling.
  parser.limit(parser.context->maxatts / 20, kAttributesMax, "attributes in one element");
  parser.limit(parser.context->nsNr / 2, kNamespacesMax, "namespaces in scope");
  parser.limit(xmlDictSize(parser.context->dict), kNamesMax, "different names");
  if (parser.context->inSubset != 0)
    parser.limit(parser.doctype_bytes += size, kDoctypeBytesMax, "bytes in the DOCTYPE");
  if (parser.error) return 0;
  const size_t count = parser.rest.copy(into, size);
  parser.rest.remove_prefix(count);
  return static_cast<int>(count);
}

void on_element(void* context, const xmlChar* name, const xmlChar* prefix, const xmlChar* uri,
                int namespace_count, const xmlChar** namespaces, int attribute_count, int defaulted,
                const xmlChar** attributes) {
  Parser& parser = Parser::of(context);
  parser.limit(parser.context->nodeNr + 1, kDepthMax, "nested elements");
  parser.limit(attribute_count, kAttributesMax, "attributes in one element");
  parser.admits(1 + namespace_count + attribute_count);
  xmlSAX2StartElementNs(context, name, prefix, uri, namespace_count, namespaces, attribute_count,
                        defaulted, attributes);
}
#pragma GCC diagnostic pop

// A DOCTYPE is skipped, unless that would change the content. Nothing that it names is loaded.
void set_doctype_handlers(xmlSAXHandler& sax) {
  sax.internalSubset = sax.externalSubset = nullptr;
  sax.elementDecl = nullptr;
  sax.notationDecl = nullptr;
  sax.unparsedEntityDecl = nullptr;
  sax.entityDecl = [](void* context, const xmlChar*, int, const xmlChar*, const xmlChar*,
                      xmlChar*) { Parser::of(context).refuse_declaration("an entity"); };
  sax.attributeDecl = [](void* context, const xmlChar*, const xmlChar*, int, int,
                         const xmlChar* fallback, xmlEnumeration* values) {
    xmlFreeEnumeration(values);
    if (fallback) Parser::of(context).refuse_declaration("the default of an attribute");
  };
  // After an earlier error the handlers above are not called. No entity resolves then either.
  sax.getEntity = sax.getParameterEntity = nullptr;
}

bool keeps_node(void* context) {
  Parser& parser = Parser::of(context);
  return parser.context->inSubset == 0 && parser.admits(1);
}

void set_handlers(xmlSAXHandler& sax) {
  set_doctype_handlers(sax);
  sax.startElementNs = on_element;
  sax.comment = [](void* context, const xmlChar* text) {
    if (keeps_node(context)) xmlSAX2Comment(context, text);
  };
  sax.processingInstruction = [](void* context, const xmlChar* target, const xmlChar* text) {
    if (keeps_node(context)) xmlSAX2ProcessingInstruction(context, target, text);
  };
  sax.serror = [](void* context, auto* error) {
    const bool harmless = error->level == XML_ERR_WARNING || error->code == XML_WAR_NS_URI ||
                          error->domain == XML_FROM_VALID || error->domain == XML_FROM_DTD;
    // The library would drop an entity that an external DTD might declare.
    if (error->code == XML_WAR_UNDECLARED_ENTITY)
      Parser::of(context).fail(one_line(error->message),
                               "no DTD is read: write the character itself");
    if (!harmless) Parser::of(context).fail(one_line(error->message));
  };
}

}  // namespace

void Free::operator()(xmlDoc* document) const { xmlFreeDoc(document); }

void Free::operator()(xmlChar* text) const {
  xmlFreeFunc release = nullptr;
  xmlMemGet(&release, nullptr, nullptr, nullptr);
  release(text);
}

Result<void> prepare() {
  Result<void> loaded = load_libraries("xml");
  if (loaded) xmlInitParser();
  return loaded;
}

std::string number_text(double value) {
  char digits[400];
  // The library's parser can miss the nearest double by one: it reads 1.14 as 1.1400000000000001.
  double number = 0;
  std::from_chars(
      digits, std::to_chars(digits, std::end(digits), value, std::chars_format::general, 13).ptr,
      number);
  if (std::nextafter(value, number) != number || std::abs(number) > 1e13) number = value;
  return {digits, std::to_chars(digits, std::end(digits), number, std::chars_format::fixed).ptr};
}

Result<Document> parse(const Value& body, size_t nodes_max) {
  std::string buffer;
  const Result<std::string_view> text = text_to_parse(body, buffer);
  if (!text) return text.error();
  if (text->size() > kBytesMax) return Error(ErrorKind::data, "the XML has more than 512 MiB");
  // The library takes a zero after the root element for the end of the input.
  if (const size_t zero = text->find('\0'); zero != std::string_view::npos)
    return error_in_line(*text, zero, "XML cannot contain a zero byte", "");
  const std::unique_ptr<xmlParserCtxt, void (*)(xmlParserCtxt*)> context(xmlNewParserCtxt(),
                                                                         xmlFreeParserCtxt);
  if (!context) return Error(ErrorKind::transient, "no memory for an XML parser");
  Parser parser{.context = context.get(), .rest = *text, .nodes_max = nodes_max};
  context->_private = &parser;
  set_handlers(*context->sax);
  const size_t start = text->find_first_not_of(" \t\r\n");
  if (start == std::string_view::npos || (*text)[start] != '<')
    return error_in_line(*text, start, "the text is not XML: it does not begin with '<'", "");
  // HUGE allows texts above 10 MB. NODICT keeps short texts out of the count of names.
  constexpr int kOptions = XML_PARSE_NONET | XML_PARSE_NOCDATA | XML_PARSE_IGNORE_ENC |
                           XML_PARSE_BIG_LINES | XML_PARSE_HUGE | XML_PARSE_NODICT;
  Document document(
      xmlCtxtReadIO(context.get(), read_block, nullptr, &parser, nullptr, nullptr, kOptions));
  if (!document) parser.fail("the document is not well-formed");
  if (parser.error) return *parser.error;
  return document;
}

std::string with_replaced_calls(std::string_view expression,
                                bool (*is_replaced)(std::string_view name)) {
  const auto starts_name = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (c & 0x80) != 0;
  };
  const auto continues_name = [&](char c) {
    return starts_name(c) || (c >= '0' && c <= '9') || c == '-' || c == '.' || c == ':';
  };
  std::string out;
  while (!expression.empty()) {
    const char first = expression.front();
    size_t size = 1;
    if (first == '"' || first == '\'') {
      size = std::min(expression.find(first, 1), expression.size() - 1) + 1;
    } else if (starts_name(first)) {
      while (size < expression.size() && continues_name(expression[size])) ++size;
      const size_t next = expression.find_first_not_of(" \t\r\n", size);
      const bool is_call = next != std::string_view::npos && expression[next] == '(';
      if (is_call && is_replaced(expression.substr(0, size))) out += kReplacementPrefix;
    }
    out += expression.substr(0, size);
    expression.remove_prefix(size);
  }
  return out;
}

std::string one_line(const char* message) {
  std::string out(std::string_view(message ? message : "").substr(0, 400));
  out.resize(std::min(out.size(), find_invalid_utf8(out)));
  std::ranges::replace(out, '\n', ' ');
  out.erase(out.find_last_not_of(" .") + 1);
  return out;
}

}  // namespace drom::xml
