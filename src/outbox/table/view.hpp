// SQL for inspecting an outbox: a view with the same columns for tables of any shape. Pure.
#pragma once

#include <string>
#include <string_view>

#include "outbox/table/shape.hpp"

namespace drom::outbox {

// "(SELECT ...)": id, event_id, key, type, state, attempts, created_at, available_at,
// next_attempt_at, sent_at, last_error, bucket, headers, payload, payload_bytes. The state is due,
// waiting (due later), sent, dead, parked, or what the column says when we do not know it.
// `condition` and the `more` columns, each after a comma, are SQL over the table `t`.
std::string view_sql(const Syntax& syntax, const TableShape& shape,
                     const std::string& condition = "", const std::string& more = "");
// Only the rows in the index of due rows. Those of a foreign table include dead and parked ones.
std::string unsent_view_sql(const Syntax& syntax, const TableShape& shape);

// Columns of such a view `v`: those of row_ids.hpp, and the one that sorts the oldest row first.
struct ViewColumns {
  std::string entry;
  std::string lookup;
  std::string place;
};
ViewColumns view_columns(const TableShape& shape);

}  // namespace drom::outbox
