// A dead letter is a row of drom_timer. Lists must not read its message, so the column `correlation`
// has what they show and search: "KEY<tab>EVENT<tab>ROUTE". A row with a line (lines.hpp) has its
// destination in place of the route. Pure; any thread.
#pragma once

#include <algorithm>
#include <string>

#include "sql/storable_error.hpp"

namespace drom::durable {

// The names of these queues begin with it.
inline constexpr std::string_view kLetterPrefix = "dead-letters:";

struct LetterLabel {
  static constexpr size_t kKeyMax = 500;
  static constexpr size_t kPartMax = 240;

  static LetterLabel read(std::string_view column) {
    LetterLabel out;
    for (std::string* const part : {&out.route, &out.event_id}) {
      const size_t tab = column.rfind('\t');
      if (tab == std::string_view::npos) break;
      *part = column.substr(tab + 1);
      column = column.substr(0, tab);
    }
    out.key = column;
    return out;
  }

  // Longer parts are cut.
  std::string text() const {
    std::string out = key.substr(0, kKeyMax);
    for (std::string part : {event_id, route}) {
      std::ranges::replace(part, '\t', ' ');
      out += '\t' + sql::storable_error(part.substr(0, kPartMax)).substr(0, kPartMax);
    }
    return out;
  }

  std::string key;
  std::string event_id;
  std::string route;  // empty: no route can take the letter again
};

}  // namespace drom::durable
