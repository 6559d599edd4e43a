#include "durable/key_marks.hpp"

#include "base/hex.hpp"
#include "durable/bucket_owner.hpp"
#include "durable/letter_label.hpp"
#include "durable/stored_message.hpp"

namespace drom::durable {
namespace {

constexpr size_t kMarkAt = 28, kMarkDigits = 12;  // the column has 40 characters
constexpr size_t kTailsMax = 4;

// `row` has seq, id, size, name and correlation. The label has only the start of a long key.
async<Result<std::string>> key_of_row(sql::Database& database, const List& row) {
  std::string key = LetterLabel::read(row[4].raw()).key;
  if (key.size() < LetterLabel::kKeyMax) co_return key;
  List params(1, row[0]);
  const Result<sql::Rows> stored =
      co_await database.execute("SELECT message FROM drom_timer WHERE seq = $1", std::move(params));
  if (!stored) co_return stored.error();
  if (stored->rows.empty()) co_return key;
  const Result<Exchange> message = restore_message(stored->rows[0][0].to_text());
  co_return message ? message->key : key;  // one that cannot be read becomes dead at its take
}

}  // namespace

int64_t hash_in_queue(const std::string& queue, const std::string& key, const std::string& id) {
  return stable_hash(queue + '@' + (key.empty() ? id : key));
}

std::string marked_id(std::string id, int64_t line, int64_t hash) {
  // The finalizer of SplitMix64: each bit of the mark depends on all bits of the hash.
  uint64_t bits = static_cast<uint64_t>(hash) + static_cast<uint64_t>(line) * 0x9e3779b97f4a7c15U;
  bits = (bits ^ (bits >> 30U)) * 0xbf58476d1ce4e5b9U;
  bits = (bits ^ (bits >> 27U)) * 0x94d049bb133111ebU;
  id.resize(kMarkAt, '0');
  return id + hex_number(bits).substr(0, kMarkDigits);
}

std::string_view mark_in(std::string_view id) { return id.substr(std::min(id.size(), kMarkAt)); }

std::string mark_of(const std::string& alias) {
  return "substring(" + alias + ".id, " + std::to_string(kMarkAt + 1) + ", " +
         std::to_string(kMarkDigits) + ")";
}

async<Result<void>> add_marks(sql::Database& database, std::string queue, Unmarked rows) {
  const sql::Syntax& syntax = sql::Syntax::of(database.dialect());
  const std::string select = "SELECT seq, id, size, name, correlation FROM drom_timer";
  Trip read(syntax.dialect), write(syntax.dialect);
  read.add({select + " WHERE seq IN ("}, {}, std::move(rows.seqs));
  rows.tails.resize(std::min(rows.tails.size(), kTailsMax));
  for (const auto& [due_at, seq] : rows.tails)
    read.add(statement(syntax, select + syntax.force_index("drom_timer_due") +
                                   " WHERE name = $1 AND due_at BETWEEN $2 AND $2 AND seq >= $3 "
                                   "ORDER BY due_at, seq {LIMIT 256}"),
             {queue, due_at, seq});
  const Result<std::vector<List>> found = co_await read.read(database);
  if (!found) co_return found.error();
  for (const List& row : *found) {
    const std::string id = row[1].to_text();
    if (!mark_in(id).empty()) continue;
    const Result<std::string> key = co_await key_of_row(database, row);
    if (!key) co_return key.error();
    write.add(
        "UPDATE drom_timer SET id = $1 WHERE seq = $2 AND id = $3",
        {marked_id(id, integer(row[2]), hash_in_queue(row[3].to_text(), *key, id)), row[0], id});
  }
  const Result<std::vector<sql::Rows>> done =
      co_await database.execute_all(std::move(write.commands));
  if (!done) co_return done.error();
  co_return Result<void>();
}

}  // namespace drom::durable
