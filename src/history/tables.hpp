// The three tables of the history and their statements. Pure functions; any thread.
//
// A part is a run of blocks from one process. The index begins with the part, so a write touches
// only the few pages of its own part, and a purge deletes a range. A search probes each part.
#pragma once

#include <span>

#include "drom/sql/database.hpp"
#include "history/block.hpp"

namespace drom::history {

// The last that tables_ddl() creates.
inline constexpr const char* kPartTable = "drom_history_part";
inline constexpr int64_t kBlocksPerPart = 65'536;  // a block's id is part * this + its number
inline constexpr size_t kBlocksPerRead = 16;

struct Part {
  int64_t id = 0;  // milliseconds since 1970 at its beginning, or a little more
  int64_t blocks = 0;
  int64_t bytes = 0;  // with an estimate for rows and index
  int64_t terms = 0;
  int64_t first_at = INT64_MAX, last_at = 0;  // milliseconds since 1970
};

std::string tables_ddl(sql::Dialect dialect);

// One transaction that adds `blocks` to `part`, which it brings up to date. It fails if the part
// has no blocks yet and another process has taken its id.
std::vector<sql::Command> append_blocks(sql::Dialect dialect, Part& part,
                                        std::span<const Block* const> blocks);

// Columns: part, blocks, bytes, last_at, and the bytes of all parts. No row if there is no part.
sql::Command oldest_part(sql::Dialect dialect);
// The transaction `index` of `count` that delete a part.
std::vector<sql::Command> delete_slice(const Part& part, int64_t index, int64_t count);

struct BlockQuery {
  std::vector<int64_t> terms;
  int64_t from = 0, to = INT64_MAX;  // milliseconds since 1970
  bool newest_first = true;
  size_t limit = 0;
};
// Column: the id of each block that can have one of the terms.
sql::Command block_ids(sql::Dialect dialect, const BlockQuery& query);
// Columns: id, data. Takes 1 to kBlocksPerRead ids.
sql::Command read_blocks(std::span<const int64_t> ids);

}  // namespace drom::history
