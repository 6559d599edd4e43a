// Tells the keys in one line apart (lines.hpp). Many keys share a lane, which has 25 bits for them,
// so the id of a row ends with a mark that has 48 more. Release 0.3.0 writes no marks and reads none:
// it keeps the order of a whole lane, and so that of each key. Event loop thread only.
#pragma once

#include "durable/batch_sql.hpp"

namespace drom::durable {

// These are stored. `id` is an ordered_id(), and stands for the key of a row that has none.
int64_t hash_in_queue(const std::string& queue, const std::string& key, const std::string& id);
std::string marked_id(std::string id, int64_t line, int64_t hash);
// Empty for a row of 0.3.0.
std::string_view mark_in(std::string_view id);
// The same in SQL, for the row with this alias.
std::string mark_of(const std::string& alias);

// Rows of 0.3.0 that a reader has met.
struct Unmarked {
  List seqs;
  // Pairs of due_at and seq. Further rows of these lines get their marks too, from that seq on.
  std::vector<std::pair<int64_t, int64_t>> tails;
};
// Only the owner of their buckets calls it.
async<Result<void>> add_marks(sql::Database& database, std::string queue, Unmarked rows);

}  // namespace drom::durable
