// A named queue in drom_timer, whose rows come due at a time: complete groups, or messages. The
// owner of a bucket takes its rows. A dead owner's rows are still due, so recovery is no special
// case. Event loop thread only.
#pragma once

#include <map>
#include <set>
#include <unordered_map>

#include "durable/batch_sql.hpp"
#include "durable/bucket_owner.hpp"
#include "durable/group_store.hpp"
#include "durable/lines.hpp"
#include "durable/queue_counts.hpp"
#include "durable/stuck_rows.hpp"
#include "durable/taken_rows.hpp"

namespace drom::durable {

struct QueueOptions {
  sql::Database* database = nullptr;
  std::string name;  // with a colon for messages, without for groups
  milliseconds lease{10'000};
  bool create_table = true;
  // A take of up to this many rows gives one of each key, so a slow key occupies one consumer only.
  size_t consumers = 0;
  const char* consumers_option = "concurrentConsumers";
  LineGate* gate = nullptr;  // set if the rows have lines
  const ListSql* records =
      nullptr;  // inserts each Settlement::record, in the transaction that settles
};
// The resource in drom_lease.
inline std::string queue_resource(const std::string& name) { return "due:" + name; }
// dataSource, lease and createTable.
void add_queue_options(ConfigSpec& spec);
Result<QueueOptions> read_queue_options(std::string name, const Config& config,
                                        BuildContext& context);

class QueueWriter {
 public:
  struct Row {
    std::string id;
    std::string key;             // rows with one key keep their order; empty: none
    std::string timer_key = {};  // replaces the row that has it
    std::string sender = {};     // the id of the running timer that sends this row, if any
    milliseconds delay{0};
    int64_t size = 1;
    int64_t bytes = 0;
    Value completed_by = {};
    Value message = {};
    int64_t line = 0;        // see lines.hpp
    std::string label = {};  // of a row with a line: a LetterLabel
    int64_t moment = 0;      // by the database's clock; unless it is 0, it replaces `delay`
  };

  explicit QueueWriter(const QueueOptions& options);
  void insert(std::vector<Row> rows, Trip& trip) const;
  // The last statement that it adds affects one row, or none if an attempt is under way. That
  // attempt is the timer's last.
  void cancel(const Row& row, Trip& trip) const;
  // Wakes the readers; after the commit of `unit`, if there is one.
  void announce(UnitOfWork* unit) const;

 private:
  QueueOptions options_;
  struct Inserts {
    ListSql plain, replacing;
  };
  Inserts after_delay_, at_moment_;
};

// The other functions are those of GroupStore. One take at a time.
class QueueReader final : public DeliveryQueue {
 public:
  QueueReader(const QueueOptions& options, BuildContext& context);
  async<Result<void>> open();
  async<> close();
  async<Result<Taken>> take(size_t max) override { return take(due_, max); }
  async<Result<Taken>> take_untried(size_t max) override { return take(untried_, max); }
  bool holds(const std::string& id) const override;
  async<Result<void>> note_crashes(std::vector<CrashCount> counts) override;
  async<Result<void>> bring_forward(std::vector<Row> rows) override;
  async<Result<void>> settle(std::vector<Settlement> settlements) override;
  async<Result<GroupCounts>> count() { return counts_.count(bucket_mask()); }
  async<Result<void>> confirm_drained();  // as in KnowsDueWork

  BucketOwner& owner() { return owner_; }
  // A bit for each bucket that is served.
  int64_t bucket_mask() const;

 private:
  struct Held : TakenRow {
    int64_t due_at = 0, bytes = 0;
    SteadyTime since;
    uint64_t steps_back = 0;     // of the owner, at the take
    bool dropped = false;        // it must not start
    mutable bool begun = false;  // holds() was asked
    int bucket() const { return static_cast<int>(lane % kLeaseBuckets); }
  };
  // The names that the readers of one engine have in one data source.
  struct Names {
    std::set<std::string> read;
    bool checked = false;
  };
  using NamesBySource = std::map<const sql::Database*, Names>;
  struct Due {
    List seqs, rows, groups;      // rows: pairs of seq and id
    std::set<int64_t> unsettled;  // rows that still had an owner
    void add(const List& row);
  };
  async<Result<Taken>> take(const std::string& query, size_t max);
  async<Result<Taken>> find_due(const std::string& query, size_t max);
  async<Result<Taken>> find_in_lines(size_t max);
  struct Look {
    std::vector<List> rows;
    int64_t now = 0;
    milliseconds next = milliseconds::max();
    nanoseconds took{0};
    SteadyTime began{};
  };
  async<Result<Look>> look(const std::string& query, size_t max, std::vector<int64_t> busy,
                           int64_t from);
  async<Result<Look>> look_past_stuck(const std::string& query, size_t max);
  async<Result<bool>> find_stuck(const Look& last);
  async<Result<Taken>> claim(Due due, Trip trip);
  void drop_held();
  size_t room(size_t max) const;
  async<Result<bool>> restore_order(const Look& found);

  QueueOptions options_;
  sql::Database& database_;
  const sql::Syntax& syntax_;
  Clock& clock_;
  Log& log_;
  BucketOwner owner_;
  TakenRows taken_;
  QueueOrder order_;
  QueueCounts counts_;
  Names& names_;
  std::unique_ptr<Alarm> closing_;
  TaskGroup report_;
  std::string next_, due_, untried_, claim_, rows_;
  ListSql members_;
  std::unordered_map<std::string, Held> held_;
  std::optional<Lines> lines_;
  std::optional<StuckRows> stuck_;
  SteadyTime check_stuck_at_{}, find_stuck_at_{};
  int64_t stuck_logged_ = 0;
  std::pair<int64_t, uint64_t> timeline_;  // server and steps back at the latest take
  // No look before these times, with and without rows in flight.
  SteadyTime busy_rest_{}, idle_rest_{};
};

}  // namespace drom::durable
