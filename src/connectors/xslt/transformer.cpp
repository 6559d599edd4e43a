#include "connectors/xslt/transformer.hpp"

#include <dlfcn.h>
#include <libexslt/exslt.h>
#include <libxml/parser.h>
#include <libxml/uri.h>
#include <libxslt/documents.h>
#include <libxslt/imports.h>
#include <libxslt/security.h>
#include <libxslt/transform.h>
#include <libxslt/variables.h>
#include <libxslt/xsltutils.h>

#include <array>
#include <cstdarg>
#include <cstdio>
#include <map>

#include "base/charset.hpp"
#include "base/lazy_library.hpp"
#include "codec/xml/document.hpp"
#include "connectors/xslt/budget.hpp"
#include "connectors/xslt/plain_numbers.hpp"

namespace drom::xslt {
namespace {

constexpr std::string_view kXslNamespace = "http://www.w3.org/1999/XSL/Transform";
constexpr size_t kReportBytesMax = 400;
constexpr size_t kRestAfterFailure = 50;

template <class T>
using Held = std::unique_ptr<T, void (*)(T*)>;

// The library's callbacks are global, and a thread serves one request at a time.
struct Request {
  const Sandbox::Ask* ask = nullptr;
  xsltTransformContext* run = nullptr;
  std::string report = {};            // what the library has printed
  std::optional<Error> refusal = {};  // the library would go on without the file

  static Request& current() {
    thread_local Request one;
    return one;
  }
  void refuse(Error error) {
    if (!refusal) refusal = std::move(error);
  }
  Error failure(const std::string& subject) const {
    if (refusal) return *refusal;
    // What follows is advice on the library's variables, and a dump of the stack.
    const std::string text = report.substr(0, report.find("You can adjust"));
    return Error(ErrorKind::data, subject + ": " + xml::one_line(text.c_str()));
  }
};

// NOLINTNEXTLINE(cert-dcl50-cpp): the signature is the library's
// The library has one handler for the whole process, and the program can use the library too.
struct Reports {
  static Reports& of_program() {
    static Reports one;  // lint: allow(global) as the library's handler is
    return one;
  }
  xmlGenericErrorFunc handler = nullptr;
  void* context = nullptr;
};

[[gnu::format(printf, 2, 3)]] void note_report(void*, const char* format, ...) {
  std::array<char, kReportBytesMax> text{};
  va_list arguments;
  va_start(arguments, format);
  static_cast<void>(std::vsnprintf(text.data(), text.size(), format, arguments));
  va_end(arguments);
  if (const Reports& own = Reports::of_program(); own.handler && !xml::Silence::holds())
    return own.handler(own.context, "%s", text.data());
  Request& request = Request::current();
  // xsl:message arrives here too, and must not crowd out a later error.
  const bool fine = request.run && request.run->state == XSLT_STATE_OK;
  if (fine && text[0] != '\n') request.report.clear();
  if (request.report.size() < 2 * kReportBytesMax) request.report += text.data();
}

void* or_exceed(void* memory) {
  if (!memory) Sandbox::exceed(Sandbox::Budget::memory);
  return memory;
}

std::string path_of(const xmlChar* url) {
  const xml::Text plain(reinterpret_cast<xmlChar*>(
      xmlURIUnescapeString(reinterpret_cast<const char*>(url), 0, nullptr)));
  return std::string(xml::view(plain.get()));
}

// Lets the engine read the files that the sheet names as document('NAME').
void announce_documents(std::string_view text, const xmlChar* base) {
  constexpr std::string_view kCall = "document(";
  for (size_t at = 0; (at = text.find(kCall, at)) != std::string_view::npos;) {
    at += kCall.size();
    if (at == text.size() || (text[at] != '\'' && text[at] != '"')) continue;
    const std::string name(text.substr(at + 1, text.find(text[at], at + 1) - at - 1));
    const xml::Text url(xmlBuildURI(xml::chars(name), base));
    if (url) (*Request::current().ask)("file", path_of(url.get()));
  }
}

bool is_version_one(xmlDoc* sheet, const std::string& path) {
  xmlNode* const root = xmlDocGetRootElement(sheet);
  const bool full = root->ns && xml::view(root->ns->href) == kXslNamespace;
  const xml::Text version(xmlGetNsProp(root, xml::chars("version"),
                                       full ? nullptr : xml::chars(std::string(kXslNamespace))));
  if (!version || xml::view(version.get()).starts_with('1')) return true;
  Request::current().refuse(Error(
      ErrorKind::data,
      path + " is XSLT " + std::string(xml::view(version.get())) + ", and only 1.0 is supported",
      "write version=\"1.0\" if it uses nothing newer; EXSLT has functions, sets and dates"));
  return false;
}

// These files are the author's, so they may declare entities. No external one is loaded.
xmlDoc* load_document(const xmlChar* url, xmlDict*, int, void*, xsltLoadType type) {
  Request& request = Request::current();
  const std::string path = path_of(url);
  const Value content = (*request.ask)("file", path);
  if (content.is_null()) {
    request.refuse(Error(ErrorKind::data,
                         "the stylesheet cannot read '" + xml::one_line(path.c_str()) + "'",
                         "only local files are read, when the route loads: those of xsl:include, "
                         "xsl:import, and document() with a quoted name"));
    return nullptr;
  }
  const std::string_view text = content.raw();
  xml::Document document(xmlReadMemory(
      text.data(), static_cast<int>(text.size()), reinterpret_cast<const char*>(url), nullptr,
      XML_PARSE_NONET | XML_PARSE_NOENT | XML_PARSE_NOCDATA | XML_PARSE_BIG_LINES));
  if (!document) request.refuse(request.failure("the file is not well-formed XML"));
  if (!document || type == XSLT_LOAD_DOCUMENT) return document.release();
  announce_documents(text, url);
  wrap_written_values(document.get());
  return is_version_one(document.get(), path) ? document.release() : nullptr;
}

// The first value of an attribute of xsl:output, in the order of imports.
template <class T>
T output_setting(xsltStylesheet* sheet, T xsltStylesheet::* field, T unset) {
  for (; sheet; sheet = xsltNextImport(sheet))
    if (sheet->*field != unset) return sheet->*field;
  return unset;
}

Result<xsltStylesheet*> compile_sheet(const std::string& path) {
  const Request& request = Request::current();
  const xml::Text url(xmlURIEscapeStr(xml::chars(path), xml::chars("/")));
  xmlDoc* const document = load_document(url.get(), nullptr, 0, nullptr, XSLT_LOAD_START);
  xsltStylesheet* const sheet = document ? xsltParseStylesheetDoc(document) : nullptr;
  if (!sheet || sheet->errors > 0 || request.refusal)
    return request.failure("the stylesheet is invalid");
  const std::string encoding(
      xml::view(output_setting<xmlChar*>(sheet, &xsltStylesheet::encoding, nullptr)));
  if (encoding.empty()) {
    sheet->encoding = xmlStrdup(xml::chars("UTF-8"));
  } else if (!is_known_charset(encoding)) {
    return Error(ErrorKind::data, "xsl:output names the unknown encoding '" + encoding + "'");
  }
  return sheet;
}

Value parameter_names(xsltStylesheet* sheet) {
  List out;
  for (; sheet; sheet = xsltNextImport(sheet))
    for (const xsltStackElem* one = sheet->variables; one; one = one->next)
      if (one->comp && one->comp->type == XSLT_FUNC_PARAM && !one->nameURI)
        out.emplace_back(xml::view(one->name));
  return out;
}

Result<Value> serialized(xmlDoc* result, xsltStylesheet* sheet, bool as_bytes) {
  // Like Java, add no line breaks to XML unless the sheet indents.
  const bool compact = result->type != XML_HTML_DOCUMENT_NODE &&
                       output_setting(sheet, &xsltStylesheet::indent, -1) != 1;
  const int indent = std::exchange(sheet->indent, compact ? 0 : sheet->indent);
  xmlChar* buffer = nullptr;
  int size = 0;
  const int status = xsltSaveResultToString(&buffer, &size, result, sheet);
  sheet->indent = indent;
  const xml::Text owned(buffer);
  if (status < 0) return Request::current().failure("the result cannot be written");
  std::string bytes(buffer ? reinterpret_cast<const char*>(buffer) : "", static_cast<size_t>(size));
  const auto setting = [&](xmlChar* xsltStylesheet::* field) {
    return xml::view(output_setting<xmlChar*>(sheet, field, nullptr));
  };
  if (!as_bytes && !is_utf8_charset(setting(&xsltStylesheet::encoding))) {
    Result<std::string> text = decode_text(bytes, setting(&xsltStylesheet::encoding));
    if (!text) return text.error();
    bytes = std::move(*text);
    declare_charset(bytes, setting(&xsltStylesheet::encoding));  // in which `file:` writes it
  }
  if (compact && setting(&xsltStylesheet::method) != "text" && bytes.starts_with("<?xml "))
    if (const size_t end = bytes.find('>'); bytes.compare(end + 1, 1, "\n") == 0)
      bytes.erase(end + 1, 1);
  return as_bytes ? Value(Bytes(std::move(bytes))) : Value(std::move(bytes));
}

int refuse_effect(xsltSecurityPrefs*, xsltTransformContext*, const char*) {
  Request::current().refuse(Error(ErrorKind::data, "a stylesheet cannot write documents",
                                  "return one result, and send it to `file`"));
  return 0;
}

xsltSecurityPrefs* rules_against(std::initializer_list<xsltSecurityOption> effects) {
  xsltSecurityPrefs* const rules = xsltNewSecurityPrefs();
  for (const auto effect : effects) xsltSetSecurityPrefs(rules, effect, refuse_effect);
  return rules;
}

// `rules` are those of the engine's process; null in a child.
Result<Value> transform(xsltStylesheet* sheet, const List& job, xsltSecurityPrefs* rules) {
  const Result<xml::Document> document = xml::parse(job[1]);
  if (!document) return document.error();
  Request& request = Request::current();
  const Held<xsltTransformContext> run(xsltNewTransformContext(sheet, document->get()),
                                       xsltFreeTransformContext);
  if (!run) return request.failure("the transformation cannot start");
  request.run = run.get();
  add_plain_numbers(run->xpathCtxt);
  for (const auto& [name, value] : *job[2].as_object()) {
    if (value.is_bool())
      xsltEvalOneUserParam(run.get(), xml::chars(name), xml::chars(value.to_text() + "()"));
    else
      xsltQuoteOneUserParam(run.get(), xml::chars(name), xml::chars(value.to_text()));
  }
  std::optional<Budget> budget;
  if (rules) {
    xsltSetCtxtSecurityPrefs(rules, run.get());
    budget.emplace(*run);
  }
  const xml::Document result(
      xsltApplyStylesheetUser(sheet, document->get(), nullptr, nullptr, nullptr, run.get()));
  budget.reset();
  request.run = nullptr;
  if (run->state == XSLT_STATE_STOPPED && !request.refusal)
    return request.failure("the stylesheet has stopped");
  if (!result || run->state != XSLT_STATE_OK || request.refusal)
    return request.failure("the stylesheet has failed");
  return serialized(result.get(), sheet, *job[3].as_bool());
}

Result<Value> serve_request(const List& request, const Sandbox::Ask& ask) {
  Request::current() = {.ask = &ask};
  static std::map<std::string, xsltStylesheet*> sheets;  // lint: allow(global) until the child ends
  xsltStylesheet*& sheet = sheets[request[0].to_text()];
  if (!sheet) {
    const Result<xsltStylesheet*> compiled = compile_sheet(request[0].to_text());
    if (!compiled) return compiled.error();
    sheet = *compiled;
  }
  if (request.size() == 1) return parameter_names(sheet);
  return transform(sheet, request, nullptr);
}

void forbid_access() {
  xmlSetExternalEntityLoader([](const char* url, const char*, xmlParserCtxt*) -> xmlParserInput* {
    Request::current().refuse(Error(ErrorKind::data,
                                    "the external entity '" + xml::one_line(url) + "' is not read",
                                    "declare its value in the file, or use xsl:include"));
    return nullptr;
  });
  xsltSetLoaderFunc(load_document);
  xsltSetDefaultSecurityPrefs(rules_against(
      {XSLT_SECPREF_WRITE_FILE, XSLT_SECPREF_CREATE_DIRECTORY, XSLT_SECPREF_WRITE_NETWORK}));
}

// The first call prepares the library.
xsltSecurityPrefs* rules_in_process() {
  static xsltSecurityPrefs* const rules = [] {
    Budget::watch_allocations();
    xsltInit();
    // By name, because a use of the library's variables would load it at every start.
    const auto* const handler =
        static_cast<xmlGenericErrorFunc*>(dlsym(RTLD_DEFAULT, "xsltGenericError"));
    auto* const context = static_cast<void**>(dlsym(RTLD_DEFAULT, "xsltGenericErrorContext"));
    if (handler && context) Reports::of_program() = {*handler, *context};
    xsltSetGenericErrorFunc(Reports::of_program().context, note_report);
    return rules_against({XSLT_SECPREF_READ_FILE, XSLT_SECPREF_READ_NETWORK,
                          XSLT_SECPREF_WRITE_FILE, XSLT_SECPREF_CREATE_DIRECTORY,
                          XSLT_SECPREF_WRITE_NETWORK});
  }();
  return rules;
}

}  // namespace

Sandbox::Serve make_transformer() {
  xmlMemSetup([](void* memory) { std::free(memory); },
              [](size_t size) { return or_exceed(std::malloc(size)); },
              [](void* memory, size_t size) { return or_exceed(std::realloc(memory, size)); },
              [](const char* text) { return static_cast<char*>(or_exceed(strdup(text))); });
  static_cast<void>(xml::prepare());  // the engine has reported failures
  static_cast<void>(load_libraries("xslt"));
  xmlSetGenericErrorFunc(nullptr, note_report);
  xsltSetGenericErrorFunc(nullptr, note_report);
  forbid_access();
  // Not dyn and saxon, whose evaluate() would run a message as XPath.
  exsltCommonRegister();
  exsltDateRegister();
  exsltFuncRegister();
  exsltMathRegister();
  exsltSetsRegister();
  exsltStrRegister();
  return serve_request;
}

// An extension that is missing fails the run, unless the sheet asks for it first.
std::unique_ptr<InProcess> InProcess::make(const std::string& path, const Value& text) {
  using namespace std::string_view_literals;
  for (const std::string_view sign : {"-available"sv, "fallback"sv, "\0"sv})
    if (text.raw().contains(sign)) return nullptr;
  if (!load_libraries("xslt")) return nullptr;
  rules_in_process();
  const xml::Silence silence;
  const Sandbox::Ask ask = [&text](std::string_view, std::string_view) { return text; };
  Request::current() = {.ask = &ask};
  const Result<xsltStylesheet*> sheet = compile_sheet(path);
  Request::current() = {};
  return sheet ? std::make_unique<InProcess>(*sheet) : nullptr;
}

InProcess::~InProcess() { xsltFreeStylesheet(sheet_); }

std::optional<Value> InProcess::run(const List& request) {
  const Value& input = request[1];
  size_t bytes = input.raw().size();
  for (const auto& [name, value] : *request[2].as_object()) bytes += value.raw().size();
  // The child gets bytes of another character set as text.
  const bool plain = input.is_text() || (input.is_bytes() && !input.as_bytes()->encoded());
  if (!plain || bytes > Budget::kInputBytesMax) return std::nullopt;
  if (rests_ > 0) {
    --rests_;
    return std::nullopt;
  }
  const xml::Silence silence;
  Request::current() = {};
  Result<Value> out = transform(sheet_, request, rules_in_process());
  if (out) return std::move(*out);
  rests_ = kRestAfterFailure;
  return std::nullopt;
}

}  // namespace drom::xslt
