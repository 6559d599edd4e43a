// Finds the values of a statement in the message and expands lists.
#include <algorithm>
#include <cctype>

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "connectors/sql/sql_guesses.hpp"
#include "connectors/sql/sql_session_state.hpp"
#include "connectors/sql/sql_text.hpp"
#include "connectors/sql/sqlite_operands.hpp"
#include "drom/base/json.hpp"
#include "drom/spi/process_function.hpp"

namespace drom::sqlc {
namespace {

List split(std::string_view text, char separator) {
  List out;
  for (const std::string_view field : fields_of(text, separator)) out.emplace_back(trimmed(field));
  return out;
}

// Skips the header fields of an HTTP request. Browsers send `From`, `Date` or `Priority` by
// themselves, and these must not fill a column when the body lacks the field. Parameters of the
// path and the query are used, and so are the engine's own headers such as CamelHttpPath.
const Headers::Entry* usable_header(const std::string& name, const Headers& headers) {
  const auto found = std::ranges::find_if(
      headers, [&](const Headers::Entry& entry) { return iequals(entry.first, name); });
  if (found == headers.end()) return nullptr;
  if (found->origin == HeaderOrigin::request && !is_engine_header(name)) return nullptr;
  return &*found;
}

Error unknown(const std::string& name, const SqlInput& input) {
  std::string hint = "check the name, or use an expression like :#${header.name}";
  if (!input.body.is_object()) hint = "a text body has no fields: unmarshal it, or use :#${...}";
  if (input.body.is_list())
    hint =
        "a list has no fields: use batch=true or split, or outputType=SelectOne in the query before";
  if (input.exchange.message.headers.find(name))
    hint = "the request has a header of this name: write :#${header." + name + "} if it is meant";
  return Error(ErrorKind::data,
               "no value for the SQL parameter '" + name + "' in body, headers or variables",
               std::move(hint));
}

Result<Value> named(const std::string& name, const SqlInput& input) {
  const Object* const object = input.body.as_object();
  const Value* const field = object ? object->find(name) : nullptr;
  const Headers::Entry* const entry = usable_header(name, input.exchange.message.headers);
  if (field || entry) {
    if (Result<void> allowed = check_shadowed(name, field, entry, input); !allowed)
      return std::move(allowed.error());
    return field ? *field : entry->second;
  }
  if (const Value* value = input.exchange.variables.find(name)) return *value;
  // Databases differ in the case of column names, so `:#id` also matches `ID`.
  Result<Value> document = input.body;
  if (input.body.is_readable() && input.exchange.properties.find(cpp_detail::kReadAsType))
    document = read_json(input.body.letters());
  if (const Object* const fields = document ? document->as_object() : nullptr) {
    if (const Value* const value = fields->find(name)) return *value;
    for (const auto& [key, value] : *fields)
      if (iequals(key, name)) return value;
  }
  return unknown(name, input);
}

// Values by position: the elements of a list, the parts of a text if there are several positions,
// or the body itself.
Result<List> positioned(size_t count, const SqlInput& input) {
  const Value& body = input.body;
  if (count == 0) return List();
  if (count == 1 && !body.is_list() && !body.is_object()) return List{body};
  const bool text = body.is_readable();
  if (!body.is_list() && !text)
    return Error(ErrorKind::data, "values by position need a list as the body",
                 "use names (:#name) for an object");
  if (Result<void> allowed = check_positions(count, input); !allowed)
    return std::move(allowed.error());
  List values = text ? split(body.letters(), input.separator) : *body.as_list();
  if (values.size() == count || (values.size() > count && !text)) return values;
  return Error(ErrorKind::data, "the SQL statement wants " + std::to_string(count) +
                                    " values, and the body has " + std::to_string(values.size()));
}

List elements(const Value& value, char separator) {
  if (const List* list = value.as_list()) return *list;
  if (value.is_null()) return {};
  if (!value.is_readable()) return {value};
  List out = split(value.letters(), separator);
  std::erase_if(out, [](const Value& element) { return element.raw().empty(); });
  return out;
}

bool is_spread(const SqlParameter& parameter, const Value& value) {
  return parameter.list || (parameter.alone_in && value.is_list());
}

// A statement while lists are expanded: the pieces of its text surround the values.
struct Statement {
  std::vector<std::string> pieces;
  List values;
};

// Strips trailing blanks and the word or symbol `end`.
std::string_view without(std::string_view text, std::string_view end) {
  constexpr const char* kBlanks = " \t\r\n";
  const std::string_view whole = text.substr(0, text.find_last_not_of(kBlanks) + 1);
  if (whole.size() <= end.size()) return whole;
  const std::string_view rest = whole.substr(0, whole.size() - end.size());
  const auto last = static_cast<unsigned char>(rest.back());
  const bool in_word = end != "(" && (std::isalnum(last) || last == '_');
  if (in_word || !iequals(whole.substr(rest.size()), end)) return whole;
  return rest.substr(0, rest.find_last_not_of(kBlanks) + 1);
}

// `id NOT IN (` as PostgreSQL takes it for an array: `id <> ALL (`.
std::string for_array(std::string_view before) {
  const std::string_view condition = without(without(before, "("), "in");
  const std::string_view operand = without(condition, "not");
  const bool negated = operand.size() < condition.size();
  return std::string(operand) + (negated ? " <> ALL (" : " = ANY (");
}

// Writes an empty set after the `IN (` or `NOT IN (` that ends `before`, so that IN is false and
// NOT IN is true. `IN (NULL)` would be neither true nor false.
void add_empty_set(std::string& before, const sql::Syntax& syntax) {
  before = (syntax.arrays ? for_array(before) : before) + syntax.empty_set();
}

// Drivers and servers have limits for the number of parameters, and SQLite takes long to read many.
// A long list is therefore one parameter where the database can unpack it.
bool goes_as_one(const SqlParameter& parameter, const List& parts, const sql::Syntax& syntax) {
  constexpr size_t kSpreadMax = 1000;
  return parameter.alone_in && parts.size() > kSpreadMax && (syntax.arrays || syntax.unpack) &&
         std::ranges::all_of(parts, [](const Value& part) {
           return part.is_null() || part.is_number() || part.is_readable();
         });
}

// One value per element of a list.
Statement spread(const SqlText& text, List values, char separator) {
  const sql::Syntax& syntax = sql::Syntax::of(text.dialect);
  Statement out;
  out.pieces.push_back(text.pieces.front());
  for (size_t i = 0; i < text.parameters.size(); ++i) {
    List parts;
    const bool was_null = values[i].is_null();
    if (is_spread(text.parameters[i], values[i]))
      parts = elements(values[i], separator);
    else
      parts.push_back(std::move(values[i]));
    if (parts.empty() && text.parameters[i].alone_in && !was_null) {
      add_empty_set(out.pieces.back(), syntax);
      out.pieces.back() += text.pieces[i + 1];
      continue;
    }
    if (goes_as_one(text.parameters[i], parts, syntax)) {
      const bool array = syntax.arrays;
      std::string& before = out.pieces.back();
      before = array ? for_array(before) : before + syntax.unpack();
      out.values.emplace_back(std::move(parts));
      out.pieces.push_back((array ? "" : ")") + text.pieces[i + 1]);
      continue;
    }
    if (parts.empty()) parts.emplace_back();  // IN (NULL) matches nothing
    for (size_t k = 0; k < parts.size(); ++k) {
      if (k > 0) out.pieces.emplace_back(", ");
      out.values.push_back(std::move(parts[k]));
    }
    out.pieces.push_back(text.pieces[i + 1]);
  }
  return out;
}

std::string join(const std::vector<std::string>& pieces) {
  std::string out = pieces.front();
  for (size_t i = 1; i < pieces.size(); ++i) out += "$" + std::to_string(i) + pieces[i];
  return out;
}

}  // namespace

Result<sql::Command> bind_sql(const SqlText& text, const SqlInput& input) {
  using Kind = SqlParameter::Kind;
  const auto positions = std::ranges::count(text.parameters, Kind::position, &SqlParameter::kind);
  Result<List> by_position = positioned(static_cast<size_t>(positions), input);
  if (!by_position) return std::move(by_position.error());
  if (Result<void> lasts = check_session_state(text, input); !lasts) return lasts.error();
  sql::Command out;
  out.server_zone = true;
  out.origin = {&input.scope.env, input.scope.route, input.scope.step};
  out.closes_session = text.closes_session;
  List values;
  values.reserve(text.parameters.size());
  bool has_list = false;
  size_t position = 0;
  for (const SqlParameter& parameter : text.parameters) {
    const Exchange& read = input.read.empty() ? input.exchange : *input.read[values.size()];
    Result<Value> value = parameter.kind == Kind::position ? std::move((*by_position)[position++])
                          : parameter.kind == Kind::name
                              ? named(parameter.name, input)
                              : parameter.simple->evaluate(read, input.scope);
    if (!value) return std::move(value.error());
    Result<void> allowed = parameter.list || parameter.alone_in
                               ? check_set(parameter, *value, input)
                               : check_single(text, values.size(), *value, input);
    if (!allowed) return std::move(allowed.error());
    has_list = has_list || is_spread(parameter, *value);
    values.push_back(std::move(*value));
  }
  Statement spread_out;
  if (has_list) {
    spread_out = spread(text, std::move(values), input.separator);
    out.params = std::move(spread_out.values);
  } else {
    out.params = std::move(values);
  }
  const std::vector<std::string>& pieces = has_list ? spread_out.pieces : text.pieces;
  if (sql::Syntax::of(text.dialect).dynamic_types &&
      std::ranges::any_of(out.params, wants_conversion))
    out.sql = sqlite_statement(pieces, out.params);
  else
    out.sql = has_list ? join(pieces) : text.fixed;
  return out;
}

}  // namespace drom::sqlc
