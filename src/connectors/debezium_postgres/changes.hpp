// Turns the events of the stream into the changes of the captured tables. It skips those up to a known
// place, and gives each change its id. Event loop thread.
#pragma once

#include <deque>
#include <map>

#include "connectors/debezium_postgres/loader.hpp"

namespace drom::capture {

class Changes {
 public:
  Changes(sql::Database& database, const Shard& shard, const Options& options, Loader& loader,
          outbox::StreamPlace known)
      : database_(database), shard_(shard), options_(options), loader_(loader), place_(known) {}

  // A new stream begins, and repeats what was not confirmed.
  void restart();
  void add(std::vector<sql::WalEvent> events);
  bool has_events() const { return next_ < events_.size(); }
  // Moves the events to `out`. After an error, or until a survey, the rest waits for the next call.
  async<Result<void>> take(std::deque<Change>& out);

  // All events up to here are taken.
  outbox::StreamPlace place() const { return place_; }
  WallTime time() const { return time_; }  // of that place, by the server's clock
  // Whether a table has come since the last call that needs a new survey.
  bool take_news() { return std::exchange(news_, false); }

 private:
  struct Known {
    std::shared_ptr<const sql::WalRelation> relation;
    ShapePtr shape;    // null: the table is not captured
    std::string name;  // under which its changes are sent, if that is not the name in `relation`
    bool withheld = false;
    uint32_t xid = 0;  // for which all this holds
  };

  const std::shared_ptr<const sql::WalRelation>* unknown_relation(const sql::WalEvent& event);
  bool is_known(const std::shared_ptr<const sql::WalRelation>& relation);
  async<Result<void>> learn(std::shared_ptr<const sql::WalRelation> relation);
  void take_event(sql::WalEvent& event, std::deque<Change>& out);
  void add_change(char operation, const sql::WalRelation& relation, sql::WalEvent& event,
                  std::deque<Change>& out);
  bool move_to(outbox::StreamPlace place);

  sql::Database& database_;
  Shard shard_;
  const Options& options_;
  Loader& loader_;
  std::vector<sql::WalEvent> events_;
  size_t next_ = 0;
  std::map<uint32_t, Known> tables_;
  outbox::StreamPlace place_;
  outbox::StreamPlace here_;  // in the transaction; zero between two
  uint32_t xid_ = 0;
  WallTime time_{};
  sql::Lsn record_ = 0;
  uint32_t in_record_ = 0;  // COPY and TRUNCATE write several changes in one record of the log
  bool news_ = false;
  uint32_t awaited_ = 0;  // the transaction for which a survey was last requested
};

}  // namespace drom::capture
