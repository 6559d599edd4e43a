// An operator's selection of rows, as SQL over the view `v` of an outbox. Pure.
#pragma once

#include "outbox/operate/admin.hpp"

namespace drom::outbox {

// Conditions and their parameters.
struct Where {
  std::string text;
  List params;

  std::string bind(Value value) {
    params.push_back(std::move(value));
    return "$" + std::to_string(params.size());
  }
  void add(const std::string& condition) {
    text += (text.empty() ? " WHERE " : " AND ") + condition;
  }
};

std::string from_view(const Syntax& syntax, const TableShape& shape);
void add_older(const Syntax& syntax, Where& where, std::string_view column,
               milliseconds older_than);
// The first row `w` of its key that has failed or is parked, comes before row `v`, and `waits`.
std::string blocker_sql(const Syntax& syntax, const TableShape& shape, const std::string& waits);

bool is_guid(std::string_view text);
// The forms in which tables hold an event id. Those of a GUID begin with its digits in lower case.
std::vector<std::string> spellings(const std::string& event_id);
std::string is_event(const Syntax& syntax, Where& where, const std::string& event_id);

// Reads a column of Syntax::age_ms.
std::optional<milliseconds> age(const Value& value);

}  // namespace drom::outbox
