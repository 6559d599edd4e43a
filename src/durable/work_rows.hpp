// Reads one repository or queue as work items. The id of a row of drom_timer is its seq, and that of
// an open group has its key, because only these have an index. The id that the log prints is the
// event id. Event loop thread only.
#pragma once

#include "durable/stores.hpp"
#include "durable/work_support.hpp"
#include "machines/group_head.hpp"

namespace drom::durable {

// The two forms of an item's id. Both are empty for any other text.
struct RowAddress {
  explicit RowAddress(std::string_view id);

  std::optional<int64_t> seq;
  std::string group, key;  // of an open group
};

// The items of a store of groups, whatever keeps them.
work::Item open_group_item(const GroupHead& head);
// For an item whose phase is set. `blocker` is the id of the item that its key waits for.
work::Wait wait_in_queue(const work::Item& item, WallTime due, std::string blocker);
std::vector<work::Action> group_actions();

class WorkRows {
 public:
  enum class Kind : uint8_t { groups, timers, letters, lines };

  WorkRows(sql::Database& database, std::string name, HasRoute has_route);

  Kind kind() const { return kind_; }
  const std::string& name() const { return name_; }
  async<Result<work::Counts>> count();
  async<Result<work::Page>> list(work::Query query);

  struct Row {
    work::Item item;
    std::string id;  // the column
    int64_t size = 0;
  };
  // Those that exist, in the order in which other writers lock them. With a unit, they stay as they
  // are until it ends.
  async<Result<std::vector<Row>>> read(std::vector<std::string> ids, UnitOfWork* unit);

 private:
  Row row_of(const List& columns) const;
  std::string filter(Select& select, const work::Query& query) const;
  async<Result<char>> first_section(const work::Query& query);
  // These add to the page. They set its `next` if their section can have more.
  async<Result<void>> add_rows(const work::Query& query, Cursor after, work::Page& page);
  async<Result<void>> add_open_groups(const work::Query& query, Cursor after, work::Page& page);
  async<Result<std::optional<Cursor>>> end_of_window(const work::Query& query, Cursor after);

  sql::Database& database_;
  const sql::Syntax& syntax_;
  std::string name_;
  Kind kind_;
  HasRoute has_route_;
};

}  // namespace drom::durable
