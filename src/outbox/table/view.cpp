#include "outbox/table/view.hpp"

#include "outbox/table/dialect/outbox_sql.hpp"

namespace drom::outbox {
namespace {

std::string future(const Syntax& syntax, const std::string& column) {
  return "(" + column + " IS NOT NULL AND NOT " + syntax.is_past(column) + ")";
}

std::string own_view(const Syntax& syntax, const TableShape& shape, const std::string& where,
                     const std::string& more) {
  return syntax.fill(R"((SELECT t.id, t.event_id, {key}, t.type,
  CASE WHEN t.status = 'due' AND ({backoff} OR {later}) THEN 'waiting' ELSE t.status END AS state,
  t.attempts, t.created_at, t.available_at, t.next_attempt_at, t.sent_at, t.last_error, t.bucket,
  t.headers{text}, t.payload{text}, t.payload_bytes{more} FROM {table} AS t{where}))",
                     {{"backoff", future(syntax, "t.next_attempt_at")},
                      {"later", future(syntax, "t.available_at")},
                      {"table", shape.sql_table},
                      {"key", key_sql(syntax, "t")},
                      {"more", more},
                      {"where", where}});
}

// A column as a time that can be compared and shown; NULL if it holds no time.
std::string instant(const Syntax& syntax, const Column& column) {
  const std::string none = OutboxSql::of(syntax).no_time();
  if (!column) return none;
  const std::string name = time_sql(syntax, column, "t");
  if (!column.zone.empty()) return name;
  switch (column.kind) {
    case ColumnKind::instant: return name;
    case ColumnKind::local_time: return OutboxSql::of(syntax).from_utc(name);
    case ColumnKind::integer: return syntax.from_ms(name);
    case ColumnKind::boolean:
    case ColumnKind::guid:
    case ColumnKind::bytes: return none;
    case ColumnKind::unknown: return syntax.dynamic_types ? name : none;
  }
  return none;
}

std::string foreign_state(const Syntax& syntax, const TableShape& shape) {
  std::string out = "CASE WHEN NOT " + unsent_sql(syntax, shape, "t") + " THEN ";
  if (shape.status && !shape.due_values.empty()) {
    const std::string status = text_sql(syntax, shape.status, "t");
    out += "CASE WHEN " + status + " = '" + shape.sent_value + "' THEN 'sent' ELSE coalesce(" +
           status + ", 'null') END";
  } else {
    out += "'sent'";
  }
  out += " WHEN x.status IN ('dead', 'parked') THEN x.status WHEN " +
         future(syntax, "x.next_attempt_at");
  if (shape.available)
    out += " OR (" + column_sql(syntax, shape.available, "t") + " IS NOT NULL AND NOT " +
           past_sql(syntax, shape.available, "t") + ")";
  return out + " THEN 'waiting' ELSE 'due' END";
}

std::string foreign_view(const Syntax& syntax, const TableShape& shape, const std::string& where,
                         const std::string& more) {
  const bool bytes = shape.payload.kind == ColumnKind::bytes;
  std::string names;
  if (shape.by_name())
    names =
        ", " + entry_sql(syntax, shape, "t") + " AS entry, " + lookup_sql(syntax, shape, "t") +
        " AS lookup, " +
        (shape.created ? column_sql(syntax, shape.created, "t") : lookup_sql(syntax, shape, "t")) +
        " AS place";
  return syntax.fill(
      R"((SELECT {id} AS id, {event_id} AS event_id, {key} AS {key_name}, {type} AS type, {state} AS state,
  coalesce(x.attempts, 0) AS attempts, {created} AS created_at, {available} AS available_at,
  x.next_attempt_at, {sent} AS sent_at, x.last_error, {bucket} AS bucket, {headers} AS headers,
  {payload} AS payload, {payload_bytes} AS payload_bytes{names}
FROM {table} AS t LEFT JOIN drom_trouble AS x ON x.resource = '{resource}' AND x.row_id = {id}{where}))",
      {{"event_id", event_id_sql(syntax, shape, "t")},
       {"key_name", syntax.quoted("key")},
       {"key", text_sql(syntax, shape.key, "t")},
       {"type", text_sql(syntax, shape.type, "t")},
       {"state", foreign_state(syntax, shape)},
       {"created", instant(syntax, shape.created)},
       {"available", instant(syntax, shape.available)},
       {"sent", instant(syntax, shape.sent)},
       {"bucket", bucket_sql(syntax, shape, "t")},
       {"headers", text_sql(syntax, shape.headers, "t")},
       {"payload", text_sql(syntax, bytes ? Column() : shape.payload, "t")},
       {"payload_bytes", bytes ? column_sql(syntax, shape.payload, "t") : "NULL"},
       {"table", shape.sql_table},
       {"resource", shape.trouble_name()},
       {"where", where},
       {"names", names + more},
       {"id", id_sql(syntax, shape, "t")}});
}

}  // namespace

std::string view_sql(const Syntax& syntax, const TableShape& shape, const std::string& condition,
                     const std::string& more) {
  const std::string where = condition.empty() ? "" : " WHERE " + condition;
  return (shape.foreign() ? foreign_view : own_view)(syntax, shape, where, more);
}

std::string unsent_view_sql(const Syntax& syntax, const TableShape& shape) {
  return view_sql(syntax, shape, unsent_sql(syntax, shape, "t"));
}

ViewColumns view_columns(const TableShape& shape) {
  if (shape.by_name()) return {"v.entry", "v.lookup", "v.place"};
  return {"v.id", "v.id", "v.id"};
}

}  // namespace drom::outbox
