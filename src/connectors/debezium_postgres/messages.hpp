// Turns a change into the rows that the log relay delivers, and those into exchanges. A row has the
// body and the headers of its message. Event loop thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "connectors/debezium_postgres/catalog.hpp"
#include "outbox/relay/log_source.hpp"

namespace drom::capture {

// How far the load of a table is.
struct Progress {
  std::string table;
  int64_t request = 0;  // the time of its request, in microseconds
  Value position;       // the JSON list after which it goes on; null: it has ended
};

struct Change {
  ShapePtr shape;                // null: a heartbeat, or it only carries `place` and `progress`
  char operation = 0;            // c, u, d, t, r for a row of a load, or h for a heartbeat
  List before{}, after{};        // texts and nulls; empty if there is no such row
  std::vector<size_t> unread{};  // the columns of `after` whose TOAST values are missing
  std::string id{};
  sql::Lsn lsn = 0;
  uint32_t xid = 0;
  WallTime time{};
  // What a checkpoint stores once this change is delivered.
  outbox::StreamPlace place{};
  std::shared_ptr<const Progress> progress{};
  bool silent = false;  // it gives no message
};

struct Content;
struct Converter;
struct RecordPlan;
class Form;

class Messages {
 public:
  Messages(const Options& options, Log& log) : options_(options), log_(log) {}

  // Adds none for a skipped change, and up to three for a changed key. Moves from `change`.
  // False: it has done nothing, and prepare() must succeed before the change is offered again.
  bool add(Change& change, WallTime now, std::vector<LogRow>& out);
  // Asks the registry for the schema that add() lacked, or returns why no record can be written.
  async<Result<void>> prepare();
  // True once in each interval. Ask after a read, so that heartbeats end when the stream does.
  bool take_due_heartbeat(SteadyTime now);

 private:
  class Writer;
  bool add_heartbeat(WallTime now, std::vector<LogRow>& out);
  // Sets the body and adds the key and the headers. False as for add().
  bool write(RecordPlan& plan, const Content& content, Object& headers, Value& body);
  std::optional<Value> write(Form& form, const Converter& converter, const Content& content,
                             Object& headers);

  using SchemaKey = std::tuple<const Converter*, std::string, std::string>;  // subject and schema
  const Options& options_;
  Log& log_;
  std::map<SchemaKey, uint32_t> ids_;
  std::optional<SchemaKey> wanted_;
  std::optional<Error> error_;
  std::set<std::string> warned_;
  SteadyTime heartbeat_at_{};
};

// Rewrites the columns of a row for the table of held rows, where operators read and edit them.
void prepare_to_hold(List& columns);
Result<Exchange> restore_change(RelayRow row);

}  // namespace drom::capture
