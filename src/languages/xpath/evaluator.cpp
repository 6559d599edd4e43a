#include "languages/xpath/evaluator.hpp"

#include <libxml/xpathInternals.h>

#include <charconv>
#include <cmath>
#include <cstring>

#include "codec/xml/document.hpp"
#include "drom/base/json.hpp"
#include "expr/text_tools.hpp"

namespace drom::xpath {
namespace {

template <class T>
using Owned = std::unique_ptr<T, void (*)(T*)>;

constexpr const char* kIn = "http://camel.apache.org/xml/in/";
constexpr const char* kFunction = "http://camel.apache.org/xml/function/";

struct Evaluation {
  const Sandbox::Ask& ask;
  int error = 0;  // an xmlParserErrors
  bool rounded = false;

  static Evaluation& of(xmlXPathParserContext* parser) {
    return *static_cast<Evaluation*>(parser->context->userData);
  }

  // The library would write 3000000000 as 3e+09, which XPath does not allow.
  std::string text(xmlXPathObject* value) {
    if (value->type != XPATH_NUMBER || !std::isfinite(value->floatval) || value->floatval == 0)
      return std::string(xml::view(xml::Text(xmlXPathCastToString(value)).get()));
    rounded |= std::abs(value->floatval) >= 0x1p53;
    char digits[400];
    // The library's parser can miss the nearest double by one: it reads 1.14 as 1.1400000000000001.
    double number = 0;
    std::from_chars(
        digits,
        std::to_chars(digits, std::end(digits), value->floatval, std::chars_format::general, 13)
            .ptr,
        number);
    if (std::nextafter(value->floatval, number) != number || std::abs(number) > 1e13)
      number = value->floatval;
    return {digits, std::to_chars(digits, std::end(digits), number, std::chars_format::fixed).ptr};
  }
};

// After a failed allocation the library can continue with a partial result.
void* granted(void* memory) {
  if (!memory) Sandbox::exceed(Sandbox::Budget::memory);
  return memory;
}

xmlXPathObject* to_object(const Value& value) {
  if (value.is_bool()) return xmlXPathNewBoolean(*value.as_bool());
  if (const auto number = value.to_double();
      value.is_number() && number && std::abs(*number) < 0x1p53)
    // Parsed like the numbers of the document, so that equal digits compare equal.
    return xmlXPathNewFloat(xmlXPathStringEvalNumber(xml::chars(value.to_text())));
  return xmlXPathNewString(xml::chars(value.to_text()));
}

std::string pop_text(xmlXPathParserContext* parser) {
  const Owned<xmlXPathObject> value(valuePop(parser), xmlXPathFreeObject);
  return value ? Evaluation::of(parser).text(value.get()) : "";
}

// string() and concat().
void join(xmlXPathParserContext* parser, int count) {
  if (count == 0) return xmlXPathStringFunction(parser, count);
  std::string out;
  while (count-- > 0) out.insert(0, pop_text(parser));
  valuePush(parser, to_object(out));
}

void ask_engine(xmlXPathParserContext* parser, int count) {
  const std::string name(xml::view(parser->context->function));
  if (count != (name == "body" ? 0 : 1)) return xmlXPathErr(parser, XPATH_INVALID_ARITY);
  const std::string subject = name == "body" || name == "header" ? name : "function:" + name;
  valuePush(parser, to_object(Evaluation::of(parser).ask(subject, count ? pop_text(parser) : "")));
}

xmlXPathFunction find_function(void*, const xmlChar* function, const xmlChar* space) {
  const std::string_view name = xml::view(function);
  if (!space) return name == "string" || name == "concat" ? join : nullptr;
  const bool ours = (xml::view(space) == kIn && (name == "header" || name == "body")) ||
                    (xml::view(space) == kFunction && (name == "simple" || name == "properties"));
  return ours ? ask_engine : nullptr;
}

xmlXPathObject* find_variable(void* evaluation, const xmlChar* variable, const xmlChar* space) {
  if (space && xml::view(space) != kIn) return nullptr;
  const Sandbox::Ask& ask = static_cast<Evaluation*>(evaluation)->ask;
  const std::string_view name = xml::view(variable);
  Value value = ask("header", name);
  if (value.is_null() && name == "body") value = ask(name, "");
  for (const char* const subject : {"property", "variable"})
    if (value.is_null() && !space) value = ask(subject, name);
  return to_object(value);
}

// An element becomes a document that declares the namespaces it uses; other nodes become their text.
Value to_value(xmlNode* node) {
  if (node->type == XML_DOCUMENT_NODE) node = xmlDocGetRootElement(node->doc);
  if (!node) return {};
  if (node->type != XML_ELEMENT_NODE)
    return xml::view(xml::Text(xmlXPathCastNodeToString(node)).get());
  const xml::Document own(xmlNewDoc(nullptr));
  own->encoding = xmlCharStrdup("UTF-8");  // else attributes get character references
  xmlNode* const copy = xmlDocCopyNode(node, own.get(), 1);
  xmlDocSetRootElement(own.get(), copy);
  const Owned<xmlBuffer> buffer(xmlBufferCreate(), xmlBufferFree);
  xmlBufferSetAllocationScheme(buffer.get(), XML_BUFFER_ALLOC_DOUBLEIT);
  xmlNodeDump(buffer.get(), own.get(), copy, 0, 0);
  return xml::view(xmlBufferContent(buffer.get()));
}

// Reads the digits, not the library's double, so that a long id stays exact.
Result<Value> to_number(std::string_view text) {
  const Value digits(expr::trimmed(text));
  if (digits.raw().empty() || text == "NaN") return Value();
  if (const auto whole = digits.to_int()) return Value(*whole);
  if (Result<Value> exact = parse_json(text); exact && exact->is_number()) return exact;
  if (const auto real = digits.to_double(); real && std::isfinite(*real)) return Value(*real);
  return Error(ErrorKind::data, "the result of xpath is no number");
}

Result<Value> result_of(xmlXPathObject* found, std::string_view form, Evaluation& evaluation) {
  if (form == "STRING") return Value(evaluation.text(found));
  if (form == "BOOLEAN" || found->type == XPATH_BOOLEAN)
    return Value(xmlXPathCastToBoolean(found) != 0);
  if (form == "NUMBER" || found->type == XPATH_NUMBER) return to_number(evaluation.text(found));
  if (found->type != XPATH_NODESET) return Value(evaluation.text(found));
  List out;
  for (int i = 0; i < xmlXPathNodeSetGetLength(found->nodesetval) && (i == 0 || form != "NODE");
       ++i)
    out.push_back(to_value(found->nodesetval->nodeTab[i]));
  return Value(std::move(out));
}

Error failure(int code) {
  const auto error = [](const char* what, const char* hint = "") {
    return Error(ErrorKind::data, std::string("xpath: ") + what, hint);
  };
  switch (code) {
    case 0:  // the library has no code for the prefix of a function or variable
    case XML_XPATH_UNDEF_PREFIX_ERROR:
      return error("a namespace prefix is not declared",
                   "add `namespace: [{key: PREFIX, value: URI}]`");
    case XML_XPATH_UNKNOWN_FUNC_ERROR:
      return error("unknown function", "use the functions of XPath 1.0");
    case XML_XPATH_UNDEF_VARIABLE_ERROR:
      return error("unknown variable", "write $name or $in:name");
    case XML_XPATH_INVALID_ARITY: return error("a function has the wrong number of arguments");
    case XML_XPATH_INVALID_TYPE: return error("a value is used where nodes are expected");
    case XML_ERR_NO_MEMORY:
    case XML_XPATH_MEMORY_ERROR:
      return error("too many nodes", "split the document with tokenize first");
    default:
      return error("invalid expression", "check brackets and quotes; the syntax is XPath 1.0");
  }
}

Owned<xmlXPathContext> make_context(xmlDoc* document, const Object& namespaces,
                                    Evaluation& evaluation) {
  Owned<xmlXPathContext> context(xmlXPathNewContext(document), xmlXPathFreeContext);
  context->node = reinterpret_cast<xmlNode*>(document);
  context->flags = XML_XPATH_CHECKNS;
  context->userData = &evaluation;
  context->error = [](void* state, auto* error) {
    int& first = static_cast<Evaluation*>(state)->error;
    if (first == 0) first = error->code;
  };
  xmlXPathRegisterNs(context.get(), xml::chars("in"), xml::chars(kIn));
  xmlXPathRegisterNs(context.get(), xml::chars("function"), xml::chars(kFunction));
  for (const auto& [prefix, uri] : namespaces)
    xmlXPathRegisterNs(context.get(), xml::chars(prefix), xml::chars(*uri.as_text()));
  xmlXPathRegisterFuncLookup(context.get(), find_function, nullptr);
  xmlXPathRegisterVariableLookup(context.get(), find_variable, &evaluation);
  return context;
}

}  // namespace

Result<Value> serve(const List& request, const Sandbox::Ask& ask) {
  xmlMemSetup([](void* memory) { std::free(memory); },
              [](size_t size) { return granted(std::malloc(size)); },
              [](void* memory, size_t size) { return granted(std::realloc(memory, size)); },
              [](const char* text) { return static_cast<char*>(granted(strdup(text))); });
  // As in Camel, a null body is an empty document. The check at load time runs on one too.
  const bool empty = request.size() < 3 || request[2].is_null();
  const Result<xml::Document> document =
      empty ? xml::Document(xmlNewDoc(nullptr)) : xml::parse(request[2]);
  if (!document) return document.error();
  xmlXPathOrderDocElems(document->get());  // else sorting siblings takes quadratic time
  const List& settings = *request[1].as_list();
  Evaluation evaluation{ask};
  const auto context = make_context(document->get(), *settings[1].as_object(), evaluation);
  const Owned<xmlXPathObject> found(xmlXPathEval(xml::chars(*request[0].as_text()), context.get()),
                                    xmlXPathFreeObject);
  if (!found || evaluation.error != 0) return failure(evaluation.error);
  if (request.size() < 3) return Value();
  Result<Value> out = result_of(found.get(), settings[0].raw(), evaluation);
  if (evaluation.rounded)
    return Error(ErrorKind::data, "xpath would round a number of 2^53 or more",
                 "select the node without computing, with `resultType: long`");
  return out;
}

}  // namespace drom::xpath
