#include "connectors/sql/sql_guesses.hpp"

#include <algorithm>
#include <array>

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "drom/base/json.hpp"
#include "expr/doubts.hpp"
#include "expr/guess.hpp"
#include "model/json_scalars.hpp"
#include "spi/load/call_sites.hpp"
#include "sql/row_spool.hpp"

namespace drom::sqlc {
namespace {

// A number and its text are the same to a database.
bool binds_alike(const Value& a, const Value& b) { return a == b || a.to_text() == b.to_text(); }

bool is_json_document(const Value& value) {
  const std::string_view text = trimmed(value.raw());
  return (text.starts_with('[') || text.starts_with('{')) && parse_json(text).ok();
}

bool is_in_path(const Headers::Entry& header, const Headers& headers) {
  return header.origin == HeaderOrigin::parameter && !header.second.raw().empty() &&
         (std::string(headers.text("CamelHttpPath")) + "/")
             .contains("/" + header.second.to_text() + "/");
}

// What a header is to the route; empty if it has merely come with the message.
std::string_view role_of(const Headers::Entry& header, const SqlInput& input) {
  const Exchange& exchange = input.exchange;
  // A broker's headers have this origin too.
  if (header.origin == HeaderOrigin::route || header.origin == HeaderOrigin::server)
    return input.sites->any_sets_header(header.first) ? "the header that a step has set" : "";
  // A row or an item has an id of its own, and the path has that of the whole.
  const bool whole = &input.body == &exchange.message.body && !exchange.message.answer &&
                     !exchange.properties.find("CamelSplitIndex");
  return whole && is_in_path(header, exchange.message.headers) ? "the parameter of the path" : "";
}

// Servers send such headers unasked, and rows often have fields of these names.
bool stands_in_for_field(const Headers::Entry& header, const Object& body, bool after_call) {
  if (header.origin != HeaderOrigin::answer && header.origin != HeaderOrigin::parameter)
    return false;
  const auto is_name = [&](std::string_view name) { return iequals(name, header.first); };
  constexpr std::array kUsual = {"date", "server",  "age",    "location",
                                 "link", "expires", "status", "via"};
  return ((header.origin == HeaderOrigin::answer || after_call) &&
          std::ranges::any_of(kUsual, is_name)) ||
         std::ranges::any_of(body, [&](const Object::Entry& entry) {
           return is_name(entry.first) && !binds_alike(entry.second, header.second);
         });
}

// The first moment of a day in a zone, as ${parseTime(x, 'yyyy-MM-dd', 'Europe/Berlin')} gives it.
bool is_start_of_local_day(std::string_view written, WallTime time) {
  if (!written.starts_with("${parseTime(") || time == std::chrono::floor<std::chrono::days>(time))
    return false;
  const size_t year = written.rfind("yy");
  if (year == std::string_view::npos) return false;
  const std::string_view pattern = written.substr(written.rfind(',', year) + 1);
  return pattern.find_first_of("HhKk") > pattern.find(',');
}

// A statement takes the text of an array for that array.
bool only_copies_arrays(const sql::Rows& rows, const std::set<std::string>& copied) {
  if (rows.columns.size() == 1 && copied.contains("")) return true;
  for (size_t c = 0; c < rows.columns.size(); ++c) {
    const auto is_array = [c](const List& row) {
      const std::string_view text = row[c].is_text() ? row[c].raw() : "";
      return text.ends_with('}') && (text.starts_with('{') || text.starts_with('['));
    };
    if (!copied.contains(ascii_lower(rows.columns[c])) && std::ranges::any_of(rows.rows, is_array))
      return false;
  }
  return !copied.empty();
}

}  // namespace

Result<void> check_shadowed(const std::string& name, const Value* field,
                            const Headers::Entry* header, const SqlInput& input) {
  if (!input.sites) return {};
  const auto report = [&](std::string_view hidden, const char* place) {
    return guessed(input.scope, Guess::shadowed_value,
                   ":#" + name + " takes " +
                       (field ? "a field of the body" : "a header or a parameter of the request") +
                       ", which differs from " + std::string(hidden),
                   "name the one that is meant: :#${" + (place + name) + "} or :#${" +
                       (field ? "body[" + name + "]" : "header." + name) + "}");
  };
  if (field && header && !binds_alike(*field, header->second))
    if (const std::string_view role = role_of(*header, input); !role.empty())
      return report(role, "header.");
  if (!field && input.body.is_object() &&
      stands_in_for_field(*header, *input.body.as_object(), input.exchange.message.answer))
    return guessed(
        input.scope, Guess::shadowed_value,
        ":#" + name +
            " takes a received header, because the body has no field of exactly this name",
        "name the one that is meant: :#${body[" + name + "]} or :#${header." + name + "}");
  const Value* const variable = input.exchange.variables.find(name);
  if (!variable || binds_alike(field ? *field : header->second, *variable)) return {};
  return report("the variable of this name", "variable.");
}

Result<void> check_set(const SqlParameter& parameter, const Value& value, const SqlInput& input) {
  const std::string& name = parameter.name;
  if (const List* const list = value.as_list()) {
    if (!parameter.alone_in || list->empty() || !list->front().is_object()) return {};
    return guessed(input.scope, Guess::mixed_kinds,
                   "IN compares with the elements of " + name + ", which are objects, such as rows",
                   "give it a list of values, as from ${jsonpath($[*].id)}");
  }
  if (is_json_document(value))
    return guessed(input.scope, Guess::text_as_list,
                   name + " is a JSON text, so its brackets and quotes become parts of the values",
                   "unmarshal it first, or read the body as ${jsonpath($[*])}");
  const std::string_view text = value.raw();
  if (parameter.list || !text.contains(',') ||
      text.find_first_not_of("0123456789, ") != std::string_view::npos)
    return {};
  return guessed(input.scope, Guess::literal_text,
                 name + " is a text of several numbers, and IN takes it as one value",
                 "write IN (:#in:" + name + ")");
}

Result<void> check_single(const SqlText& text, size_t index, const Value& value,
                          const SqlInput& input) {
  const std::string& name = text.parameters[index].name;
  if (value.is_list() && expr::selects_by_filter(name))
    return guessed(input.scope, Guess::mixed_kinds, expr::filtered_list().what,
                   "write :#${jsonpath(PATH)[0]} for the first match");
  if (value.as_time() && is_start_of_local_day(name, *value.as_time()) &&
      !trim(text.pieces[index], "= \n").ends_with('<') &&
      !trim(text.pieces[index], "= \n").ends_with('>'))
    return guessed(
        input.scope, Guess::unclear_time,
        ":#" + name + " is a moment, which a column for dates can store as the day before",
        "leave the zone out to get the date itself");
  if (value.former() == Value::Former::bytes)
    return guessed(input.scope, Guess::changed_value,
                   ":#" + name + " is the base64 text that jq has made of bytes",
                   "let jq only copy the bytes, or write @base64 there for the text");
  const std::string_view given = value.raw();
  if (!sql::Syntax::of(text.dialect).tells_types && changes_as_json_text(value))
    return guessed(
        input.scope, Guess::changed_value,
        ":#" + name + " comes from a JSON column, and would have another type in one",
        "write :#${jsonText(VALUE)} for a JSON column; for another, select the plain value, as with ->>");
  if ((given == "true" || given == "false") && sql::Syntax::of(text.dialect).dynamic_types &&
      trimmed(text.pieces[index]).ends_with('='))
    return guessed(
        input.scope, Guess::mixed_kinds,
        ":#" + name +
            " is a text that spells a Boolean, and this database stores a Boolean as 1 or 0",
        "convert it, as in :#${boolean:header.NAME}");
  constexpr size_t kShortest = 22, kDate = 10, kOffset = 6;
  if (sql::Syntax::of(text.dialect).drops_offsets && given.size() >= kShortest &&
      given[kDate - 3] == '-' && is_among(given.substr(given.size() - kOffset, 1), {"+", "-"}) &&
      !given.ends_with("00:00") && !iequals(trimmed(text.pieces[index + 1]).substr(0, 3), "as ") &&
      parse_iso8601(given))
    return guessed(
        input.scope, Guess::unclear_time,
        ":#" + name + " is a text with an offset, which a column without offsets drops unapplied",
        "write :#${convertTo(VALUE,Date)} for UTC, or CAST(... AS datetimeoffset) for such a column");
  if (given.size() < kShortest || given[kDate] != 'T' || given[given.size() - kOffset] != ' ' ||
      !parse_iso8601(std::string(given).replace(given.size() - kOffset, 1, "+")))
    return {};
  return guessed(input.scope, Guess::unclear_time,
                 ":#" + name + " is a time with a space in place of the + of its offset",
                 "in the query of a URL, the caller must write %2B for +");
}

Result<void> check_positions(size_t count, const SqlInput& input) {
  if (const List* const list = input.body.as_list(); list && list->size() > count)
    return guessed(
        input.scope, Guess::lossy_conversion,
        "the list has more values than the statement has positions, and the rest is dropped",
        "choose the values as in :#${body[0]}, or use batch=true or IN (:#in:${body})");
  if (!is_json_document(input.body)) return {};
  return guessed(input.scope, Guess::text_as_list,
                 "the body is a JSON text, and is cut at its commas to fill the positions",
                 "unmarshal it first");
}

Result<void> check_row_fields(const SqlText& text, const Value& row, const Exchange& exchange,
                              const EvalScope& scope) {
  if (!row.is_object()) return {};
  for (const SqlParameter& parameter : text.parameters) {
    constexpr std::string_view kOfBody = "${body";
    const std::string_view written = parameter.name;
    if (!written.starts_with(kOfBody)) continue;
    const std::string_view field = trim(written.substr(kOfBody.size()), ".[]'\"}");
    const Value* const polled = row.as_object()->find(field);
    const Object* const body = exchange.message.body.as_object();
    if (!polled || polled->is_null() || (body && body->find(field))) continue;
    const Result<Value> value = parameter.simple->evaluate(exchange, scope);
    if (value && value->is_null())
      return guessed(
          scope, Guess::shadowed_value,
          ":#" + parameter.name +
              " is NULL, because it reads the body that the route has left, not the polled row",
          "write :#" + std::string(field), parameter.simple.get());
  }
  return {};
}

Result<void> check_columns(const sql::Rows& rows, const std::set<std::string>& copied,
                           const EvalScope& scope, const Location* source) {
  const auto report = [&](const Hazard& rule, std::string_view what, std::string_view cure) {
    return source ? guessed(scope, rule, what, cure, *source) : guessed(scope, rule, what, cure);
  };
  for (size_t second = 1; second < rows.columns.size(); ++second) {
    size_t first = 0;
    while (rows.columns[first] != rows.columns[second]) ++first;
    // An outer join leaves the second of two equal keys NULL.
    const auto loses = [&](const List& row) {
      return !row[second].is_null() && !binds_alike(row[first], row[second]);
    };
    if (first == second) continue;
    bool lost = std::ranges::any_of(rows.rows, loses);
    for (size_t i = 0; !lost && rows.spooled && i < rows.spooled->size(); ++i) {
      const Result<List> row = rows.spooled->row(i);
      if (!row) return row.error();
      lost = loses(*row);
    }
    if (!lost) continue;
    const std::string what = "the columns " + std::to_string(first + 1) + " and " +
                             std::to_string(second + 1) +
                             " have one name and different values, and only the first is kept";
    if (Result<void> fine =
            report(Guess::shadowed_value, what, "give one of them another name with AS");
        !fine)
      return fine;
    break;
  }
  if (rows.has_unclear_time)
    if (Result<void> fine = report(
            Guess::changed_value,
            "the server gives a local time that the session's zone has twice or never, so its moment is unknown",
            "set timeZone: \"+00:00\" at the data source, or select CAST(COLUMN AS CHAR) for its digits");
        !fine)
      return fine;
  if (!rows.has_array_text || only_copies_arrays(rows, copied)) return {};
  return report(Guess::lossy_conversion,
                "an array of the database is read as a text, not as a list",
                "select to_json(COLUMN) or json_agg for a list, or COLUMN::text for the text");
}

}  // namespace drom::sqlc
