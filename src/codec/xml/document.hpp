// Parses untrusted XML with libxml2: no DTD, and so no entities, files or network. Any thread.
//
// A plugin declares `USES xml` and calls prepare() at load time. It must not use the library's
// variables (xmlFree, xmlXPathNAN), which would load libxml2 at every start.
#pragma once

#include <libxml/globals.h>
#include <libxml/tree.h>

#include <memory>
#include <string>
#include <string_view>

#include "base/c_locale.hpp"
#include "drom/base/value.hpp"

namespace drom::xml {

inline constexpr int kDepthMax = 256;
inline constexpr size_t kNodesMax = 2'000'000;  // without texts; about 400 bytes each with them

struct Free {
  void operator()(xmlDoc* document) const;
  void operator()(xmlChar* text) const;
};
using Document = std::unique_ptr<xmlDoc, Free>;
using Text = std::unique_ptr<xmlChar, Free>;

// Some errors of the library go to stderr unless the thread has a handler for them.
class Silence {
 public:
  Silence() : handler_(xmlGenericError), context_(xmlGenericErrorContext) {
    xmlSetGenericErrorFunc(nullptr, ignore);
  }
  static bool holds() { return xmlGenericError == ignore; }  // on this thread
  ~Silence() { xmlSetGenericErrorFunc(context_, handler_); }
  Silence(const Silence&) = delete;

 private:
  static void ignore(void*, const char*, ...) {}

  xmlGenericErrorFunc handler_;
  void* context_;
  CLocale locale_;  // the library writes numbers with printf
};

// Loads and initialises the library.
Result<void> prepare();

// Bytes without a known charset are decoded as their byte order mark or XML declaration says.
// CDATA sections become text. Errors are of kind data and name line and column.
Result<Document> parse(const Value& body, size_t nodes_max = kNodesMax);

inline std::string_view view(const xmlChar* text) {
  return text ? reinterpret_cast<const char*>(text) : "";
}
inline const xmlChar* chars(const std::string& text) {
  return reinterpret_cast<const xmlChar*>(text.c_str());
}

// A finite number as XPath 1.0 writes it (4.2). The library would write 3000000000 as 3e+09.
std::string number_text(double value);

// From release 2.14 on, the library finds its own XPath functions first. So a function that replaces
// one has this prefix, and expressions pass through with_replaced_calls().
inline constexpr std::string_view kReplacementPrefix = LIBXML_VERSION >= 21400 ? "drom-" : "";
// `expression` with that prefix before each call of a function for which `is_replaced` holds.
std::string with_replaced_calls(std::string_view expression,
                                bool (*is_replaced)(std::string_view name));

// A message of the library as one short line.
std::string one_line(const char* message);

}  // namespace drom::xml
