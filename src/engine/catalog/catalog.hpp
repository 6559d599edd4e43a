// Feature names of Camel and a few other products, with alternatives for those that Dromedary
// lacks. Used by route file diagnostics, `drom doc` and the Camel reference page. The table
// (catalog_names.cpp) holds only names and hints; the registry decides which features exist. Pure
// functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drom/spi/registry.hpp"

namespace drom::catalog {

enum class Kind : uint8_t {
  component,
  step,
  item,      // of the top level of a route file, and the kinds of resources
  language,  // of expressions
  format,    // of marshal and unmarshal
  option,    // of steps, their enclosing nodes, and expressions
  endpoint,  // options that Camel has for many endpoints
  source,    // components that other products read from, and Dromedary only sends to
  target,    // the other way round
  other,     // names of other products, for any of these
};

enum class Relation : uint8_t {
  nearest,
  same,      // the same thing under another name
  namesake,  // Dromedary has something else under this name
};

struct Entry {
  std::string_view name;
  std::string_view title;  // Kind::other: the product that has the name
  std::string_view use;    // see advice()
  Relation relation = Relation::nearest;
};

std::vector<Entry> entries(Kind kind);
std::optional<Entry> find(Kind kind, std::string_view name);
// An option that Camel has for `owner`: a node, "expression", or the scheme of a component.
std::optional<Entry> find_option(Kind kind, std::string_view owner, std::string_view name);
// Adds candidates for did_you_mean(), except very short names, which match almost anything.
void add_suggestions(Kind kind, std::vector<std::string>& names);

// A component, step, language or format by its name or an alias; doCatch is a step for Camel, too.
bool is_here(const Registry& registry, Kind kind, std::string_view name);
// "doTry" for doCatch; empty: none.
std::string step_with_clause(const Registry& registry, std::string_view name);

// Returns the first alternative that the registry fully supports, with feature names in brackets
// ("use [timer] with `time`"). Can be empty.
std::string_view advice(const Registry& registry, const Entry& entry);
// The same for a message: "use `timer` with `time`". Empty also for a name that is not in the
// table.
std::string hint(const Registry& registry, const std::optional<Entry>& entry);

// A configuration error without its location.
struct Report {
  const char* code;
  std::string what;
  std::string hint;
  LoadCause cause = LoadCause::mistake;
};
// Explains a component, step or language that is not registered: it is Camel's, another product's,
// or misspelt.
Report unknown(const Registry& registry, Kind kind, std::string_view name);
// The alternative to an endpoint that supports only the other direction: the hint of `error`, or
// the table's.
std::string direction_hint(const Registry& registry, Kind kind, const std::string& uri,
                           const Error& error);
// "the step 'loop' is known in Camel, not supported yet"
std::string not_supported(std::string_view kind, std::string_view name);

}  // namespace drom::catalog
