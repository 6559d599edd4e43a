#include "sql/lease/rows.hpp"

#include <utility>

#include "sql/lease/leases.hpp"

namespace drom::sql::lease_rows {
namespace {

// A renewal deletes the expired rows with a negative bucket.
constexpr milliseconds kSagaFactLife = std::chrono::years(100);

// `term` is the parameter that {expires} counts with.
std::string lease_text(const Syntax& syntax, const std::string& pattern, const char* term = "$2") {
  return syntax.fill(pattern, {{"insert", syntax.insert_new()},
                               {"unless_known", syntax.unless_known()},
                               {"expired", syntax.is_past("expires_at")},
                               {"expires", syntax.after_ms(term)},
                               {"now_ms", syntax.statement_now_ms()}});
}

// `resource` is SQL.
std::string add_marker(const Syntax& syntax, const std::string& resource) {
  return upsert_lease(syntax, "VALUES (" + resource + ", 0, '', 0, " + syntax.now() + ")",
                      {"token"});
}

std::string resource_literal(std::string_view resource) {
  std::string out = "'";
  for (const char c : resource) out.append(c == '\'' ? 2 : 1, c);
  return out + "'";
}

}  // namespace

Command end_heartbeats(std::string resource) {
  return {
      "DELETE FROM drom_lease WHERE bucket = -1 AND resource IN "
      "(SELECT resource || '@' || owner FROM drom_lease WHERE resource = $1)",
      {std::move(resource)}};
}

std::string forget(std::string_view resource) {
  return "DELETE FROM drom_lease WHERE resource = " + resource_literal(resource);
}

Command note_crashes(const Syntax& syntax, std::string resource, const std::vector<int64_t>& rows,
                     int64_t crashes, milliseconds life) {
  const std::string select = "SELECT DISTINCT $1{text}, j.value, '', $3{bigint}, " +
                             syntax.after_ms("$4") + " FROM " + syntax.ids_table("$2", "j", "int") +
                             " WHERE 1 = 1";
  return {syntax.fill(upsert_lease(syntax, select, {"token", "expires_at"})),
          {std::move(resource), id_list(syntax.dialect, rows), crashes, int64_t{life.count()}}};
}

Command erase_crashes(const Syntax& syntax, std::string resource,
                      const std::vector<int64_t>& rows) {
  return {"DELETE FROM drom_lease WHERE resource = " + syntax.cast("$1", "text") + " AND " +
              syntax.in_ids("bucket", "$2"),
          {std::move(resource), id_list(syntax.dialect, rows)}};
}

std::string register_subscriber(const Syntax& syntax, const std::string& resource) {
  return add_marker(syntax, resource_literal(resource));
}

Command note_tenant(const Syntax& syntax, std::string resource) {
  return {add_marker(syntax, syntax.fill("$1{text}")), {std::move(resource)}};
}

Command forget_tenant(const Syntax& syntax, std::string resource) {
  return {syntax.fill("DELETE FROM drom_lease WHERE resource = $1{text} AND bucket = 0"),
          {std::move(resource)}};
}

Command add_saga_fact(const Syntax& syntax, SagaFact fact) {
  return {lease_text(syntax,
                     "{insert} drom_lease (resource, bucket, owner, token, expires_at) "
                     "VALUES ($1{text}, -3, $3{text}, CASE WHEN $5{bigint} = 1 OR $4{bigint} > "
                     "{now_ms} THEN $4{bigint} ELSE {now_ms} END, {expires}){unless_known}"),
          {std::move(fact.resource), int64_t{kSagaFactLife.count()}, std::move(fact.owner),
           fact.time_ms, fact.exact ? 1 : 0}};
}

Command drop_saga_fact(const Syntax& syntax, std::string resource) {
  return {syntax.fill("DELETE FROM drom_lease WHERE resource = $1{text} AND bucket = -3"),
          {std::move(resource)}};
}

void keep_definition(const Syntax& syntax, const std::string& resource, milliseconds term,
                     std::vector<Command>& out) {
  constexpr const char* kLengthen =
      "UPDATE drom_lease SET expires_at = {expires} "
      "WHERE resource = $1{text} AND bucket = 0 AND expires_at < {expires}";
  constexpr const char* kAdd =
      "{insert} drom_lease (resource, bucket, owner, token, expires_at) "
      "VALUES ($1{text}, 0, '', 0, {expires}){unless_known}";
  for (const char* const pattern : {kLengthen, kAdd})
    out.push_back({lease_text(syntax, pattern), {resource, int64_t{term.count()}}});
}

Command end_definition(const Syntax& syntax, std::string resource) {
  return {
      lease_text(syntax,
                 "DELETE FROM drom_lease WHERE resource = $1{text} AND bucket = 0 AND {expired}"),
      {std::move(resource)}};
}

Permits::Permits(const Syntax& syntax) {
  const auto text = [&](const std::string& pattern) { return lease_text(syntax, pattern, "$5"); };
  const std::string row = " WHERE resource = $1{text} AND bucket = $2{integer} AND ";
  read = text("SELECT bucket, CASE WHEN {expired} THEN 0 ELSE 1 END, " +
              syntax.ms_until("expires_at") + " FROM drom_lease WHERE resource = $1{text}");
  insert = text(
      "{insert} drom_lease (resource, bucket, owner, token, expires_at) "
      "VALUES ($1{text}, $2{integer}, $3{text}, $4{bigint}, {expires}){unless_known}");
  take = text("UPDATE drom_lease SET owner = $3{text}, token = $4{bigint}, expires_at = {expires}" +
              row + "{expired}");
  extend = text("UPDATE drom_lease SET expires_at = {expires}" + row +
                "owner = $3{text} AND token = $4{bigint}");
  purge =
      text("DELETE FROM drom_lease WHERE " + syntax.begins("resource", syntax.cast("$1", "text")) +
           " AND " + syntax.older_than_ms("expires_at", ColumnKind::instant, "$2"));
}

Schedule::Schedule(const Syntax& syntax) {
  const auto update = [&](const std::string& change, const std::string& condition) {
    return syntax.fill("UPDATE drom_lease SET " + change +
                       " WHERE resource = $1{text} AND bucket = 0 AND token = $2{bigint} AND " +
                       condition);
  };
  const std::string claim =
      "owner = $3{text}, token = $4{bigint}, expires_at = " + syntax.after_ms("$5");
  add =
      syntax.fill(upsert_lease(syntax, "VALUES ($1{text}, 0, '', $2{bigint}, " + syntax.now() + ")",
                               {}, "token = drom_lease.token"));
  begin = update(claim, "owner = ''");
  take_over = update(claim, "owner <> '' AND " + syntax.is_past("expires_at"));
  renew = update("expires_at = " + syntax.after_ms("$4"), "owner = $3{text}");
  end = update("owner = ''", "owner = $3{text}");
}

}  // namespace drom::sql::lease_rows
