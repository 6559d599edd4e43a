// Reads and writes single sagas. Every write checks the version and stamp that were read, so a state
// has one successor. A null `unit` means a transaction of its own. Event loop thread only.
#pragma once

#include <map>

#include "drom/rt/clock.hpp"
#include "drom/rt/random.hpp"
#include "saga/store/record.hpp"
#include "saga/store/tables.hpp"

namespace drom::saga {

class Store {
 public:
  Store(sql::Database& database, Clock& clock);

  sql::Database& database() const { return database_; }
  const sql::Syntax& syntax() const { return syntax_; }
  std::string new_id() { return rng_.uuid(); }
  int64_t new_stamp() { return static_cast<int64_t>(rng_.next() >> 1); }
  // `text` is a literal with the words of durable::statement(), and {insert} ... {unless_known}.
  // For drom_lease it can have {expired}.
  sql::Command command(const char* text, List params);
  async<Result<sql::Rows>> query(sql::Command command, UnitOfWork* unit = nullptr);
  async<Result<std::vector<sql::Rows>>> run(std::vector<sql::Command> commands, UnitOfWork* unit);

  void remember(const DefinitionPtr& definition) { definitions_[definition->hash] = definition; }
  async<Result<DefinitionPtr>> definition(std::string hash, UnitOfWork* unit);

  struct Summary {
    std::string id, definition;  // empty: there is no such saga
    bool listens = false;        // it waits for a signal, and has no runner that would find it
  };
  async<Result<Summary>> find(const Address& address, UnitOfWork* unit);
  // Errors: `rejected` for an unknown id, `config` for rows that this version cannot read.
  async<Result<Record>> load(std::string id, UnitOfWork* unit, bool with_messages = true);
  // Reads the times of a saga again. False: its row has another version, or is gone.
  async<Result<bool>> refresh(Record& record);
  // Nobody else can write the saga until the unit ends.
  async<Result<void>> lock_row(std::string id, UnitOfWork& unit);
  // Both.
  async<Result<Record>> lock(std::string id, UnitOfWork& unit);
  // False: another writer was first, or a new saga's correlation exists. Nothing was written.
  async<Result<bool>> save(Record& record, UnitOfWork* unit);
  // Leaves save() to the commit of the unit, which fails with is_conflict() if another writer was
  // first. False: the database cannot do that; call save().
  bool save_with_commit(Record& record, UnitOfWork& unit);
  static bool is_conflict(const Error& error);
  // The first command changes one row or none, and the others depend on it.
  std::vector<sql::Command> writes(Record& record);
  // writes() as one statement, on PostgreSQL and for the usual changes. It returns the number of
  // sagas that it has written, or with `must_win` fails if that is 0.
  std::optional<sql::Command> merged_write(Record& record, bool must_win);

 private:
  sql::Command write_head(Record& record);

  sql::Database& database_;
  const sql::Syntax& syntax_;
  Clock& clock_;
  Rng rng_{entropy_seed()};  // not the engine's: equal seeds must not give equal ids
  std::map<const char*, std::string> statements_;
  std::map<std::pair<unsigned, std::string>, std::string> merged_;  // by its parts and constants
  std::map<std::string, DefinitionPtr> definitions_;
};

inline Value or_null(const std::string& text) { return text.empty() ? Value() : Value(text); }
inline Value or_null(std::optional<milliseconds> time) {
  return time ? Value(time->count()) : Value();
}

}  // namespace drom::saga
