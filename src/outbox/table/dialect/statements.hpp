// The parts from which a dialect can build the relay's statements. Pure; any thread.
#pragma once

#include "outbox/table/dialect/outbox_sql.hpp"

namespace drom::outbox {

// Sets read_all, read_some, read_untried and read_contents. `text` is the read of the table `t`. It
// has the words of statements.cpp. `in_buckets` is the condition that the bucket of the row is in $4.
void add_reads(const Syntax& syntax, const TableShape& shape, const std::string& text,
               const std::string& payload, const std::string& in_buckets, Statements& out);
// The usual `payload` for it. The JSON of a foreign table is read as it is written.
std::string payload_sql(const Syntax& syntax, const TableShape& shape);
// Whether row `w` is one that row `t` has to wait for, given their keys; `keyed` compares these.
std::string waits_for(Ordering ordering, std::string_view keyed);

// The payload column of our table, to be filled by a Syntax.
inline std::string own_payload(const TableShape& shape) {
  return shape.json_as_text ? "payload{text}" : "payload";
}

// For a database with ON CONFLICT and UPDATE FROM, whose marks run in one transaction.
struct StandardParts {
  std::string failed_marks;  // the list $1 of mark_failed as a table `m`
  std::string payload;       // of a foreign table `t`
  std::string fence;         // ends a subquery that has to run for each row
};
Statements standard_statements(const Syntax& syntax, const TableShape& shape, SentPolicy sent,
                               const StandardParts& parts);
// Statements::mark_sent of our own table, for the rows that meet all three.
struct MarkConditions {
  std::string named, leased, unchanged;
};
std::string own_mark_statement(const Syntax& syntax, const TableShape& shape, SentPolicy sent,
                               const MarkConditions& rows);
std::string standard_rows_to_mark(const Syntax& syntax, const TableShape& shape);

}  // namespace drom::outbox
