// The statements that add rows to a queue, and cancel them.
#include "durable/sql_queue.hpp"

namespace drom::durable {

QueueWriter::QueueWriter(const QueueOptions& options) : options_(options) {
  const sql::Syntax& syntax = sql::Syntax::of(options.database->dialect());
  const std::string columns =
      "name, id, correlation, timer_key, lane, bucket, due_at, created_at, size, bytes, completed_by, message";
  const std::string replace =
      syntax.upsert({"drom_timer",
                     columns,
                     "VALUES {list}",
                     "timer_key, name",
                     {"id", "correlation", "lane", "bucket", "due_at", "created_at", "size",
                      "bytes", "owner", "takes", "failures", "blocks", "last_error", "message"}});
  const auto inserts = [&](const char* due) {
    const std::string item =
        statement(syntax, "($1, ?, ?, ?, ?, ?, {due}, {now}, ?, ?, ?, ?)", {{"due", due}});
    return Inserts{{"INSERT INTO drom_timer (" + columns + ") VALUES ", item, ""},
                   {replace, item, ""}};
  };
  after_delay_ = inserts("{now} + ?");
  at_moment_ = inserts("CASE WHEN ? > {now} THEN ? ELSE {now} END");
}

void QueueWriter::insert(std::vector<Row> rows, Trip& trip) const {
  const List name{options_.name};
  List items;
  const Inserts* sql = &after_delay_;
  for (Row& row : rows) {
    const bool replaces = !row.timer_key.empty();
    const Inserts* const own = row.moment == 0 ? &after_delay_ : &at_moment_;
    // PostgreSQL cannot change a row twice in one statement, so each timer has its own.
    if (replaces || own != sql) trip.add(sql->plain, name, std::exchange(items, {}));
    sql = own;
    // A timer that sets its own successor is still repeated if the rest of its route fails.
    if (replaces && !row.sender.empty())
      trip.add(
          "UPDATE drom_timer SET timer_key = NULL WHERE timer_key = $1 AND name = $2 AND id = $3",
          {blob(row.timer_key), options_.name, row.sender});
    int64_t hash = hash_in_queue(options_.name, row.key, row.id);
    if (row.line > 0) {
      row.id = marked_id(std::move(row.id), row.line, hash);
      hash = lane_in_line(row.line, hash);
      row.size = row.line;
      row.key = std::move(row.label);
    }
    items.insert(items.end(),
                 {row.id, blob(replaces ? row.timer_key : row.key.substr(0, kKeyBytesMax)),
                  replaces ? blob(row.timer_key) : Value(), hash, hash % kLeaseBuckets});
    if (row.moment == 0) items.emplace_back(int64_t{row.delay.count()});
    if (row.moment != 0) items.insert(items.end(), 2, Value(row.moment));
    items.insert(items.end(), {row.size, row.bytes, row.completed_by, row.message});
    if (replaces) trip.add(sql->replacing, name, std::exchange(items, {}));
  }
  trip.add(sql->plain, name, std::move(items));
}

// The first statement locks the row, so it is neither taken nor settled between the two.
void QueueWriter::cancel(const Row& row, Trip& trip) const {
  trip.add("UPDATE drom_timer SET size = 0 WHERE timer_key = $1 AND name = $2 AND id <> $3",
           {blob(row.timer_key), options_.name, row.sender});
  trip.add("DELETE FROM drom_timer WHERE timer_key = $1 AND name = $2 AND owner IS NULL",
           {blob(row.timer_key), options_.name});
}

void QueueWriter::announce(UnitOfWork* unit) const {
  const auto wake = [database = options_.database, resource = queue_resource(options_.name)] {
    durable::announce(*database, resource);
  };
  unit ? unit->on_commit(wake) : wake();
}

}  // namespace drom::durable
