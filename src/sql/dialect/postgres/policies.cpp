#include "base/text.hpp"
#include "drom/base/json.hpp"
#include "sql/checkup/rights.hpp"

namespace drom::sql {
namespace {

// Whether the policy `p` lets this session see every row. It does if one of the conditions that its
// rule joins by OR names no column and is true, as `current_user = 'relay'` can be. The rule is cut
// into tokens, and the server evaluates such a condition by query_to_xml().
constexpr const char* kShowsAll = R"(EXISTS (SELECT FROM (
  SELECT string_agg(token, '' ORDER BY n) AS condition, bool_or(token = quote_ident(
    (SELECT relname FROM pg_class WHERE oid = p.polrelid)) OR token IN (
    SELECT quote_ident(attname) FROM pg_attribute WHERE attrelid = p.polrelid)) AS reads_row
  FROM (SELECT *, count(*) FILTER (WHERE token = 'OR' AND depth = 0) OVER (ORDER BY n) AS part
    FROM (SELECT m[1] AS token, n, sum((m[1] IN ('(', '[', 'CASE'))::integer -
      (m[1] IN (')', ']', 'END'))::integer) OVER (ORDER BY n) AS depth
      FROM regexp_matches(pg_get_expr(p.polqual, p.polrelid, true),
        '(?:''[^'']*'')+|(?:"[^"]*")+|[[:alnum:]_]+|.', 'g') WITH ORDINALITY AS t(m, n)) AS a) AS b
  WHERE token <> 'OR' OR depth > 0 GROUP BY part) AS parts
  WHERE CASE WHEN NOT reads_row
    THEN query_to_xml('SELECT WHERE ' || condition, false, true, '')::text <> '' END))";

// Whether a table can hide rows from the command with this letter. row_security_active() is false for
// BYPASSRLS and for an owner without FORCE. A row must pass one permissive policy and all
// restrictive ones. The role 0 is PUBLIC.
std::string can_hide(const std::string& table, const std::string& letter) {
  return fill_arguments(
      "CASE WHEN row_security_active({0}) THEN (SELECT count(*) FILTER (WHERE polpermissive AND shows) "
      "= 0 OR count(*) FILTER (WHERE NOT polpermissive AND NOT shows) > 0 FROM (SELECT polpermissive, "
      "{2} AS shows FROM pg_policy AS p WHERE polrelid = {0} AND polqual IS NOT NULL AND polcmd::text "
      "IN ('*', {1}) AND EXISTS (SELECT 1 FROM unnest(polroles) AS r WHERE r = 0 OR pg_has_role(r, "
      "'USAGE')) OFFSET 0) AS own) END",
      {table, letter, kShowsAll});
}

// to_regclass() would fail for all tables if the user cannot use the schema of one.
Command hiding_policies(const std::set<std::string>& tables) {
  List names;
  for (const std::string& table : tables) names.insert(names.end(), {table, ascii_lower(table)});
  return {
      "SELECT nspname::text, relname::text, pg_table_is_visible(c.oid)::integer, command, "
      "format('%I.%I', nspname, relname), quote_ident(current_user) FROM pg_class AS c JOIN "
      "pg_namespace AS n ON n.oid = relnamespace, (VALUES ('r', 'SELECT'), ('w', 'UPDATE'), ('d', "
      "'DELETE')) AS v(letter, command) WHERE relname = ANY (ARRAY(SELECT "
      "jsonb_array_elements_text($1::text::jsonb)::name)) AND relrowsecurity AND " +
          can_hide("c.oid", "letter"),
      {to_json(Value(std::move(names)))}};
}

// The empty read locks the table, so its policies stay as they are until the transaction ends.
std::string refuse_if_hiding(const std::string& table) {
  return "(SELECT 1 FROM ONLY " + table + " WHERE false), CASE WHEN " +
         can_hide("'" + table + "'::regclass", "'r'") +
         " THEN set_config('row_security', 'off', true) END";
}

}  // namespace

constexpr PolicySql kPostgresPolicies = {
    .hiding = hiding_policies,
    .refusal = refuse_if_hiding,
    .cure =
        "CREATE POLICY dromedary ON {0} TO {1} USING (true), or for all tables and against "
        "restrictive policies ALTER ROLE {1} BYPASSRLS",
};

}  // namespace drom::sql
