#include "outbox/table/shape.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"
#include "outbox/table/row_ids.hpp"
#include "outbox/table/sql.hpp"

namespace drom::outbox {
namespace {

constexpr size_t kColumnNameMax = 63;

std::string prefix(std::string_view alias) {
  return alias.empty() ? std::string() : std::string(alias) + ".";
}

// Values come from the route file and are checked there: letters, digits, space, `_`, `-`, `.`.
std::string literal(const Syntax& syntax, const Column& column, const std::string& value) {
  if (column.kind == ColumnKind::boolean) return syntax.boolean(value);
  return column.kind == ColumnKind::integer ? value : "'" + value + "'";
}

std::string now_sql(const Syntax& syntax, const Column& column) {
  return column.zone.empty() ? syntax.now_for(column.kind)
                             : syntax.zone(column.zone).now(column.zone);
}

// The value of a column in a sent row; the column itself if sending does not change it.
std::string sent_value(const Syntax& syntax, const TableShape& shape, const Column& of,
                       std::string_view alias) {
  const std::string& column = of.name;
  if (!shape.foreign()) {
    if (column == "status") return "'sent'";
    if (column == "sent_at") return syntax.now();
    if (column == "next_attempt_at") return "NULL";
  } else if (shape.sent && column == shape.sent.name) {
    return now_sql(syntax, shape.sent);
  } else if (shape.status && column == shape.status.name) {
    return literal(syntax, shape.status, shape.sent_value);
  }
  const std::string value = column_sql(syntax, of, alias);
  const bool time = of.kind == ColumnKind::instant || of.kind == ColumnKind::local_time;
  return time ? OutboxSql::of(syntax).copied_time(value) : value;
}

// `is_unset` tests a Boolean `sent`.
std::string unsent_with(const Syntax& syntax, const TableShape& shape, std::string_view alias,
                        const Piece<1>& is_unset) {
  if (!shape.foreign()) return "(" + prefix(alias) + "status = 'due')";
  std::string out = "(1 = 1";
  if (shape.sent) {
    const std::string name = column_sql(syntax, shape.sent, alias);
    out = "(" + (shape.sent.kind == ColumnKind::boolean ? is_unset(name) : name + " IS NULL");
  }
  if (shape.status) {
    const std::string name = column_sql(syntax, shape.status, alias);
    std::string values;
    for (const std::string& value : shape.due_values)
      values += (values.empty() ? "" : ", ") + literal(syntax, shape.status, value);
    if (shape.due_values.empty()) {
      out += " AND (" + name + " IS NULL OR " + name + " <> " +
             literal(syntax, shape.status, shape.sent_value) + ")";
    } else if (shape.null_is_due) {
      out += " AND (" + name + " IS NULL OR " + name + " IN (" + values + "))";
    } else {
      out += " AND " + name + " IN (" + values + ")";
    }
  }
  return out + ")";
}

}  // namespace

TableShape own_shape(std::string table) {
  TableShape out;
  out.sql_table = table;
  out.table = std::move(table);
  return out;
}

Result<std::string> checked_column(std::string_view option, const std::string& name) {
  const bool good = !name.empty() && name.size() <= kColumnNameMax &&
                    std::ranges::all_of(name, [](char c) { return is_letter_or_digit(c, "_-$"); });
  if (good) return name;
  return Error(ErrorKind::config,
               std::string(option) + ": '" + name + "' cannot be the name of a column",
               "use the name of a column of the table, without quotes");
}

std::string column_sql(const Syntax& syntax, const Column& column, std::string_view alias) {
  return prefix(alias) + syntax.quoted(column.name);
}

std::string key_sql(const Syntax& syntax, std::string_view alias) {
  return column_sql(syntax, {"key"}, alias);
}

std::string text_sql(const Syntax& syntax, const Column& column, std::string_view alias) {
  if (!column) return OutboxSql::of(syntax).no_text();
  const std::string name = column_sql(syntax, column, alias);
  if (column.kind == ColumnKind::guid) return syntax.as_text("lower(" + syntax.as_text(name) + ")");
  return column.kind == ColumnKind::bytes ? OutboxSql::of(syntax).bytes_text(name)
                                          : syntax.as_text(name);
}

bool is_local_time(const Syntax& syntax, const Column& column) {
  if (!syntax.dynamic_types) return column.kind == ColumnKind::local_time;
  return column && (column.kind == ColumnKind::instant || column.kind == ColumnKind::unknown);
}

std::string time_sql(const Syntax& syntax, const Column& column, std::string_view alias) {
  if (!column) return "NULL";
  const std::string name = column_sql(syntax, column, alias);
  return column.zone.empty() ? name : syntax.zone(column.zone).moment(name, column.zone);
}

std::string past_sql(const Syntax& syntax, const Column& column, std::string_view alias) {
  // The servers compare local times, because they take a time that occurs twice for the later one.
  if (column.kind == ColumnKind::integer || !syntax.dynamic_types)
    return "(" + column_sql(syntax, column, alias) + " <= " + now_sql(syntax, column) + ")";
  return syntax.is_past(time_sql(syntax, column, alias));
}

std::string unsent_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  const OutboxSql& own = OutboxSql::of(syntax);
  return unsent_with(syntax, shape, alias,
                     shape.sent_not_null ? own.is_false : own.is_false_or_null);
}

std::string due_index_sql(const Syntax& syntax, const TableShape& shape) {
  return unsent_with(syntax, shape, "", syntax.is_not_yes);
}

std::string still_unsent_sql(const Syntax& syntax, const TableShape& shape,
                             std::string_view alias) {
  const std::string unsent = unsent_with(syntax, shape, alias, syntax.is_not_yes);
  return shape.by_name() ? syntax.is_true(unsent) : unsent;
}

std::string sent_changes(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  std::string out;
  for (const Column& column : {shape.sent, shape.status})
    if (column)
      out += (out.empty() ? "" : ", ") + column_sql(syntax, column, alias) + " = " +
             sent_value(syntax, shape, column, alias);
  return out;
}

std::string unsent_changes(const Syntax& syntax, const TableShape& shape) {
  if (!shape.foreign()) return "status = 'due', attempts = 0, last_error = NULL, sent_at = NULL";
  if (shape.status && shape.due_values.empty()) return "";
  std::string out;
  if (shape.sent)
    out = column_sql(syntax, shape.sent, "") +
          (shape.sent.kind == ColumnKind::boolean ? " = " + syntax.boolean("false") : " = NULL");
  if (shape.status)
    out += (out.empty() ? "" : ", ") + column_sql(syntax, shape.status, "") + " = " +
           literal(syntax, shape.status, shape.due_values.front());
  return out;
}

std::pair<std::string, std::string> archive_insert(const Syntax& syntax, const TableShape& shape,
                                                   std::string_view alias) {
  std::string names, values;
  for (const Column& column : shape.all_columns) {
    names += (names.empty() ? "" : ", ") + syntax.quoted(column.name);
    values += (values.empty() ? "" : ", ") + sent_value(syntax, shape, column, alias);
  }
  return {"INSERT INTO " + archive_table(shape.sql_table) + " (" + names + ")", values};
}

std::string bucket_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  if (!shape.foreign()) return prefix(alias) + "bucket";
  const std::string id = id_sql(syntax, shape, alias);
  if (!shape.key) return OutboxSql::of(syntax).keyless_bucket(id);
  return OutboxSql::of(syntax).bucket(text_sql(syntax, shape.key, alias), id);
}

}  // namespace drom::outbox
