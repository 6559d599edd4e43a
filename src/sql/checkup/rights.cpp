#include "sql/checkup/rights.hpp"
#include "base/text.hpp"

namespace drom::sql {

Promised& Promised::of(BuildContext& context, const std::string& data_source) {
  using All = std::map<std::string, Promised>;
  return context.shared<All>(std::make_shared<All>)[data_source];
}

bool Promised::init_has(std::string_view word) const {
  const std::string_view text = init;
  for (size_t at = 0; at < text.size(); ++at) {
    const size_t begin = at;
    while (at < text.size() && is_letter_or_digit(text[at], "_")) ++at;
    if (at > begin && iequals(text.substr(begin, at - begin), word)) return true;
  }
  return false;
}

bool Promised::has_table(std::string_view name) const {
  const std::string bare = without_schema(name);
  const auto same = [&](const std::string& table) { return iequals(without_schema(table), bare); };
  return init_has(bare) || std::ranges::any_of(tables, same);
}

async<List> first_row(Database& database, std::string query, List params) {
  const Result<Rows> rows = co_await database.execute(std::move(query), std::move(params));
  co_return rows && !rows->rows.empty() ? rows->rows[0] : List();
}

async<Result<Rows>> explain_only(Database& database, Command statement) {
  Result<std::unique_ptr<Transaction>> transaction = co_await database.begin();
  if (!transaction) co_return transaction.error();
  const Command ask = Syntax::of(database.dialect()).catalog.explain(std::move(statement));
  Result<Rows> plan = co_await (*transaction)->execute(ask.sql, ask.params);
  co_await (*transaction)->rollback();
  co_return plan;
}

async<std::string> grantee(Database& database) {
  const ServerChecks* const checks = Syntax::of(database.dialect()).checks;
  List row;
  if (checks) row = co_await first_row(database, checks->grantee());
  co_return row.empty() ? "USER" : row[0].to_text();
}

async<std::string> full_name(Database& database, std::string name) {
  const ServerChecks* const checks = Syntax::of(database.dialect()).checks;
  if (!checks || !checks->full_name) co_return name;
  const List params(1, Value(name));
  const List row = co_await first_row(database, checks->full_name(), params);
  co_return row.empty() ? name : row[0].to_text();
}

async<bool> check_may_create(Database& database, std::string table, std::string why,
                             Findings& out) {
  const ServerChecks* const checks = Syntax::of(database.dialect()).checks;
  if (!checks) co_return true;
  const Result<std::string> place = co_await checks->lacks_create(database, table);
  if (!place) {
    out.error(ailment::kMissing, why + ", but " + place.error().what, place.error().hint);
    co_return false;
  }
  if (place->empty()) co_return true;
  const std::string user = co_await grantee(database);
  out.error(ailment::kRights, why + ", but " + user + " may not create tables",
            checks->grant_create(*place, user));
  co_return false;
}

async<> check_rights(Database& database, CatalogTable table, std::vector<std::string> rights,
                     Findings& out) {
  const ServerChecks* const checks = Syntax::of(database.dialect()).checks;
  if (!checks) co_return;
  std::string missing;
  for (const std::string& right : rights) {
    const bool allowed = co_await checks->allows(database, table, right);
    if (!allowed) missing += (missing.empty() ? "" : ", ") + right;
  }
  if (!missing.empty()) {
    const std::string user = co_await grantee(database);
    const std::string name = co_await full_name(database, table.sql_name);
    out.error(ailment::kRights, user + " lacks " + missing + " on " + table.sql_name,
              "GRANT " + missing + " ON " + name + " TO " + user);
  }
  if (checks->check_insert && std::ranges::count(rights, "INSERT") > 0)
    co_await checks->check_insert(database, table, out);
}

}  // namespace drom::sql
