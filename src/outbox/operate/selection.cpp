#include "outbox/operate/selection.hpp"

#include <algorithm>
#include <cctype>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"
#include "outbox/table/message.hpp"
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

std::string blocker_sql(const Syntax& syntax, const TableShape& shape, const std::string& waits) {
  const std::string indexed = shape.foreign() ? "key" : OutboxSql::of(syntax).waiting_key();
  const std::string of_key = syntax.same("w." + syntax.quoted(indexed), key_sql(syntax, "v")) +
                             " AND " + syntax.whole(key_sql(syntax, "w")) + " <> " +
                             syntax.whole("''");
  if (shape.foreign())
    return "(SELECT min(w.row_id) FROM drom_trouble AS w WHERE w.resource = '" +
           shape.trouble_name() + "' AND " + of_key + " AND w.status <> 'dead' AND w.row_id " +
           (shape.by_name() ? "<>" : "<") + " v.id AND " + waits + ")";
  return "(SELECT min(w.id) FROM " + shape.sql_table + " AS w WHERE " + of_key +
         " AND w.next_attempt_at IS NOT NULL AND w.id < v.id AND " + waits + ")";
}

bool is_guid(std::string_view text) {
  const auto digits =
      std::ranges::count_if(text, [](unsigned char c) { return std::isxdigit(c) != 0; });
  if (text.size() != 36) return text.size() == 32 && digits == 32;
  return digits == 32 && text[8] == '-' && text[13] == '-' && text[18] == '-' && text[23] == '-';
}

std::vector<std::string> spellings(const std::string& event_id) {
  if (!is_guid(event_id)) return {event_id};
  const std::string bare = ascii_lower(replace_all(event_id, "-", "")),
                    dashed = with_uuid_dashes(bare);
  return {bare, dashed, ascii_upper(dashed), event_id};
}

std::string is_event(const Syntax& syntax, Where& where, const std::string& event_id) {
  std::string list;
  for (const std::string& text : spellings(event_id))
    list += (list.empty() ? "" : ", ") + syntax.cast(where.bind(store_key(text)), "text");
  return "v.event_id IN (" + list + ")";
}

std::optional<milliseconds> age(const Value& value) {
  if (value.is_null()) return std::nullopt;
  return milliseconds(std::max<int64_t>(0, sql::integer(value)));
}

}  // namespace drom::outbox
