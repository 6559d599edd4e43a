#include "outbox/operate/selection.hpp"

#include <algorithm>

#include "outbox/table/view.hpp"
#include "sql/column.hpp"

namespace drom::outbox {

std::string from_view(const Syntax& syntax, const TableShape& shape) {
  return " FROM " + view_sql(syntax, shape) + " AS v";
}

void add_older(const Syntax& syntax, Where& where, std::string_view column,
               milliseconds older_than) {
  where.add(syntax.age_ms(column) + " > " +
            syntax.cast(where.bind(int64_t{older_than.count()}), "bigint"));
}

void add_selection(const Syntax& syntax, Where& where, const Selection& selection) {
  if (!selection.ids.empty())
    where.add(syntax.in_ids("v.id", where.bind(id_list(syntax.dialect, selection.ids))));
  if (!selection.key.empty())
    where.add("v.key = " + syntax.cast(where.bind(selection.key), "text"));
  if (!selection.type.empty())
    where.add("v.type = " + syntax.cast(where.bind(selection.type), "text"));
  if (!selection.state.empty())
    where.add("v.state = " + syntax.cast(where.bind(selection.state), "text"));
  if (!selection.event_id.empty())
    where.add("v.event_id = " + syntax.cast(where.bind(selection.event_id), "text"));
  if (selection.older_than) add_older(syntax, where, "v.created_at", *selection.older_than);
}

std::optional<milliseconds> age(const Value& value) {
  if (value.is_null()) return std::nullopt;
  return milliseconds(std::max<int64_t>(0, sql::integer(value)));
}

}  // namespace drom::outbox
