// One table of an outbox or of a subscriber as stored work (stores.hpp). Reads lock nothing, and
// orders are safe while relays run. Event loop thread.
#pragma once

#include "outbox/operate/selection.hpp"
#include "outbox/table/row_ids.hpp"
#include "outbox/table/sql.hpp"
#include "outbox/table/view.hpp"
#include "spi/stored_work.hpp"

namespace drom::outbox {

inline constexpr std::string_view kInLog = "log-";  // before the id of a row of the log

struct WorkTable {
  TableShape shape;  // resolved
  std::string name;
  bool is_queue = false;  // of a subscriber
  bool logged = false;    // it has the tables of log mode
  bool sends = false;     // the type of a row is its target
  std::vector<std::string> subscribers{};
  Column trace{};
  // Known only from the route that reads it.
  std::string target{};
  SentPolicy sent = SentPolicy::mark;
  std::optional<milliseconds> retention{};
  sql::Database* tenant_leases = nullptr;  // of the relay, if the table is a tenant's
  std::function<async<Result<void>>(work::Counts&)> add_counts{};  // see KnownOutbox
  std::string slot{}, publication{};                               // the same
};

// Follows the table in the name of those leases.
inline constexpr std::string_view kTenantLeases = ":tenants:";

struct WorkRow {
  work::Item item;
  int64_t number = 0;  // the id of the row
  Value entry;         // row_ids.hpp
  bool in_log = false;
  bool expired = false;
  Object columns;  // by the names of view_sql(), with `place` and `blocker`
};
using WorkRows = std::vector<WorkRow>;

// The rows of some phases, and how an index finds them. Conditions are SQL over the table `t`.
struct WorkLane {
  std::vector<work::Phase> phases;
  std::string walk{};    // includes these rows, in the order of an index; empty: the whole table
  std::string few{};     // selects them by an index in another order; can be empty
  bool trouble = false;  // the walk is that of drom_trouble
  bool in_log = false;
};

// Part of a walk. Positions are entries; null is the start.
struct Stretch {
  Value after{};
  bool backwards = false;
  bool by_place = false;  // positions are values of the column `place`
  bool ended = false;
  WorkRows rows{};
};

class OutboxWork final : public work::StoredWork {
 public:
  OutboxWork(sql::Database& database, Clock& clock, WorkTable table);

  const work::Info& info() const override { return info_; }
  async<Result<work::Counts>> count() override;
  async<Result<work::Page>> list(work::Query query) override;
  async<Result<work::Detail>> show(std::string id) override;
  async<Result<Value>> summary(work::Query query) override;
  async<Result<Value>> record(std::string id) override;
  async<Result<work::Changed>> act(work::Order order) override;

 private:
  // outbox_work.cpp: rows and items.
  std::string from(bool in_log, const std::string& condition) const;
  std::string select_list(bool in_log, bool with_payload) const;
  static std::string phase_sql();
  async<Result<sql::Rows>> read(sql::Command command);
  WorkRows to_rows(const sql::Rows& rows, bool in_log) const;
  Listed named_rows(std::string_view alias) const;
  std::string name_list(const std::vector<std::string>& ids) const;
  bool has_id(const WorkRow& row, const std::string& id) const;
  async<Result<WorkRows>> find(std::string id, work::Query filter, std::string more_columns);
  async<Result<void>> explain_waits(WorkRows& rows);
  async<Result<bool>> relay_runs(bool in_log);
  Object facts_of(const WorkRow& row) const;
  std::string how_long_kept() const;

  // work_pages.cpp: counts and pages.
  std::vector<WorkLane> lanes_for(std::optional<work::Phase> phase, bool searches) const;
  void add_filter(const work::Query& query, Where& where) const;
  std::string beyond(const std::string& column, const char* sign, const Value& entry,
                     Where& where) const;
  async<Result<Value>> edge_of(WorkLane lane, Value after, bool backwards, int64_t rows);
  async<Result<bool>> has_few(WorkLane lane);
  sql::Command page_command(const WorkLane& lane, const work::Query& query, const Stretch& stretch,
                            const std::optional<Value>& edge) const;
  async<Result<Stretch>> walk(WorkLane lane, work::Query query, Stretch stretch);
  async<Result<Stretch>> walk_all(std::vector<WorkLane> lanes, work::Query query, Stretch start);
  async<Result<work::Counts>> count_lane(WorkLane lane);
  async<> add_unread_slot(work::Counts& out);

  // work_orders.cpp: changes.
  struct Outcome {
    work::Changed changed;
    WorkRows rows{};  // those that are changed
  };
  Result<void> check(const work::Order& order) const;
  Outcome choose(const work::Order& order, const WorkRows& found) const;
  async<Result<Outcome>> attempt(work::Order order, bool records);
  async<Result<void>> spare_discarded(sql::Transaction& transaction, std::string subscriber,
                                      Outcome& outcome);
  async<Result<void>> rewrite(sql::Transaction& transaction, work::StoredMessage replacement,
                              sql::CatalogTable catalog, Outcome& outcome);
  std::vector<std::string> statements_of(const work::Order& order) const;
  std::string warning_of(const std::string& action, const WorkRows& rows) const;

  sql::Database& database_;
  Clock& clock_;
  const Syntax& syntax_;
  WorkTable table_;
  const TableShape& shape_ = table_.shape;
  ViewColumns columns_;
  work::Info info_;
};

}  // namespace drom::outbox
