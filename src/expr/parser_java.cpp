// What Camel reaches by Java reflection: members of the exchange, and constants of classes.
#include <algorithm>

#include "expr/basic_nodes.hpp"
#include "expr/parser.hpp"
#include "expr/references.hpp"
#include "expr/suggest.hpp"
#include "expr/text_case.hpp"

namespace drom::expr {
namespace {

using Pair = std::pair<std::string_view, std::string_view>;

// Members, and the functions that mean the same.
constexpr Pair kMembers[] = {{"body", "body"},
                             {"headers", "headers"},
                             {"properties", "exchangeProperties"},
                             {"allProperties", "exchangeProperties"},
                             {"variables", "variables"},
                             {"pattern", "exchangePattern"},
                             {"exchangeId", "exchangeId"},
                             {"messageId", "id"},
                             {"messageTimestamp", "messageTimestamp"},
                             {"fromRouteId", "fromRouteId"},
                             {"exception", "exception"},
                             {"context", "camelContext"}};

constexpr Pair kConstants[] = {{"Integer.MAX_VALUE", "2147483647"},
                               {"Integer.MIN_VALUE", "-2147483648"},
                               {"Long.MAX_VALUE", "9223372036854775807"},
                               {"Long.MIN_VALUE", "-9223372036854775808"},
                               {"Short.MAX_VALUE", "32767"},
                               {"Short.MIN_VALUE", "-32768"},
                               {"Byte.MAX_VALUE", "127"},
                               {"Byte.MIN_VALUE", "-128"},
                               {"Boolean.TRUE", "true"},
                               {"Boolean.FALSE", "false"},
                               {"Math.PI", "3.141592653589793"},
                               {"Math.E", "2.718281828459045"},
                               {"ExchangePattern.InOnly", "InOnly"},
                               {"ExchangePattern.InOut", "InOut"},
                               {"Exchange.CONTENT_TYPE", "Content-Type"},
                               {"Exchange.CONTENT_LENGTH", "Content-Length"},
                               {"Exchange.CONTENT_ENCODING", "Content-Encoding"}};

// The constants of Exchange whose value is "Camel" and their name in camel case.
constexpr std::string_view kExchangeNames =
    " AGGREGATED_COMPLETED_BY AGGREGATED_CORRELATION_KEY AGGREGATED_SIZE BATCH_COMPLETE BATCH_INDEX BATCH_SIZE CHARSET_NAME CORRELATION_ID DUPLICATE_MESSAGE EXCEPTION_CAUGHT FAILURE_ENDPOINT FAILURE_ROUTE_ID FILE_LAST_MODIFIED FILE_LENGTH FILE_NAME FILE_NAME_ONLY FILE_NAME_PRODUCED FILE_PARENT FILE_PATH HTTP_METHOD HTTP_PATH HTTP_QUERY HTTP_RESPONSE_CODE HTTP_RESPONSE_TEXT HTTP_URI HTTP_URL LOOP_INDEX LOOP_SIZE MULTICAST_INDEX REDELIVERED REDELIVERY_COUNTER REDELIVERY_MAX_COUNTER SPLIT_COMPLETE SPLIT_INDEX SPLIT_SIZE TIMER_COUNTER TIMER_FIRED_TIME TIMER_NAME TO_ENDPOINT ";

// Takes `.name`, `.getName()` or `.isName()` from the start of `rest`. Arguments stay in it.
std::string take_member(Piece& rest) {
  if (rest.text.starts_with("?.")) rest = rest.sub(1);
  if (!rest.text.starts_with('.')) return {};
  std::string name(rest.text.begin() + 1,
                   std::find_if_not(rest.text.begin() + 1, rest.text.end(), is_name_char));
  rest = rest.sub(1 + name.size());
  if (rest.text.starts_with("()")) rest = rest.sub(2);
  name.erase(0, name.starts_with("get") ? 3 : name.starts_with("is") ? 2 : 0);
  return name.replace(0, 1, to_lower(name.substr(0, 1)));
}

class State final : public Node {
 public:
  explicit State(bool failed) : failed_(failed) {}
  Result<Operand> evaluate(Frame& frame) const override {
    return Operand(failed_ ? frame.exchange.failed() : frame.exchange.unit != nullptr);
  }
  Reads reads() const override { return {}; }

 private:
  bool failed_;  // else transacted
};

}  // namespace

NodePtr Parser::parse_exchange(Piece rest) {
  const size_t offset = rest.offset;
  std::string member = take_member(rest);
  if (member == "in" || member == "message") member = take_member(rest);
  if (member.empty() && rest.empty()) return make_body();  // as Camel converts an exchange to text
  if (member == "failed" || member == "transacted")
    return with_path(std::make_unique<State>(member == "failed"), rest);
  if (member == "header" || member == "property" || member == "variable") {
    Nodes name;
    if (!parse_arguments(member, rest, name, rest)) return nullptr;
    if (name.size() != 1) return fail(offset, "the method takes one name");
    const NamedPlace place = member == "header"     ? NamedPlace::header
                             : member == "property" ? NamedPlace::property
                                                    : NamedPlace::variable;
    return with_path(make_computed_name(place, std::move(name[0])), rest);
  }
  std::vector<std::string_view> names;
  for (const auto& [name, function] : kMembers) {
    if (name == member) return parse_named(function, rest);
    names.push_back(name);
  }
  return fail(offset, "the exchange has no '" + member + "'", suggest(member, names));
}

NodePtr Parser::parse_message_as(Piece rest) {
  Piece type;
  if (!take_parentheses("messageAs", rest, type, rest)) return nullptr;
  if (type.text.ends_with("Message")) return parse_exchange(rest);
  if (type_named(type.text) && rest.empty()) return make_literal(Value());  // as in Camel
  return fail(type.offset, "a message cannot be converted to " + std::string(type.text),
              "use ${bodyAs(Type)}");
}

NodePtr Parser::parse_context(Piece rest) {
  const size_t offset = rest.offset;
  if (take_member(rest) == "name") return parse_call("camelId", rest);
  return fail(offset, "of the Camel context only the name is available", "write ${camelId}");
}

NodePtr Parser::parse_constant(Piece written) {
  std::string_view name = written.text;
  for (const std::string_view package : {"java.lang.", "org.apache.camel."})
    if (name.starts_with(package)) name.remove_prefix(package.size());
  for (const auto& [known, value] : kConstants)
    if (known == name) return make_literal(value);
  const std::string field(name.substr(name.find('.') + 1));
  if (!name.starts_with("Exchange.") || !kExchangeNames.contains(" " + field + " "))
    return fail(written.offset, "the Java constant '" + std::string(written.text) + "' is unknown",
                "write its value");
  std::string out = "Camel";
  for (size_t i = 0; i < field.size(); ++i)
    if (field[i] != '_')
      out += i == 0 || field[i - 1] == '_' ? field.substr(i, 1) : to_lower(field.substr(i, 1));
  return make_literal(std::move(out));
}

}  // namespace drom::expr
