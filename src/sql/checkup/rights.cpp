#include "sql/checkup/rights.hpp"

namespace drom::sql {
namespace {

bool is_yes(const List& row) { return !row.empty() && row[0].to_bool().value_or(false); }

// MySQL checks the rights of a statement when it plans it.
async<bool> mysql_allows(Database& database, const CatalogTable& table, const std::string& right) {
  const std::string& name = table.sql_name;
  const std::string column = kMysql.quoted(table.columns.at(0).name);
  Command trial{"SELECT * FROM " + name, {}};
  if (right == "INSERT") trial.sql = "INSERT INTO " + name + " (" + column + ") VALUES (NULL)";
  if (right == "UPDATE") trial.sql = "UPDATE " + name + " SET " + column + " = NULL";
  if (right == "DELETE") trial.sql = "DELETE FROM " + name;
  const Result<Rows> plan = co_await explain_only(database, std::move(trial));
  co_return plan || plan.error().what.find("command denied") == std::string::npos;
}

async<bool> postgres_allows(Database& database, const CatalogTable& table,
                            const std::string& right) {
  const bool by_column = right == "SELECT" || right == "INSERT" || right == "UPDATE";
  const std::string query = by_column ? "SELECT has_any_column_privilege($1::text, $2::text)"
                                      : "SELECT has_table_privilege($1::text, $2::text)";
  const List params = {table.sql_name, right};
  const List row = co_await first_row(database, query, params);
  co_return is_yes(row);
}

bool is_word_character(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

}  // namespace

Promised& Promised::of(BuildContext& context, const std::string& data_source) {
  using All = std::map<std::string, Promised>;
  return context.shared<All>(std::make_shared<All>)[data_source];
}

bool Promised::init_has(std::string_view word) const {
  const std::string_view text = init;
  for (size_t at = 0; at < text.size(); ++at) {
    const size_t begin = at;
    while (at < text.size() && is_word_character(text[at])) ++at;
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
  const char* const verb =
      database.dialect() == Dialect::postgres ? "EXPLAIN VERBOSE " : "EXPLAIN ";
  Result<Rows> plan = co_await (*transaction)->execute(verb + statement.sql, statement.params);
  co_await (*transaction)->rollback();
  co_return plan;
}

async<std::string> grantee(Database& database) {
  const char* const query =
      database.dialect() == Dialect::postgres
          ? "SELECT quote_ident(current_user)"
          : "SELECT concat(quote(left(u, char_length(u) - char_length(h) - 1)), '@', quote(h)) FROM "
            "(SELECT current_user() AS u, substring_index(current_user(), '@', -1) AS h) AS me";
  const List row = co_await first_row(database, query);
  co_return row.empty() ? "USER" : row[0].to_text();
}

async<bool> check_may_create(Database& database, std::string table, std::string why,
                             Findings& out) {
  if (database.dialect() == Dialect::sqlite) co_return true;
  const size_t dot = table.find('.');
  const List schema(1, dot == std::string::npos ? Value() : Value(table.substr(0, dot)));
  std::string place;
  if (database.dialect() == Dialect::postgres) {
    const List row = co_await first_row(
        database,
        "SELECT has_schema_privilege(to_regnamespace(s), 'CREATE'), s FROM coalesce($1::text, "
        "quote_ident(current_schema()), 'public') AS s",
        schema);
    if (row.empty() || is_yes(row)) co_return true;
    place = "SCHEMA " + row[1].to_text();
    if (row[0].is_null()) {
      out.error(ailment::kMissing, why + ", but its schema does not exist", "CREATE " + place);
      co_return false;
    }
  } else {
    const Result<void> prepared =
        co_await database.script("PREPARE drom_doctor FROM 'CREATE TABLE " + table + " (a int)'");
    if (prepared || prepared.error().what.find("denied") == std::string::npos) co_return true;
    const List row = co_await first_row(database, "SELECT coalesce($1, database())", schema);
    place = (row.empty() ? "DATABASE" : kMysql.quoted(row[0].to_text())) + ".*";
  }
  const std::string user = co_await grantee(database);
  out.error(ailment::kRights, why + ", but " + user + " may not create tables",
            "GRANT CREATE ON " + place + " TO " + user);
  co_return false;
}

async<> check_sequence(Database& database, std::string sequence, std::string right, Findings& out) {
  const List params = {sequence, right};
  const List row =
      co_await first_row(database, "SELECT has_sequence_privilege($1::text, $2::text)", params);
  if (row.empty() || is_yes(row)) co_return;
  const std::string user = co_await grantee(database);
  out.error(ailment::kRights, user + " lacks " + right + " on the sequence " + sequence,
            "GRANT " + right + " ON SEQUENCE " + sequence + " TO " + user);
}

async<> check_rights(Database& database, CatalogTable table, std::vector<std::string> rights,
                     Findings& out) {
  if (database.dialect() == Dialect::sqlite) co_return;
  const bool postgres = database.dialect() == Dialect::postgres;
  std::string missing;
  for (const std::string& right : rights) {
    async<bool> asked = (postgres ? postgres_allows : mysql_allows)(database, table, right);
    const bool allowed = co_await std::move(asked);
    if (!allowed) missing += (missing.empty() ? "" : ", ") + right;
  }
  if (!missing.empty()) {
    const std::string user = co_await grantee(database);
    out.error(ailment::kRights, user + " lacks " + missing + " on " + table.sql_name,
              "GRANT " + missing + " ON " + table.sql_name + " TO " + user);
  }
  if (!postgres || std::ranges::count(rights, "INSERT") == 0) co_return;
  const List name(1, Value(table.sql_name));
  const List serial = co_await first_row(
      database,
      "SELECT objid::regclass::text FROM pg_depend AS d JOIN pg_class AS c ON c.oid = d.objid WHERE "
      "d.refobjid = to_regclass($1::text) AND d.classid = 'pg_class'::regclass AND d.deptype = 'a' "
      "AND c.relkind = 'S'",
      name);
  if (!serial.empty()) co_await check_sequence(database, serial[0].to_text(), "USAGE", out);
}

}  // namespace drom::sql
