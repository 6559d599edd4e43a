#include "connectors/sql/sql_batch.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "expr/guess.hpp"

namespace drom::sqlc {
namespace {

// `part` is one of Reads::body_parts.
bool is_part_of_list(std::string_view part, const List& list) {
  const std::string_view name = part.substr(0, part.find('('));
  const bool counts = part == "size()" || part == "length()";
  const bool is_position = name.find_first_not_of("0123456789*-") == kNone ||
                           name.starts_with("last-") ||
                           is_among(name, {"last", "getFirst", "getLast"});
  // A row has positions too.
  if (!counts && (!is_position || list.front().is_list())) return false;
  return std::ranges::none_of(list, [name](const Value& element) {
    return element.is_object() ? element.as_object()->find(name) != nullptr
                               : element.raw().contains('"' + std::string(name) + '"');
  });
}

}  // namespace

Result<std::vector<sql::Command>> bind_batch(const SqlText& text, const SqlInput& whole) {
  const List& list = *whole.body.as_list();
  std::vector<sql::Command> out;
  if (list.empty()) return out;
  std::optional<Exchange> part;
  std::vector<const Exchange*> read(text.parameters.size(), &whole.exchange);
  for (size_t i = 0; i < read.size(); ++i) {
    const SqlParameter& parameter = text.parameters[i];
    if (!parameter.simple || !parameter.simple->reads_body()) continue;
    if (!part) part.emplace(whole.exchange.copy()).message.body = list.front();
    const auto fits_only_list = [&] {
      if (parameter.simple->evaluate(*part, whole.scope)) return false;
      const Result<Value> value = parameter.simple->evaluate(whole.exchange, whole.scope);
      return value && !value->is_null();
    };
    const auto of_list = [&](std::string_view one) { return is_part_of_list(one, list); };
    if (std::ranges::none_of(parameter.simple->reads().body_parts, of_list) && !fits_only_list()) {
      read[i] = &*part;
    } else if (Result<void> allowed = guessed(
                   whole.scope, Guess::unlike_camel,
                   ":#" + parameter.name +
                       " reads the whole list, but in a batch `body` is one element",
                   "put this value into a variable before the step, and write :#${variable.NAME}");
               !allowed) {
      return std::move(allowed.error());
    }
  }
  out.reserve(list.size());
  for (const Value& element : list) {
    if (part) part->message.body = element;
    Result<sql::Command> command =
        bind_sql(text, {element, whole.exchange, whole.scope, whole.separator, whole.sites, read});
    if (!command) return std::move(command.error());
    out.push_back(std::move(*command));
  }
  return out;
}

}  // namespace drom::sqlc
