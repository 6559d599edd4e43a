// What only PostgreSQL does with drom_lease.
#include "sql/lease/prefix.hpp"
#include "sql/lease/rows.hpp"

#include "sql/dialect/syntax.hpp"
#include "sql/schemas.hpp"

namespace drom::sql {

async<Result<std::string>> lease_prefix(Database& database, std::string table) {
  if (!Syntax::of(database.dialect()).search_path || table.contains('.')) co_return std::string();
  Command ask{
      "SELECT t.relnamespace::regnamespace::text || '.' FROM pg_class AS t, pg_class AS l, "
      "pg_namespace AS n WHERE n.oid = t.relnamespace AND "
      "t.oid = coalesce(to_regclass(quote_ident($1::text)), to_regclass($1::text)) AND "
      "l.oid = to_regclass('drom_lease') AND t.relnamespace <> l.relnamespace AND "
      "obj_description(l.relnamespace, 'pg_namespace') IS DISTINCT FROM $2::text || n.nspname",
      {std::move(table), kStoreMark}};
  const Result<Rows> found = co_await database.run(std::move(ask));
  if (!found) co_return found.error();
  co_return found->rows.empty() ? std::string() : found->rows[0][0].to_text();
}

namespace lease_rows {
namespace {

// The resource of the lost events of the log table $1. Several schemas can share one drom_lease.
constexpr std::string_view kLossResource =
    "(SELECT format('lost:%s.%I', relnamespace::regnamespace, relname) FROM pg_class WHERE oid = "
    "to_regclass($1::text))";

}  // namespace

std::string take_log(const std::string& also) {
  return R"(INSERT INTO drom_lease AS l (resource, bucket, owner, token, expires_at)
VALUES ($1::text, 0, $2::text, 1, now() + $3::float8 * interval '1 millisecond')
ON CONFLICT (resource, bucket) DO UPDATE SET owner = excluded.owner,
  token = CASE WHEN l.owner = excluded.owner AND $4::integer = 0 THEN l.token ELSE l.token + 1 END,
  expires_at = excluded.expires_at
  WHERE l.owner = excluded.owner OR l.expires_at <= now()
RETURNING token, )" +
         also;
}

std::string release_log() {
  return "UPDATE drom_lease SET owner = '', expires_at = now() WHERE resource = $1::text AND "
         "bucket = 0 AND owner = $2::text";
}

Command note_loss(std::string log_table, std::string cause) {
  return {"INSERT INTO drom_lease (resource, bucket, owner, token, expires_at) VALUES (" +
              std::string(kLossResource) +
              ", 0, $2::text, 0, now()) ON CONFLICT (resource, bucket) DO UPDATE SET owner = "
              "excluded.owner, expires_at = excluded.expires_at",
          {std::move(log_table), std::move(cause)}};
}

Command read_loss(std::string log_table) {
  return {
      "SELECT format('tableless events can be lost, as found at %s: %s. Write them again if there "
      "were any, and dismiss this with: DELETE FROM %s.drom_lease WHERE resource = %L;', "
      "date_trunc('second', expires_at), owner, (SELECT relnamespace::regnamespace FROM pg_class "
      "WHERE oid = l.tableoid), resource) FROM drom_lease AS l WHERE bucket = 0 AND resource = " +
          std::string(kLossResource),
      {std::move(log_table)}};
}

Command claim_table_name(std::string resource, Value schema) {
  return {
      "INSERT INTO drom_lease (resource, bucket, owner, token, expires_at) VALUES ($1::text, 1, "
      "$2::text, 0, now()) ON CONFLICT (resource, bucket) DO NOTHING",
      {std::move(resource), std::move(schema)}};
}

}  // namespace lease_rows
}  // namespace drom::sql
