// Writes the outcomes of rows that were taken from drom_timer. A database can go back in time and
// give a seq out again, so each write also names the row's id. A row that was taken on another
// server is only released: what its route wrote there can be lost. Event loop thread only.
#pragma once

#include "durable/batch_sql.hpp"
#include "durable/group_store.hpp"

namespace drom::durable {

struct TakenRow {
  int64_t seq = 0, lane = 0;
  bool group = false, timer = false;
  int64_t server = 0, taken_at = 0;  // StoreSql::server_number and the database's time at the take
};

class TakenRows {
 public:
  struct Outcome {
    TakenRow row;
    Settlement end;
  };

  TakenRows(sql::Database& database, std::string name, std::string owner, Log& log);

  void note(const TakenRow& row, const std::string& id, std::string text, Trip& trip) const;
  // False: some rows were not as they were taken, so the others in flight are in doubt too.
  // Can be repeated after an error. The statements of `trip` come first.
  async<Result<bool>> settle(std::vector<Outcome> outcomes, Trip trip);

 private:
  // The statements from `begin` to `end` change one row for each outcome.
  struct Write {
    size_t begin, end;
    std::vector<const Outcome*> outcomes;
  };
  Write remove(std::vector<const Outcome*> outcomes, Trip& trip) const;
  Write keep(const Outcome& one, Trip& trip) const;
  async<Result<std::vector<sql::Rows>>> commit(const std::vector<Outcome>& outcomes, Trip trip);
  async<Result<bool>> give_back(std::vector<const Outcome*> outcomes, int64_t deleted);

  sql::Database& database_;
  const sql::Syntax& syntax_;
  std::string name_, owner_;
  Log& log_;
  std::string release_, retry_, bury_, find_, lock_, delete_, delete_members_, same_server_;
};

}  // namespace drom::durable
