// Builds and runs the statements of one trip to the tables of groups and timers. Event loop thread.
#pragma once

#include "durable/tables.hpp"

namespace drom::durable {

// drom_group, drom_group_member and drom_timer.
std::vector<Table> group_tables();
async<Result<void>> prepare_groups(sql::Database& database, bool create);

// For a unit of our own. A program's own Database need not have isolation levels.
void use_read_committed(UnitOfWork& unit, sql::Database& database);

// A statement with a list: `item`, whose parameters are written as ?, is repeated with commas.
// The list follows `before`, or replaces its {list}.
struct ListSql {
  std::string before;
  std::string item = "?";
  std::string after = ")";
};

class Trip {
 public:
  enum class In : uint8_t { own_transaction, open_transaction };
  explicit Trip(sql::Dialect dialect, In in = In::own_transaction);

  void add(std::string text, List params) {
    commands.push_back({std::move(text), std::move(params)});
  }
  // `first` are the parameters of `before`. Lists have few lengths, since each is prepared.
  void add(const ListSql& text, const List& first, List items);
  // The same for pairs of values. `text` has the lists {firsts} and {seconds}, or {cases} for
  // "WHEN first THEN second".
  void add_pairs(const std::string& text, const List& first, const List& pairs);
  // Waits until no other transaction has the turn with this name.
  void take_turn(const std::string& name);
  // The rows of all statements in a row. Outside of a transaction, so SQLite's writer stays free.
  async<Result<std::vector<List>>> read(sql::Database& database);

  std::vector<sql::Command> commands;

 private:
  const sql::Syntax* syntax_;
};

}  // namespace drom::durable
