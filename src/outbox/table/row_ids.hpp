// How statements identify the rows of an outbox. Every row has an integer id. In a table without a
// counter that id is a hash of the id column. Lists of rows then hold names, which are that column
// as texts, because no index leads from the hash to the row. Pure; any thread.
#pragma once

#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "outbox/table/shape.hpp"
#include "sql/dialect/catalog.hpp"

namespace drom::outbox {

// SQL over the alias, or none. Shapes must be resolved (check.hpp).
std::string id_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias);
// The column by which a row is found: the counter, else the rowid of SQLite, else the id column.
std::string lookup_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias);
// What a list holds for a row: the id, or else the name.
std::string entry_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias);
// The value of lookup_sql() for an entry of a list.
std::string lookup_of(const TableShape& shape, const std::string& entry);
std::string event_id_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias);
// A hash of a row's id and event. A database that goes back in time gives its ids out again, so only
// this tells whether a row is the one that was read.
std::string fingerprint_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias);
// Whether the fingerprint is in the fingerprint_list() $5. Not with OutboxSql::marks_in_pairs.
std::string was_read(const Syntax& syntax, const TableShape& shape, std::string_view alias);
// A join would parse a second list again for each row, so it gets pairs of entry and fingerprint.
std::string fingerprint_list(sql::Dialect dialect, const List& entries,
                             const std::vector<int64_t>& fingerprints);

// Finds the rows of a table without a counter by SQLite's rowid, which saves a random read of an
// index for each. A rowid can pass to another row, so a name is ROWID:HASH, and both must match.
void find_rows_by_rowid(TableShape& shape);

// A column, to be matched with the list of rows in $1.
struct Listed {
  std::string column;
  std::string of_name = {};  // its value for the name {0}; empty: the list holds ids
  std::string entry = {};    // if set, the list must also hold this
};
Listed listed_rows(const Syntax& syntax, const TableShape& shape, std::string_view alias);
// `column` holds ids, as in drom_trouble.
Listed listed_ids(const TableShape& shape, std::string column);
std::string is_listed(const Syntax& syntax, const Listed& listed);
// A DELETE or UPDATE of the listed rows, which finds them by an index also where IN would scan the
// table. `condition` names columns without an alias.
std::string delete_listed(const Syntax& syntax, const std::string& table, const Listed& listed,
                          const std::string& condition);
std::string update_listed(const Syntax& syntax, const std::string& table, const Listed& listed,
                          const std::string& changes, const std::string& condition);
// Locks the listed rows until the end of the transaction. Not with a single writer.
// `column` can be written.
std::string lock_listed(const Syntax& syntax, const std::string& table, const Listed& listed,
                        const std::string& column);

// The value to bind for $1, from entries: ids or names.
std::string row_list(sql::Dialect dialect, List entries);
// Selects the fingerprints that the rows with these entries have now.
sql::Command read_fingerprints(sql::Dialect dialect, const TableShape& shape, List entries);
std::set<int64_t> fingerprints_in(const sql::Rows& read);

// Rows whose ids lie close together, as those of a backlog do. The server finds the fingerprint of a row
// by its position, and so has no list to parse and hash.
struct RowRange {
  // Empty if the rows are few or far apart.
  static std::optional<RowRange> of(std::span<const int64_t> ids,
                                    std::span<const int64_t> fingerprints);

  int64_t first = 0;
  Value fingerprints;  // eight bytes in network order for each id from `first` on; zero in the gaps
};

}  // namespace drom::outbox
