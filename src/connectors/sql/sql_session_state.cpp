#include "connectors/sql/sql_session_state.hpp"

#include <algorithm>
#include <set>

#include "base/text.hpp"
#include "expr/guess.hpp"
#include "sql/checkup/rights.hpp"
#include "sql/driver.hpp"
#include "sql/route_call.hpp"
#include "sql/tokens.hpp"

namespace drom::sqlc {
namespace {

using Leftover = SqlText::Leftover;

constexpr const char* kUseBlock = "put these steps into one transacted block";

// The words before a parenthesis or after CALL that are not yet `seen`, between commas. Those in
// literals count, because the body of a function can be one.
std::string called_names(std::string_view statement, std::set<std::string>& seen) {
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyz0123456789_";
  const std::string text = ascii_lower(statement);
  std::string out;
  const bool is_call = sql::leading_word(text) == "call";
  for (size_t at = text.find_first_of(kLetters); at != kNone;) {
    const size_t end = text.find_first_not_of(kLetters, at);
    const size_t next = text.find_first_not_of(" \t\r\n\"`", end);
    const std::string name = text.substr(at, end - at);
    if ((is_call || (next != kNone && text[next] == '(')) && seen.insert(name).second)
      out += name + ",";
    at = text.find_first_of(kLetters, end);
  }
  return out;
}

struct Routines {
  std::string stateful;  // the name of one that leaves state
  bool any = false;
  bool hidden = false;  // one cannot be read
};

async<Routines> read_routines(sql::Database& database, const sql::ServerChecks& server,
                              const std::string& statement) {
  Routines out;
  std::set<std::string> seen;
  std::string names = called_names(statement, seen);
  while (!names.empty()) {
    List wanted(1, Value(std::exchange(names, "")));
    const Result<sql::Rows> found = co_await database.execute(server.routines(), std::move(wanted));
    if (!found) co_return Routines();  // the words of the statement then decide
    for (const List& row : found->rows) {
      const std::string definition = row.at(1).to_text();
      out.any = true;
      out.hidden |= definition.empty();
      if ((*server.keeps_state)(definition)) out.stateful = row[0].to_text();
      names += called_names(definition, seen);
    }
  }
  co_return out;
}

// A function can need the state only for itself.
Result<void> report_state(const SqlText& text, const std::string& source, const Exchange& exchange,
                          const EvalScope& scope) {
  if (text.leftover == Leftover::stays)
    return guessed(
        scope, {Guess::unsafe_combination, "hidden-session-state", Certainty::certain},
        source + " would leave state in the pooler's session, where the next client meets it",
        "let it end with the transaction, as with SET LOCAL or set_config(..., true), or use a data source without a pooler");
  if (text.leftover == Leftover::told || exchange.unit) return {};
  return guessed(
      scope, {Guess::no_effect, "hidden-state-outside-block"},
      source + " leaves state that ends with its statement, so later steps do not have it",
      kUseBlock);
}

}  // namespace

void plan_session_state(SqlText& text, const sql::Database& database) {
  using Kind = sql::SessionState::Kind;
  const sql::Syntax& syntax = sql::Syntax::of(text.dialect);
  const std::vector<std::string_view> tokens = sql::sql_tokens(text.fixed, &syntax);
  const sql::SessionState left = syntax.state_left(tokens);
  const auto* const driver = dynamic_cast<const sql::Driver*>(&database);
  const bool cleans = driver && driver->cleans_sessions();
  if (cleans) text.leftover = Leftover::ends;
  // A driver that reads the procedures itself need not be told of one.
  const bool reads_procedures = cleans && syntax.checks && !(*syntax.checks).routines;
  text.closes_session =
      cleans && (left.kind == Kind::kept || (left.kind == Kind::unseen && !reads_procedures));
  if (left.kind == Kind::none || left.kind == Kind::unseen) return;
  if (cleans && left.kind == Kind::kept) text.state_source = "the statement";
  if (left.kind == Kind::local || cleans) {
    // A batch can use what it has set.
    const bool uses_it = std::any_of(tokens.begin() + 1, tokens.end(), [](std::string_view token) {
      return sql::is_one_of(token, "select insert update merge from");
    });
    if (!uses_it && sql::sql_statements(text.fixed, &syntax).size() == 1)
      text.needs_block = left.what;
  }
}

async<> learn_session_state(SqlText& text, sql::Database& database, bool is_followed) {
  const sql::ServerChecks* const server = sql::Syntax::of(text.dialect).checks;
  const auto* const driver = dynamic_cast<const sql::Driver*>(&database);
  if (text.leftover == Leftover::told || !driver) co_return;
  if (driver->behind_pooler()) text.leftover = Leftover::stays;
  if (text.leftover == Leftover::ends && !is_followed) text.leftover = Leftover::told;
  if (!server || !server->routines || !text.state_source.empty()) co_return;
  const Routines called = co_await read_routines(database, *server, text.fixed);
  if (!called.stateful.empty()) text.state_source = "the routine " + called.stateful;
  if (called.any) text.closes_session = called.hidden || !called.stateful.empty();
}

Result<void> check_session_state(const SqlText& text, const SqlInput& input) {
  if (text.needs_block.empty() || input.exchange.unit)
    return text.state_source.empty()
               ? Result<void>()
               : report_state(text, text.state_source, input.exchange, input.scope);
  return guessed(
      input.scope, {Guess::no_effect, "state-outside-block", Certainty::certain},
      std::string(text.needs_block) + " ends with its statement, so later steps do not have it",
      kUseBlock);
}

Result<void> check_left_state(const SqlText& text, const sql::Rows& rows, const Exchange& exchange,
                              const EvalScope& scope) {
  if (!rows.left_state || !text.state_source.empty()) return {};
  return report_state(text, "a function, procedure or trigger", exchange, scope);
}

}  // namespace drom::sqlc
