#include "history/tables.hpp"

#include <algorithm>

#include "durable/tables.hpp"

namespace drom::history {
namespace {

constexpr int64_t kTermRange = int64_t{1} << 32U;

// A table `t` with the column `value`, from a parameter $1 that is an id_list().
std::string numbers_table(const sql::Syntax& syntax) {
  return syntax.ids_table("$1", "t", "bigint");
}

sql::Command save_part(const sql::Syntax& syntax, const Part& part, bool is_new) {
  const sql::Upsert row{"drom_history_part",
                        "part, blocks, bytes, first_at, last_at",
                        "VALUES ($1, $2, $3, $4, $5)",
                        "part",
                        {"blocks", "bytes", "first_at", "last_at"}};
  // Another process can have purged the part, so this is no UPDATE.
  std::string text = is_new ? "INSERT INTO drom_history_part (" + row.columns + ") " + row.rows
                            : syntax.upsert(row);
  return {std::move(text), {part.id, part.blocks, part.bytes, part.first_at, part.last_at}};
}

// Each of `keys` is a term without sign * kBlocksPerPart + the number of a block.
sql::Command insert_keys(const sql::Syntax& syntax, int64_t part,
                         const std::vector<int64_t>& keys) {
  return {
      syntax.fill("INSERT INTO drom_history_key (part, term, block) SELECT $2{bigint}, "
                  "{signed} - 2147483648, t.value & 65535 FROM {numbers}",
                  {{"signed", syntax.stores.history_term()}, {"numbers", numbers_table(syntax)}}),
      {sql::id_list(syntax.dialect, keys), part}};
}

}  // namespace

std::string tables_ddl(sql::Dialect dialect) {
  const sql::Syntax& syntax = sql::Syntax::of(dialect);
  const sql::StoreSql& types = syntax.stores;
  const std::string number = " " + types.row_number() + " PRIMARY KEY";
  const sql::Table blocks{.name = "drom_history",
                          .columns = {"id" + number, "data {blob} NOT NULL"},
                          .options = types.plain_table()};
  const sql::Table keys{
      .name = "drom_history_key",
      .columns = {"part bigint NOT NULL", "term integer NOT NULL", "block integer NOT NULL"},
      .primary_key = "part, term, block",
      .options = types.clustered()};
  const sql::Table parts{
      .name = "drom_history_part",
      .columns = {"part" + number, "blocks bigint NOT NULL", "bytes bigint NOT NULL",
                  "first_at bigint NOT NULL", "last_at bigint NOT NULL"},
      .options = types.plain_table()};
  return table_ddl(syntax, blocks) + table_ddl(syntax, keys) + table_ddl(syntax, parts);
}

std::vector<sql::Command> append_blocks(sql::Dialect dialect, Part& part,
                                        std::span<const Block* const> blocks) {
  const bool is_new = part.blocks == 0;
  std::vector<sql::Command> out(1);
  std::vector<int64_t> keys;
  for (const Block* const block : blocks) {
    for (const int32_t term : block->terms)
      keys.push_back((int64_t{term} - INT32_MIN) * kBlocksPerPart + part.blocks);
    out.push_back({"INSERT INTO drom_history (id, data) VALUES ($1, $2)",
                   {part.id * kBlocksPerPart + part.blocks, durable::blob(block->bytes)}});
    ++part.blocks;
    part.bytes += std::ssize(block->bytes);
    part.first_at = std::min(part.first_at, block->first_at / 1000);
    part.last_at = std::max(part.last_at, block->last_at / 1000);
  }
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  const sql::Syntax& syntax = sql::Syntax::of(dialect);
  part.terms += std::ssize(keys);
  part.bytes += syntax.stores.history_row_bytes * (std::ssize(keys) + std::ssize(blocks));
  // First, so that it waits for a purge of this part, and no row outlives the row of its part.
  out.front() = save_part(syntax, part, is_new);
  out.push_back(insert_keys(syntax, part.id, keys));
  return out;
}

sql::Command oldest_part(sql::Dialect dialect) {
  return {
      "SELECT part, blocks, bytes, last_at, (SELECT sum(bytes) FROM drom_history_part) "
      "FROM drom_history_part ORDER BY part" +
          sql::Syntax::of(dialect).limit(1),
      {}};
}

std::vector<sql::Command> delete_slice(const Part& part, int64_t index, int64_t count) {
  // The last slice also takes what was added meanwhile.
  const bool last = index + 1 == count;
  const int64_t first_id = part.id * kBlocksPerPart;
  const int64_t blocks = last ? kBlocksPerPart : part.blocks * (index + 1) / count;
  const int64_t last_term = INT32_MIN + kTermRange * (index + 1) / count - 1;
  std::vector<sql::Command> out;
  if (last) out.push_back({"DELETE FROM drom_history_part WHERE part = $1", {part.id}});
  out.push_back(
      {"DELETE FROM drom_history_key WHERE part = $1 AND term <= $2", {part.id, last_term}});
  out.push_back(
      {"DELETE FROM drom_history WHERE id >= $1 AND id < $2", {first_id, first_id + blocks}});
  return out;
}

sql::Command block_ids(sql::Dialect dialect, const BlockQuery& query) {
  // The order of the join is fixed, because the tables can lack statistics.
  const sql::Syntax& syntax = sql::Syntax::of(dialect);
  return {
      syntax.fill("SELECT DISTINCT k.part * 65536 + k.block AS id FROM drom_history_part AS p "
                  "{then} {numbers} {then} {keys} AS k WHERE k.part = p.part AND k.term = t.value "
                  "AND p.last_at >= $2 AND p.first_at <= $3 ORDER BY 1 {order} {LIMIT {limit}}",
                  {{"then", syntax.stores.history_join()},
                   {"numbers", numbers_table(syntax)},
                   {"keys", syntax.stores.history_keys()},
                   {"order", query.newest_first ? "DESC" : "ASC"},
                   {"limit", std::to_string(query.limit)}}),
      {sql::id_list(dialect, query.terms), query.from, query.to}};
}

sql::Command read_blocks(std::span<const int64_t> ids) {
  sql::Command out{"SELECT id, data FROM drom_history WHERE id IN (", {}};
  for (size_t i = 0; i < kBlocksPerRead; ++i) {
    out.sql += (i == 0 ? "$" : ", $") + std::to_string(i + 1);
    out.params.emplace_back(ids[std::min(i, ids.size() - 1)]);
  }
  out.sql += ") ORDER BY id DESC";
  return out;
}

}  // namespace drom::history
