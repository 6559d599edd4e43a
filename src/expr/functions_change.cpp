// The functions that change the exchange, which only the step `script` allows, or make it fail.
#include <algorithm>

#include "expr/convert.hpp"
#include "expr/functions.hpp"
#include "expr/variables.hpp"

namespace drom::expr {
namespace {

// setHeader(name[, type], value) and setVariable(name[, type], value). Null removes the name.
template <bool kHeader>
Result<Operand> set_named(const Call& c) {
  Changes* const changes = c.frame().root.changes;
  if (!changes)
    return data_error("setHeader() and setVariable() work only in the step script",
                      "use script, or the step of the same name");
  const Result<std::string> name = c.text(0);
  if (!name) return name.error();
  const Result<std::string> type_name = c.size() > 2 ? c.text(1) : std::string("Object");
  if (!type_name) return type_name.error();
  const std::optional<TypeName> type = type_named(*type_name);
  if (!type) return data_error("there is no type '" + *type_name + "'");
  const Result<Operand> given = c.value(c.size() - 1);
  Result<Value> value = given ? convert(given->get(), *type) : given.error();
  if (!value) return value.error();
  Exchange& exchange = changes->exchange;
  const auto renew = [&](auto& names, auto& retired) {
    for (const auto& entry : names) c.frame().spend(entry.first.size() + weight_of(entry.second));
    retired.push_back(std::move(names));
    names = retired.back();
  };
  if constexpr (kHeader) {
    renew(exchange.message.headers, changes->old_headers);
    exchange.message.headers.set(*name, *value);
    if (value->is_null()) exchange.message.headers.erase(*name);
  } else {
    renew(exchange.variables, changes->old_variables);
    if (const auto set = set_variable(exchange, c.frame().scope, *name, *value); !set)
      return set.error();
    if (value->is_null()) exchange.variables.erase(*name);
  }
  return Operand(Value());
}

// `value` for writing, if it is the body or a header, property or variable of the exchange.
Value* place_of(const Value& value, Exchange& exchange) {
  const auto is_it = [&](const auto& entry) { return &entry.second == &value; };
  const bool own = &value == &exchange.message.body ||
                   std::ranges::any_of(exchange.message.headers, is_it) ||
                   std::ranges::any_of(exchange.properties, is_it) ||
                   std::ranges::any_of(exchange.variables, is_it);
  return own ? const_cast<Value*>(&value) : nullptr;
}

// Edits a copy of the first argument, or of the body if there are only `count` arguments. A script
// also stores the copy in the place of the original.
Result<Operand> edit(const Call& c, Value empty, size_t count, void (*change)(Value&, List&)) {
  List arguments;
  for (size_t i = c.size() - count; i < c.size(); ++i) {
    Result<Operand> argument = c.value(i);
    if (!argument) return argument;
    arguments.push_back(std::move(*argument).take());
  }
  const Result<Operand> source = c.value_or_body(c.size() > count ? 0 : count);
  if (!source) return source;
  // Without the copy, a loop that collects takes linear time.
  if (c.is_whole_script() && source->get().kind() == empty.kind())
    if (Value* const place = place_of(source->get(), c.frame().changes->exchange)) {
      change(*place, arguments);
      return Operand(Value());
    }
  Result<Value> out = convert(source->get().is_null() ? empty : source->get(),
                              empty.is_list() ? TypeName::list : TypeName::map);
  if (!out) return out.error();
  change(*out, arguments);
  if (Changes* const changes = c.frame().root.changes)
    if (Value* const place = place_of(source->get(), changes->exchange))
      changes->old_values.push_back(std::exchange(*place, *out));
  return Operand(std::move(*out));
}

Result<Operand> list_add(const Call& c) {
  return edit(c, List(), 1, [](Value& list, List& with) { list.list().push_back(with[0]); });
}

// As in Camel, a whole number is an index.
Result<Operand> list_remove(const Call& c) {
  return edit(c, List(), 1, [](Value& value, List& with) {
    List& list = value.list();
    const int64_t at = with[0].to_int().value_or(std::ranges::find(list, with[0]) - list.begin());
    if (at >= 0 && at < std::ssize(list)) list.erase(list.begin() + at);
  });
}

Result<Operand> map_add(const Call& c) {
  return edit(c, Object(), 2,
              [](Value& map, List& with) { map.object().set(with[0].to_text(), with[1]); });
}

Result<Operand> map_remove(const Call& c) {
  return edit(c, Object(), 1,
              [](Value& map, List& with) { map.object().erase(with[0].to_text()); });
}

Error thrown(const Result<std::string>& message, const Result<std::string>& type) {
  if (!message || !type) return (message ? type : message).error();
  Error out = data_error(*message);
  out.type = *type;
  out.thrown = true;
  return out;
}

Result<Operand> throw_exception(const Call& c) {
  return thrown(c.text(0),
                c.size() > 1 ? c.text(1) : std::string("java.lang.IllegalArgumentException"));
}

Result<Operand> assert_that(const Call& c) {
  const Result<bool> holds = c.node(0).test(c.frame());
  if (!holds) return holds.error();
  if (*holds) return Operand(Value());
  return thrown(c.text(1),
                std::string("org.apache.camel.language.simple.SimpleAssertionException"));
}

Reads reads_of_set_variable(const Nodes& arguments) {
  const Value* const name = arguments[0]->constant();
  return reads_of(arguments) |
         Reads{.sets_shared_variables = !name || is_shared_variable(name->to_text())};
}

constexpr Function kChangeFunctions[] = {
    {"setHeader", 2, 3, 0, false, set_named<true>, Words::text},
    {"setVariable", 2, 3, 0, false, set_named<false>, Words::text, nullptr, reads_of_set_variable},
    {"listAdd", 1, 2, 2, false, list_add, Words::text},
    {"listRemove", 1, 2, 2, false, list_remove, Words::text},
    {"mapAdd", 2, 3, 3, false, map_add, Words::text},
    {"mapRemove", 1, 2, 2, false, map_remove, Words::text},
    {"throwException", 1, 2, 0, false, throw_exception, Words::text},
    {"assert", 2, 2, 0, false, assert_that},
};

}  // namespace

std::span<const Function> change_functions() { return kChangeFunctions; }

}  // namespace drom::expr
